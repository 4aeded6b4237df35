package upgrade

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/processors/orders"
	"weir/topology"
	"weir/views/sink"
)

// undos makes the new installation undo the imports that the old one has undone. Their events are still in the source
// topics, so it has counted them. Repeating an undo is harmless.
func (p *Pair) undos(ctx context.Context, out *Handover) error {
	undos, err := p.scanner(p.Old).Undos(ctx)
	if err != nil || len(undos) == 0 {
		return err
	}
	topic := p.New.Names.In(topology.Forwarded)
	partitions, err := sink.Partitions(ctx, p.Admin, []string{topic})
	if err != nil {
		return err
	}
	if len(partitions) == 0 {
		return fmt.Errorf("cannot undo imports, because topic %s is missing; run `weir topics --ensure`", topic)
	}
	var records []*kgo.Record
	for _, u := range undos {
		value, err := orders.EncodeUndo(u.ImportId, u.IsReplaced)
		if err != nil {
			return err
		}
		for _, to := range partitions {
			records = append(records, &kgo.Record{Topic: topic, Partition: to.Partition, Key: []byte(u.ImportId),
				Value: value})
		}
	}
	cl, err := p.New.Kafka.Client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RecordDeliveryTimeout(time.Minute))
	if err != nil {
		return err
	}
	defer cl.Close()
	out.UndoneImports = len(undos)
	return cl.ProduceSync(ctx, records...).FirstErr()
}
