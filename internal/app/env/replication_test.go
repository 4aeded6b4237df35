package env

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/configs"
	"weir/topology"
)

func TestOnlyANewInstallationOnOneBrokerNeedsConsent(t *testing.T) {
	for name, c := range map[string]struct {
		brokers int
		topic   string
		want    bool
	}{
		"one broker":               {1, "orders", true},
		"three brokers":            {3, "orders", false},
		"an existing installation": {1, topology.DeadLetters, false},
	} {
		t.Run(name, func(t *testing.T) {
			cluster, err := kfake.NewCluster(kfake.NumBrokers(c.brokers), kfake.SeedTopics(1, c.topic))
			if err != nil {
				t.Fatal(err)
			}
			defer cluster.Close()
			cl, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
			if err != nil {
				t.Fatal(err)
			}
			defer cl.Close()

			if got, err := isNewOnOneBroker(t.Context(), cl, new(configs.Config).Names()); got != c.want || err != nil {
				t.Errorf("got %t (%v), want %t", got, err, c.want)
			}
		})
	}
}
