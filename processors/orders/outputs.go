package orders

import (
	"time"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/topology"
	"weir/topology/logic"
	"weir/topology/outputs"
)

// noticeEvery is how often the notice of counted orders is repeated, in case that an earlier version has skipped it.
const noticeEvery = time.Minute

// noticed records when this instance last sent that notice.
type noticed struct {
	at       time.Time
	assigned int64
}

// counted returns a set's metrics, with the hidden ones of its outputs.
func (g *processor) counted(set *metric.Set) *metric.Set {
	if g.Outputs == nil {
		return set
	}
	return set.WithOutputs()
}

// Publish implements logic.Publisher.
func (g *processor) Publish(tx logic.Ending) error { return g.sender.Publish(tx) }

// deltaSender sends drained deltas. Call flush after each drain.
type deltaSender struct {
	tx        logic.Transaction
	set       *metric.Set
	rebuiltMs int64
	ofOutputs metric.OutputDeltas
}

func (d *deltaSender) send(key string, cell *table.Cell) error {
	if isHidden, err := d.ofOutputs.Take(d.set, key, cell, d.rebuiltMs); isHidden {
		return err
	}
	return sendDelta(d.tx, key, cell, d.rebuiltMs)
}

func (d *deltaSender) flush() {
	d.ofOutputs.Flush(func(key string, delta []byte) { d.tx.Emit(topology.Deltas, key, delta) })
}

// sendNotice tells the metrics group for which outputs this instance's partitions have counted their stored orders.
func (g *processor) sendNotice(tx logic.Transaction) error {
	if g.Outputs == nil || len(g.metrics.Outputs()) == 0 {
		return nil
	}
	partitions, assigned := tx.Partitions(), g.assigned.Load()
	if len(partitions) == 0 || g.noticed.assigned == assigned && partitions[0].Now().Sub(g.noticed.at) < noticeEvery {
		return nil
	}
	g.noticed = noticed{partitions[0].Now(), assigned}

	notice := outputs.Notice{Partitions: partitions[0].Partitions()}
	for _, p := range partitions {
		c := &g.shard(p.Number()).counting
		if err := c.settle(g, p); err != nil {
			return err
		}
		for _, o := range g.metrics.Outputs() {
			from, ok := o.CompleteFrom(&c.fill)
			if !ok || o.IsOfOrders() {
				continue
			}
			// The sources may have lost older events, so windows that the topic already has would get too low.
			if rebuiltAt := g.Rebuilds.Of(topology.GroupOrders); int64(rebuiltAt) > o.Began {
				from = max(from, rebuiltAt)
			}
			notice.Counted = append(notice.Counted, outputs.Counted{ID: o.ID, Name: o.Name, Partition: p.Number(),
				From: from, RebuiltMs: c.fill.RebuiltMs})
		}
	}
	value, err := notice.Encode()
	if err != nil || len(notice.Counted) == 0 {
		return err
	}
	for to := range tx.PartitionsOf(topology.Deltas) {
		tx.EmitTo(topology.Deltas, to, outputs.NoticeKey, value)
	}
	return nil
}

// joined implements outputs.Source.
type joined struct{ settings *Settings }

func (joined) Sends(o *metric.Output) bool { return o.IsOfOrders() }

func (joined) Prefix(string) string { return "" }

func (joined) Prepare(logic.Partition, *outputs.Output, string) error { return nil }

func (joined) Drop(logic.Partition, string) error { return nil }

func (j joined) HasExpired(p logic.Partition, row []byte) bool {
	lastAtMs, _ := times(row)
	return expiry(j.settings, lastAtMs) <= p.Watermark()
}

// Render gives no value to a row whose events still wait for their order.
func (joined) Render(_ logic.Partition, out *outputs.Output, _ *outputs.Progress, key string, row []byte,
) outputs.Record {
	order := table.OrderFromVTPool()
	defer order.ReturnToVTPool()
	if order.UnmarshalVTUnsafe(row) != nil {
		return outputs.Record{IsHeld: true}
	}
	if !order.Created {
		return outputs.Record{Key: key}
	}
	return outputs.Record{Key: key, Fields: out.Format.Order(key, order)}
}
