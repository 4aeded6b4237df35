package deadletter

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
)

// scanWithin limits how long a replay searches for dead letters that are too old to be in the index.
const scanWithin = replayWithin / 2

// oldest scans the whole topic and returns the oldest dead letters that match f and are waiting, and the
// number of matches beyond the limit. A single bug can produce far more dead letters than the index holds, and all of
// them must be replayable.
func (r *Reader) oldest(ctx context.Context, f *Filter, limit int, pick priority) (ids []ID, left int, err error) {
	ctx, cancel := context.WithTimeout(ctx, scanWithin)
	defer cancel()
	starts, ends, err := r.span(ctx)
	if err != nil {
		return nil, 0, err
	}
	all := map[int32]client.Span{}
	for p, end := range ends {
		all[p] = client.Span{From: starts[p], To: end}
	}
	waiting, dismissed := map[ID]candidate{}, map[ID]candidate{}
	err = client.EachRecord(ctx, r.cfg.Kafka, r.cfg.Topic, all, func(rec *kgo.Record) error {
		switch l, n := decode(rec, 0); {
		case n != nil: // a note always follows its dead letter, in the same partition
			c, isKnown := waiting[n.letter]
			if !isKnown {
				c, isKnown = dismissed[n.letter]
			}
			delete(waiting, n.letter)
			delete(dismissed, n.letter)
			if isKnown && n.action == actionDismiss {
				dismissed[n.letter] = c
			} else if isKnown && n.action == actionRestore {
				waiting[n.letter] = c
			}
		case l != nil && f.has(l):
			canReplay := pick == replayableFirst && judge(l, r.checksFor(l), rec.Key, rec.Value).Can
			waiting[l.id] = candidate{l.id, l.At, canReplay}
		}
		return nil
	})
	if err != nil {
		return nil, 0, err
	}
	byAge := slices.SortedFunc(maps.Values(waiting), func(a, b candidate) int {
		return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.id.Partition, b.id.Partition),
			cmp.Compare(a.id.Offset, b.id.Offset))
	})
	ids, left = pick.choose(byAge, limit)
	return ids, left, nil
}
