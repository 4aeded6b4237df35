package upgrade

import (
	"bytes"
	"log/slog"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/processors/orders"
	"weir/topology"
	"weir/topology/metric"
	"weir/topology/table"
	"weir/views/sink"
	"weir/views/sink/sinktest"
)

func TestTheNewInstallationUndoesTheSameImports(t *testing.T) {
	x := sinktest.New(t)
	metrics, err := metric.Compile(nil)
	if err != nil {
		t.Fatal(err)
	}
	p := &Pair{Old: &Installation{Kafka: x.Kafka, Metrics: metrics}, Admin: x.Admin, Logger: slog.New(slog.DiscardHandler),
		New: &Installation{Kafka: x.Kafka, Names: topology.Names{Prefix: "v2-"}}}
	topic, out := p.New.Names.In(topology.Forwarded), new(Handover)
	if _, err := x.Admin.CreateTopic(t.Context(), 3, 1, nil, topic); err != nil {
		t.Fatal(err)
	}
	x.Write(topology.TableOrders, 0, table.UndosKey,
		&table.Undos{Undos: []*table.Undo{{ImportId: "aaaaaaaa", IsReplaced: true, Done: true}}})
	if err := p.undos(t.Context(), out); err != nil || out.UndoneImports != 1 {
		t.Fatalf("%d imports, %v", out.UndoneImports, err)
	}
	partitions, err := sink.Partitions(t.Context(), x.Admin, []string{topic})
	want, _ := orders.EncodeUndo("aaaaaaaa", true)
	reached := 0
	for i := 0; err == nil && i < len(partitions); i++ {
		err = p.read(t.Context(), partitions[i], func(r *kgo.Record) error {
			if bytes.Equal(r.Value, want) {
				reached++
			}
			return nil
		})
	}
	if err != nil || reached != 3 {
		t.Errorf("the undo reached %d of 3 partitions: %v", reached, err)
	}
}
