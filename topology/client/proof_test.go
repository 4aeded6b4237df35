package client

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

// provenLog is a topic with one partition.
type provenLog struct {
	t       *testing.T
	kafka   Config
	cl      *kgo.Client
	topic   string
	compact func() // nil on a real cluster
}

func newProvenLog(t *testing.T, settings map[string]*string) *provenLog {
	l := &provenLog{t: t, topic: fmt.Sprint("proof-", time.Now().UnixNano())}
	if addr := os.Getenv("WEIR_KAFKA"); addr != "" {
		l.kafka.Brokers = strings.Split(addr, ",")
	} else {
		cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
		l.must(err)
		t.Cleanup(cluster.Close)
		l.kafka.Brokers, l.compact = cluster.ListenAddrs(), cluster.Compact
	}
	cl, err := l.kafka.Client(kgo.DefaultProduceTopic(l.topic))
	l.must(err)
	t.Cleanup(cl.Close)
	l.cl = cl
	_, err = kadm.NewClient(cl).CreateTopic(t.Context(), 1, 1, settings, l.topic)
	l.must(err)
	return l
}

func (l *provenLog) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *provenLog) write(key string, at time.Time) *kgo.Record {
	r := &kgo.Record{Key: []byte(key), Value: []byte(key + at.String()), Timestamp: at}
	l.must(l.cl.ProduceSync(l.t.Context(), r).FirstErr())
	return r
}

// expect verifies a proof as a store would have saved it. An empty reason means that it must pass.
func (l *provenLog) expect(what string, p Proof, reason string) {
	l.t.Helper()
	text, err := p.MarshalText()
	l.must(err)
	var stored Proof
	l.must(stored.UnmarshalText(text))
	err = stored.Verify(l.t.Context(), l.cl, l.topic, 0)
	isLost := errors.Is(err, ErrHistoryLost) && strings.Contains(err.Error(), reason)
	if reason == "" && err != nil || reason != "" && !isLost {
		l.t.Errorf("%s: got %v, want %q", what, err, reason)
	}
}

func TestAProofPassesOnlyOnItsOwnHistory(t *testing.T) {
	l, now := newProvenLog(t, nil), time.Now()
	l.write("a", now.Add(-time.Hour))
	second := l.write("b", now.Add(-10*time.Minute))
	last := l.write("c", now)

	l.expect("an empty copy", Proof{}, "")
	l.expect("a copy that is behind", ProofOf(second), "")
	l.expect("a copy that is current", ProofOf(last), "")
	l.expect("the same row, written a moment earlier",
		ProofOf(&kgo.Record{Offset: 2, Value: last.Value, Timestamp: now.Add(-time.Millisecond)}), "another record")
	l.expect("a copy at the end", ProofOf(&kgo.Record{Offset: 3, Timestamp: now}), "ends at offset 3")
	l.expect("a copy beyond the end", ProofOf(&kgo.Record{Offset: 30, Timestamp: now}), "ends at offset 3")
	l.expect("an older version's copy", ProofByTime(1, second.Timestamp), "")
	l.expect("an older version's copy of a lost history", ProofByTime(1, now.Add(-time.Hour)),
		"offset 1 was written after")

	cut := kadm.Offsets{}
	cut.AddOffset(l.topic, 0, 2, -1)
	_, err := kadm.NewClient(l.cl).DeleteRecords(t.Context(), cut)
	l.must(err)
	l.expect("a record that retention has removed", ProofOf(second), "")
}

func TestAProofOutlivesTheCompactionOfItsRecord(t *testing.T) {
	t.Setenv("WEIR_KAFKA", "") // Kafka can't be told to compact
	l, now := newProvenLog(t, map[string]*string{"cleanup.policy": new("compact")}), time.Now()
	l.write("a", now.Add(-time.Hour))
	replaced := l.write("b", now.Add(-time.Hour))
	l.write("b", now)
	l.write("c", now)
	l.compact()
	if r, err := recordFrom(t.Context(), l.cl, l.topic, 0, 1); err != nil || r.Offset != 2 {
		t.Fatalf("offset 1 wasn't compacted away: %v, %v", r, err)
	}

	seen := func(kind proofKind, ago time.Duration) Proof {
		at := now.Add(-ago).UnixMilli()
		return Proof{kind: kind, offset: 1, stamp: at, seenAt: at}
	}
	l.expect("its own record", ProofOf(replaced), "")
	l.expect("older than the record before it", seen(plainRecord, 2*time.Hour), "offset 0 was written after")
	l.expect("a marker that is too young to be removed", seen(marker, time.Second), "transaction at offset 1")
	l.expect("a transaction that nothing ends in time", seen(inTransaction, time.Hour), "transaction at offset 1")
	l.expect("a transaction that may have ended in time", seen(inTransaction, time.Second), "")
}

func TestAWritersProofPassesIfTheBrokerSetsTimestamps(t *testing.T) {
	l := newProvenLog(t, map[string]*string{"message.timestamp.type": new("LogAppendTime")})
	r := l.write("a", time.Now().Add(-time.Second))
	l.expect("its own record", ProofOf(r), "")
	l.expect("another value", ProofOf(&kgo.Record{Value: []byte("lost"), Timestamp: time.Unix(1, 0)}), "another record")
}

func TestNobodyWaitsForOffsetsBeyondTheEnd(t *testing.T) {
	l := newProvenLog(t, nil)
	l.write("a", time.Now())
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	err := EachRecord(ctx, l.kafka, l.topic, map[int32]Span{0: {To: 5}}, func(*kgo.Record) error { return nil })
	if !errors.Is(err, ErrHistoryLost) {
		t.Errorf("reading a span: %v", err)
	}
	if err := AwaitStable(ctx, kadm.NewClient(l.cl), l.topic, map[int32]int64{0: 5}); !errors.Is(err, ErrHistoryLost) {
		t.Errorf("waiting for a transaction: %v", err)
	}
}
