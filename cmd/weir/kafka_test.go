package main

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// Without an early check, the generator would only fail on its second event, which may be due much later.
func TestProducersWithoutWritePermissionFailImmediately(t *testing.T) {
	var acls []kfake.ACL
	for _, topic := range []string{"orders", "payments", "shipments"} {
		for _, operation := range []kmsg.ACLOperation{kmsg.ACLOperationRead, kmsg.ACLOperationDescribeConfigs} {
			acls = append(acls, kfake.ACL{Resource: kmsg.ACLResourceTypeTopic, Name: topic,
				Pattern: kmsg.ACLResourcePatternTypeLiteral, Operation: operation, Allow: true})
		}
	}
	_, broker := cluster(t, kfake.EnableSASL(), kfake.EnableACLs(), kfake.User("PLAIN", "reader", "secret", acls...),
		kfake.SeedTopics(1, "orders", "payments", "shipments"))
	r := weir(t, invocation{args: []string{"generate", "--orders", "1", "--brokers", broker, "--sasl-mechanism", "PLAIN",
		"--sasl-user", "reader"}, env: []string{"WEIR_KAFKA_SASL_PASSWORD=secret"}})
	if r.code == 0 || !strings.Contains(r.err, "is not allowed to write to orders, payments, shipments") {
		t.Errorf("%d %s", r.code, r.err)
	}
}

// weir topics warns about cluster settings that can lose events.
func TestUnsafeClustersAreReported(t *testing.T) {
	topics := []string{"orders", "payments", "shipments"}
	_, broker := cluster(t, kfake.NumBrokers(3), kfake.MaxVersions(kversion.V3_9_0()), kfake.SeedTopics(1, topics...))
	r := weir(t, invocation{args: []string{"topics", "--brokers", broker}})
	for _, want := range []string{"KIP-890", "set min.insync.replicas to 2"} {
		if !strings.Contains(r.err, want) {
			t.Errorf("%q is missing in\n%s", want, r.err)
		}
	}
}
