package client

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// book is a topic with one partition.
type book struct {
	cluster *kfake.Cluster
	kafka   Config
	cl      *kgo.Client
}

// newBook returns a topic with a record for each of the given minutes.
func newBook(t *testing.T, cleanup Cleanup, minutes ...int) *book {
	b := &book{cluster: cluster(t)}
	b.kafka = Config{Brokers: b.cluster.ListenAddrs()}
	var err error
	if b.cl, err = b.kafka.Client(kgo.DefaultProduceTopic("book")); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.cl.Close)
	err = EnsureTopic(t.Context(), kadm.NewClient(b.cl), TopicSpec{Name: "book", Partitions: 1, Cleanup: cleanup})
	if err != nil {
		t.Fatal(err)
	}

	hour := time.Now().Add(-time.Hour)
	for _, minute := range minutes {
		record := &kgo.Record{Key: []byte("key"), Timestamp: hour.Add(time.Duration(minute) * time.Minute)}
		if err := b.cl.ProduceSync(t.Context(), record).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	return b
}

// blank makes the broker answer some fetches with the given end, no records and no error.
func (b *book) blank(end int64, isBlank func(req *kmsg.FetchRequest, offset int64) bool) {
	b.cluster.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		b.cluster.KeepControl()
		req := r.(*kmsg.FetchRequest)
		if len(req.Topics) == 0 || !isBlank(req, req.Topics[0].Partitions[0].FetchOffset) {
			return nil, nil, false
		}
		partition := kmsg.NewFetchResponseTopicPartition()
		partition.HighWatermark, partition.LastStableOffset = end, end
		resp := req.ResponseKind().(*kmsg.FetchResponse)
		resp.Topics = []kmsg.FetchResponseTopic{{Topic: "book", TopicID: req.Topics[0].TopicID,
			Partitions: []kmsg.FetchResponseTopicPartition{partition}}}
		return resp, nil, true
	})
}

func from(first int64) func(*kmsg.FetchRequest, int64) bool {
	return func(_ *kmsg.FetchRequest, offset int64) bool { return offset >= first }
}

func (b *book) read(t *testing.T, s Span, stallLimit time.Duration) (records int, next int64, err error) {
	err = readSpans(t.Context(), b.kafka, "book", map[int32]Span{0: s}, stallLimit,
		func(batch []*kgo.Record) error { records += len(batch); return nil },
		func(_ int32, offset int64) { next = offset })
	return records, next, err
}

func TestReadSpansStopsAtACompactedEnd(t *testing.T) {
	t.Parallel()
	b := newBook(t, Compact, 1, 2)
	if IsEmpty(t.Context(), b.cl, "book", 0, Span{1, 2}) {
		t.Error("a span with a record counts as empty")
	}
	if IsEmpty(t.Context(), b.cl, "book", 0, Span{2, 5}) {
		t.Error("a span that the leader hasn't reached counts as empty")
	}

	b.blank(5, from(2)) // kfake never compacts the end of a log
	if records, next, err := b.read(t, Span{0, 5}, spanStall); err != nil || records != 2 || next != 5 {
		t.Errorf("read %d records up to offset %d, want 2 up to 5; error: %v", records, next, err)
	}
	if _, next, err := FetchCommitted(t.Context(), b.cl, "book", 0, 2); err != nil || next != 5 {
		t.Errorf("a fetch continues at offset %d, want 5; error: %v", next, err)
	}
}

func TestAnEmptyFetchProvesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		cleanup  Cleanup
		minutes  []int
		slowFrom int64
	}{
		"a stream":                              {Delete, []int{1, 2, 3}, 0},
		"a stream that ends with older records": {Delete, []int{3, 2, 1}, 1},
		"a table":                               {Compact, []int{1, 2, 3}, 0},
		"the end of a table":                    {Compact, []int{1, 2, 3}, 1},
		"a table whose records have one timestamp": {Compact, []int{1, 1, 1}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBook(t, c.cleanup, c.minutes...)
			b.blank(3, from(c.slowFrom))
			if IsEmpty(t.Context(), b.cl, "book", 0, Span{1, 3}) {
				t.Error("records in slow storage count as gone")
			}
			if _, next, err := FetchCommitted(t.Context(), b.cl, "book", 0, 1); err == nil {
				t.Errorf("a fetch skips to offset %d", next)
			}
		})
	}
}

func TestReadSpansWaitsForSlowStorage(t *testing.T) {
	t.Parallel()
	b := newBook(t, Delete, 1, 2, 3)
	var probes atomic.Int32
	b.blank(3, func(req *kmsg.FetchRequest, _ int64) bool {
		if req.MaxWaitMillis == 0 { // the consumer's own fetches wait
			return probes.Add(1) == 1
		}
		return probes.Load() < 2
	})
	if records, _, err := b.read(t, Span{0, 3}, spanStall); err != nil || records != 3 {
		t.Errorf("read %d of 3 records; error: %v", records, err)
	}
}

func TestReadSpansFailsIfStorageNeverAnswers(t *testing.T) {
	t.Parallel()
	b := newBook(t, Delete, 1, 2, 3)
	b.blank(3, from(0))
	if _, _, err := b.read(t, Span{0, 3}, 2*spanIdle); !errors.Is(err, ErrStalled) {
		t.Errorf("got %v", err)
	}
}

func TestReadSpansStopsIfRetentionHasDeletedEverything(t *testing.T) {
	t.Parallel()
	b := newBook(t, Delete, 1, 2, 3)
	var before kadm.Offsets
	before.AddOffset("book", 0, 3, -1)
	if _, err := kadm.NewClient(b.cl).DeleteRecords(t.Context(), before); err != nil {
		t.Fatal(err)
	}
	if records, next, err := b.read(t, Span{0, 3}, spanStall); err != nil || records != 0 || next != 3 {
		t.Errorf("read %d records up to offset %d, want 0 up to 3; error: %v", records, next, err)
	}
}

func TestReadSpansStopsAtAnAbortedTransaction(t *testing.T) {
	t.Parallel()
	b := newBook(t, Delete, 1)
	writer, err := b.kafka.Client(kgo.DefaultProduceTopic("book"), kgo.TransactionalID("writer"))
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	err = errors.Join(writer.BeginTransaction(), writer.ProduceSync(t.Context(), kgo.StringRecord("a")).FirstErr(),
		writer.EndTransaction(t.Context(), kgo.TryAbort))
	if err != nil {
		t.Fatal(err)
	}

	for _, end := range []int64{2, 3} { // before and after the marker
		if records, next, err := b.read(t, Span{0, end}, spanStall); err != nil || records != 1 || next != end {
			t.Errorf("read %d records up to offset %d, want 1 up to %d; error: %v", records, next, end, err)
		}
	}
}
