package compacted

import (
	"context"
	"log/slog"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/broker"
	"weir/topology/client"
	"weir/topology/internal/created"
)

// notes returns a topic that doesn't exist yet, and a function that writes a key to it.
func notes(t *testing.T) (topic *Optional, write func(key string)) {
	t.Helper()
	b, err := broker.Start(broker.Config{Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	topic = &Optional{Spec: client.TopicSpec{Name: "notes", Partitions: 1, Cleanup: client.Compact},
		Follower: Follower{Kafka: client.Config{Brokers: []string{b.Addr()}}, Topic: "notes",
			Logger: slog.New(slog.NewTextHandler(t.Output(), nil))}}
	return topic, func(key string) {
		if err := topic.Write(t.Context(), key, []byte("x")); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTheEmbeddedBrokerAnnouncesNewTopics(t *testing.T) {
	_, write := notes(t)
	before := created.Topics.Load()
	if write("first"); created.Topics.Load() == before {
		t.Error("the new topic wasn't counted")
	}
}

func TestLoadFindsARecordThatCompactionMoves(t *testing.T) {
	topic, write := notes(t)
	write("moved")
	write("kept")
	cl, err := topic.Kafka.Client()
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	var keys []string
	topic.Take = func(r *kgo.Record) { keys = append(keys, string(r.Key)) }
	topic.Reset = func() { // runs between listing the offsets and reading
		write("moved")
		start := kadm.Offsets{topic.Topic: {0: {Topic: topic.Topic, At: 1}}}
		if deleted, err := kadm.NewClient(cl).DeleteRecords(t.Context(), start); err != nil || deleted.Error() != nil {
			t.Fatal(err, deleted.Error())
		}
	}
	if err := topic.Load(t.Context()); err != nil || !slices.Equal(keys, []string{"kept", "moved"}) {
		t.Errorf("loaded %q: %v", keys, err)
	}
}

func TestRunRepeatsAnInterruptedLoad(t *testing.T) {
	topic, write := notes(t)
	write("old")
	loading, interrupt := context.WithCancel(t.Context())
	topic.Reset = interrupt
	if topic.Follower.Load(loading) == nil {
		t.Fatal("Load wasn't interrupted")
	}
	write("new")
	ctx, stop := context.WithCancel(t.Context())
	var keys []string
	topic.Take = func(r *kgo.Record) { keys = append(keys, string(r.Key)); stop() }
	if err := topic.Follower.Run(ctx); err != nil || keys[0] != "old" {
		t.Errorf("read %q: %v", keys, err)
	}
}
