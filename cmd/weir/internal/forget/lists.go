package forget

import (
	"context"
	"errors"
	"fmt"
	"time"

	"weir/topology/broker"
	"weir/topology/erasure"
	"weir/topology/retry"
	"weir/views/doctor"
	"weir/views/lists"
)

// tombstoneAge is a little longer than the embedded broker keeps a tombstone for its readers.
const tombstoneAge = 5 * time.Second

// lists deletes the customer's entries from the stored lists, unless keep is set.
func (e *eraser) lists(ctx context.Context, r *erasure.Request, keep bool, out *Receipt) error {
	topic := e.cfg.ListsTopic()
	done, err := lists.NewStore(e.cfg.Kafka, topic, e.requests.log).Erase(ctx, r, keep)
	if isDenied(err) {
		out.Elsewhere = append(out.Elsewhere, Left{Where: topic.Name, Why: "couldn't be checked or changed",
			How: "add the ACLs that `weir topics acls forget` prints, and run the command again"})
		return nil
	} else if err != nil {
		return fmt.Errorf("topic %s: %w", topic.Name, err)
	}
	if done.Changed > 0 {
		out.Changed = append(out.Changed, Changed{topic.Name, done.Changed, "list entries removed or anonymized"})
	}
	if done.Kept > 0 {
		out.Left = append(out.Left, Left{Where: topic.Name, How: "remove them on the Lists page",
			Why: fmt.Sprintf("%d list entries, because of --keep-lists", done.Kept)})
	}
	if len(done.Keys) > 0 && doctor.IsEmbedded(ctx, e.cl) { // the key of a tombstone contains the value too
		retry.Pause(ctx, tombstoneAge)
		if err := broker.Purge(ctx, e.cl, topic.Name, done.Keys...); err != nil && !errors.Is(err, broker.ErrNoPurge) {
			return fmt.Errorf("purging topic %s: %w", topic.Name, err)
		}
	}
	return nil
}
