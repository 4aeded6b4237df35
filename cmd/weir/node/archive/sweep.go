package archive

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/internal/event"
	"weir/internal/lib/partitioner"
	"weir/internal/lib/retry"
	"weir/processors/orders"
	"weir/topology/broker"
	"weir/topology/client"
)

// Kafka's own retention doesn't fit: it counts from when a record was written, and readers don't see it delete.
// Sweeps need no lock, because they only remove data. If one races with `weir forget`, a random name may stay until the
// next sweep.

const (
	// passBytes limits the memory for the changes of one pass over a partition.
	passBytes      = 64 << 20
	recordOverhead = 256
	sweepTimeout   = 12 * time.Hour
	clockSkew      = time.Hour // between this instance and another writer of the archive
)

// pass collects the changes that one partition needs. It has to read to the end, because only the last record of each
// key counts.
type pass struct {
	settings  *orders.Archive
	watermark event.UnixMilli
	room      int // bytes

	shelves   bool            // the group can be sent orders for its shelf
	shelvedAt event.UnixMilli // see orders.ArchiveNote

	unshelved map[string]*kgo.Record // by their key in the archive
	changes   map[string]*kgo.Record
	keptSince event.UnixMilli
	resume    int64 // the offset of the first record for which there was no room, or 0
	isDirty   bool  // some record must go, even if it has been replaced already
}

func (p *pass) take(r *kgo.Record) {
	key := string(r.Key)
	delete(p.changes, key)
	delete(p.unshelved, key)
	id, o, err := orders.ParseArchived(r.Key, r.Value)
	if err != nil || o == nil || p.resume > 0 { // notes stay, and view servers report corrupt records
		return
	}
	value, isChanged := r.Value, true
	if end, expired := p.settings.Expired(o, p.watermark); expired {
		value, p.keptSince = nil, max(p.keptSince, end)
	} else if p.settings.KeepCustomers || !orders.DropCustomer(o) {
		isChanged = false
	} else if value, err = o.MarshalVT(); err != nil {
		return
	}
	size := 2*len(key) + len(value) + recordOverhead
	if isChanged {
		p.isDirty, p.room = true, p.room-size
		p.changes[key] = &kgo.Record{Topic: r.Topic, Partition: r.Partition, Key: []byte(key), Value: value}
	}
	if value != nil && o.Created && p.mayBeUnshelved(r) && orders.MayShelve(id) {
		p.room -= size
		p.unshelved[key] = &kgo.Record{Key: []byte(id), Value: orders.EncodeShelve(value)}
	}
	if p.room <= 0 {
		p.resume = r.Offset + 1
	}
}

// mayBeUnshelved reports whether the group's shelf may lack a record's order. A new table lacks all of them.
func (p *pass) mayBeUnshelved(r *kgo.Record) bool {
	isOwn := slices.ContainsFunc(r.Headers, func(h kgo.RecordHeader) bool { return h.Key == orders.HeaderShelved })
	return p.shelves && (p.shelvedAt == 0 || !isOwn && r.Timestamp.Add(clockSkew).UnixMilli() >= int64(p.shelvedAt))
}

// sweep deletes the orders that are past facts.retention, and the customers' keys unless the shop keeps them.
func (k *Keeper) sweep(ctx context.Context, t task) error {
	ctx, cancel := context.WithTimeout(ctx, sweepTimeout)
	defer cancel()
	cl, err := k.kafka.Client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RecordDeliveryTimeout(kafkaTimeout))
	if err != nil {
		return err
	}
	defer cl.Close()
	if err := k.awaitUpgrade(ctx, kadm.NewClient(cl)); err != nil {
		return err
	}

	began := time.Now()
	forwarded, err := client.Describe(ctx, kadm.NewClient(cl), k.forwarded)
	if err != nil && !isRefusal(err) {
		return err
	}
	var shelves int32 // the group's partitions, or 0 if it takes no forwarded records
	if err == nil && !forwarded[0].Missing && !forwarded[0].ReadOnly {
		shelves = forwarded[0].Partitions
	}
	spans, err := client.Spans(ctx, kadm.NewClient(cl), k.topic, math.MaxInt64)
	if err != nil {
		return err
	}
	changed, isDirty := 0, false
	for partition, span := range spans {
		for more := true; more; {
			p := &pass{settings: &t.settings, watermark: t.day, room: passBytes, changes: map[string]*kgo.Record{},
				shelves: shelves > 0, shelvedAt: t.shelvedAt, unshelved: map[string]*kgo.Record{}}
			if err := k.run(ctx, cl, p, partition, span); err != nil {
				return err
			}
			if err := k.shelve(ctx, cl, p, shelves); err != nil {
				return err
			}
			changed, isDirty = changed+len(p.changes), isDirty || p.isDirty
			span.From, more = p.resume, 0 < p.resume && p.resume < span.To
		}
	}
	if shelves > 0 {
		k.shelvedAt.Store(began.UnixMilli())
	}
	if isEmbedded := k.kafka.Dial != nil; isDirty && isEmbedded {
		if err := broker.Purge(ctx, cl, k.topic); err != nil && !errors.Is(err, broker.ErrNoPurge) {
			return err
		}
	}
	if changed > 0 {
		k.log.Info("archived orders deleted or anonymized", "orders", changed)
	}
	return nil
}

// awaitUpgrade waits until the group has no older instances. They would make dead letters of the records for the
// shelf, and archive orders without shelving them.
func (k *Keeper) awaitUpgrade(ctx context.Context, adm *kadm.Client) error {
	for pauses := retry.Doubling(time.Second, time.Minute); ; {
		older, err := client.OlderMembers(ctx, adm, k.group)
		if err != nil || len(older) == 0 {
			return err
		}
		if !retry.Pause(ctx, pauses.NextBackOff()) {
			return errors.New("an older version of weir process is still running; replace it")
		}
	}
}

// shelve sends a pass's orders to their partitions of the group.
func (k *Keeper) shelve(ctx context.Context, cl *kgo.Client, p *pass, partitions int32) error {
	for _, r := range p.unshelved {
		r.Topic, r.Partition = k.forwarded, partitioner.Partition(r.Key, partitions)
	}
	return cl.ProduceSync(ctx, slices.Collect(maps.Values(p.unshelved))...).FirstErr()
}

// run reads a span and writes the changes. The note goes first, so no reader takes what remains for complete.
func (k *Keeper) run(ctx context.Context, cl *kgo.Client, p *pass, partition int32, span client.Span) error {
	take := func(r *kgo.Record) error { p.take(r); return nil }
	err := client.EachRecord(ctx, k.kafka, k.topic, map[int32]client.Span{partition: span}, take)
	if err != nil || len(p.changes) == 0 {
		return err
	}
	if p.keptSince > 0 {
		key, value := orders.ArchiveGap(p.keptSince)
		note := &kgo.Record{Topic: k.topic, Partition: partition, Key: []byte(key), Value: value}
		if err := cl.ProduceSync(ctx, note).FirstErr(); err != nil {
			return err
		}
	}
	return cl.ProduceSync(ctx, slices.Collect(maps.Values(p.changes))...).FirstErr()
}
