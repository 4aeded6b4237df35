package deadletter

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
)

// span is what the topic holds and what of it is committed. A topic that is not there holds nothing.
func (r *Reader) span(ctx context.Context) (starts, ends map[int32]int64, err error) {
	listed, err := r.cfg.Admin.ListCommittedOffsets(ctx, r.cfg.Topic)
	if err != nil {
		return nil, nil, err
	}
	first, err := r.cfg.Admin.ListStartOffsets(ctx, r.cfg.Topic)
	if err != nil {
		return nil, nil, err
	}
	starts, ends = map[int32]int64{}, map[int32]int64{}
	for p, o := range listed[r.cfg.Topic] {
		if s, ok := first.Lookup(r.cfg.Topic, p); o.Err == nil && ok && s.Err == nil {
			starts[p], ends[p] = s.Offset, o.Offset
		}
	}
	return starts, ends, nil
}

// pick reads single records; those that are not there are left out.
func (r *Reader) pick(ctx context.Context, wanted []ID, fn func(*kgo.Record) error) error {
	starts, ends, err := r.span(ctx)
	if err != nil {
		return client.Diagnose(r.cfg.Kafka, err)
	}
	todo, want := map[int32]client.Span{}, map[ID]bool{}
	for _, id := range wanted {
		if id.Offset < starts[id.Partition] || id.Offset >= ends[id.Partition] {
			continue
		}
		s, ok := todo[id.Partition]
		if !ok {
			s = client.Span{From: id.Offset, To: id.Offset + 1}
		}
		todo[id.Partition] = client.Span{From: min(s.From, id.Offset), To: max(s.To, id.Offset+1)}
		want[id] = true
	}
	err = client.EachRecord(ctx, r.cfg.Kafka, r.cfg.Topic, todo, func(rec *kgo.Record) error {
		if want[ID{rec.Partition, rec.Offset}] {
			return fn(rec)
		}
		return nil
	})
	return client.Diagnose(r.cfg.Kafka, err)
}
