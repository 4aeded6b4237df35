package status

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology"
)

func TestAStartingServerKnowsHowLongEventsHaveWaited(t *testing.T) {
	s, cl, _ := openStatus(t)
	s.Client = cl
	write := func(topic, key string, ago time.Duration) {
		t.Helper()
		r := &kgo.Record{Topic: topic, Key: []byte(key), Timestamp: noon.Add(-ago)}
		if err := cl.ProduceSync(t.Context(), r).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	check := func(when string, want time.Duration) {
		t.Helper()
		s.measureAtStart(t.Context())
		if got := s.Views.FraudRows(true).Staleness(noon); got != want {
			t.Errorf("%s: stale by %v, want %v", when, got, want)
		}
	}
	if _, why := s.Ready(nil); !strings.Contains(why, "how long events have waited") {
		t.Errorf("before the measurement, the server isn't ready because: %s", why)
	}

	write(topology.Orders, "o-1", 9*time.Hour)
	var read kadm.Offsets
	read.AddOffset(topology.Orders, 0, 1, -1)
	if err := s.Admin.CommitAllOffsets(t.Context(), topology.GroupOrders, read); err != nil {
		t.Fatal(err)
	}
	write(topology.Observations, "\x00mark/weir-orders/0", 8*time.Hour)
	check("after a quiet night", 0)

	write(topology.Deltas, "revenue", time.Hour)
	check("while only metrics are behind", 0)
	write(topology.Orders, "o-2", time.Minute)
	check("while an order waits", time.Minute)
	write(topology.Observations, "card:1", time.Hour)
	check("while a later group is down", time.Hour)
}
