package repartition

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/topology/broker"
	"weir/topology/client"
)

// The embedded broker can compact the table at any time. Rows that it copies to the end of the log during a read must
// not be missed, or they would stay in the wrong partition and look like another program's writes.
func TestTableIsRereadAfterConcurrentCompaction(t *testing.T) {
	b, err := broker.Start(broker.Config{Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { b.Close() })
	cfg := Config{Kafka: client.Config{Brokers: []string{b.Addr()}}, Table: "rows"}
	cl, err := cfg.Kafka.Client(kgo.DefaultProduceTopic(cfg.Table))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	ctx, m := t.Context(), &mover{Config: cfg, cl: cl, adm: kadm.NewClient(cl)}
	if _, err := m.adm.CreateTopic(ctx, 1, 1, nil, cfg.Table); err != nil {
		t.Fatal(err)
	}
	write := func() { // writes all rows, as compaction does
		rows := []*kgo.Record{kgo.KeySliceRecord([]byte("a"), []byte("1")), kgo.KeySliceRecord([]byte("b"), []byte("2"))}
		if err := cl.ProduceSync(ctx, rows...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	write()
	var read []string
	err = m.withStableSpans(ctx, func(spans map[int32]client.Span) error {
		if read = append(read, ""); len(read) == 1 {
			write()
			old := kadm.Offsets{}
			old.AddOffset(cfg.Table, 0, spans[0].To, -1)
			if _, err := m.adm.DeleteRecords(ctx, old); err != nil {
				return err
			}
		}
		return m.read(ctx, spans, func(r *kgo.Record) error {
			read[len(read)-1] += string(r.Key)
			return nil
		})
	})
	if err != nil || strings.Join(read, ",") != ",ab" {
		t.Errorf("keys of each attempt %q, want none, then all (%v)", read, err)
	}
}

func TestNewPartitionsResumeWhereOldOnesReadThem(t *testing.T) {
	old := []*table.Marks{{Inputs: []*table.Position{{Topic: "orders", NextOffset: 90},
		{Topic: "payments", NextOffset: 80}, {Topic: "payments/2", NextOffset: 7}, {Topic: "payments/4", NextOffset: 5}}}}
	got := inheritPositions(old, []*table.Position{{Topic: "orders"}, {Topic: "payments"}}, 2)
	if len(got) != 2 || got[0].NextOffset != 0 || got[1].Topic != "payments" || got[1].NextOffset != 7 {
		t.Errorf("got %v, want orders from 0 and payments from 7", got)
	}
}

func TestSourcesDoNotGrowDuringABackfill(t *testing.T) {
	fill, err := (&table.MetricFill{FillingMs: 1}).MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	expectRefusal(t, metric.FillKey, fill, errFilling)
}

func TestSourcesDoNotGrowWhileAnOutputOwesTombstones(t *testing.T) {
	expectRefusal(t, "\x00outputs/weir_output_states_0mxyz0000/1", []byte("\x03o-1"), errUnsentTombstones)
}

// expectRefusal checks that a reserved row stops a repartitioning before it has changed anything.
func expectRefusal(t *testing.T, key string, row []byte, want error) {
	b, err := broker.Start(broker.Config{Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { b.Close() })
	cfg := Config{Kafka: client.Config{Brokers: []string{b.Addr()}}, Table: "rows", Sources: []string{"orders"},
		Partitions: 2, Say: t.Logf}
	cl, err := cfg.Kafka.Client(kgo.DefaultProduceTopic(cfg.Table))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	ctx, adm := t.Context(), kadm.NewClient(cl)
	if _, err := adm.CreateTopics(ctx, 1, 1, nil, cfg.Table, "orders"); err != nil {
		t.Fatal(err)
	}
	if err := cl.ProduceSync(ctx, kgo.KeySliceRecord([]byte(key), row)).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if _, err := Run(ctx, cfg); !errors.Is(err, want) {
		t.Fatalf("got %v, want %v", err, want)
	}
	if l, err := client.ReadLayout(ctx, adm, cfg.Sources, cfg.Table, ""); err != nil || l.Greatest() != 1 {
		t.Errorf("the group can't finish its work: %+v, %v", l, err)
	}
}
