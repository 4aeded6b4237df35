package deadletter

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
)

// scanWithin limits how long a replay searches for dead letters that are too old to be in the index.
const scanWithin = replayWithin / 2

// oldest scans the whole topic and returns the oldest dead letters that match f and are waiting, and the
// number of matches beyond the limit. A single bug can produce far more dead letters than the index holds, and all of
// them must be replayable.
func (r *Reader) oldest(ctx context.Context, f *Filter, limit int) (ids []ID, left int, err error) {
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
	refusedAt, dismissed := map[ID]time.Time{}, map[ID]time.Time{}
	err = client.EachRecord(ctx, r.cfg.Kafka, r.cfg.Topic, all, func(rec *kgo.Record) error {
		switch l, n := decode(rec, 0); {
		case n != nil: // a note always follows its dead letter, in the same partition
			at, isKnown := refusedAt[n.letter]
			if !isKnown {
				at, isKnown = dismissed[n.letter]
			}
			delete(refusedAt, n.letter)
			delete(dismissed, n.letter)
			if isKnown && n.action == actionDismiss {
				dismissed[n.letter] = at
			} else if isKnown && n.action == actionRestore {
				refusedAt[n.letter] = at
			}
		case l != nil && f.has(l):
			refusedAt[l.id] = l.At
		}
		return nil
	})
	if err != nil {
		return nil, 0, err
	}
	ids = slices.SortedFunc(maps.Keys(refusedAt), func(a, b ID) int {
		return cmp.Or(refusedAt[a].Compare(refusedAt[b]), cmp.Compare(a.Partition, b.Partition),
			cmp.Compare(a.Offset, b.Offset))
	})
	return ids[:min(len(ids), limit)], max(len(ids)-limit, 0), nil
}
