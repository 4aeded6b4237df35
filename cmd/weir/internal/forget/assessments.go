package forget

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
	"weir/topology/erasure"
	"weir/topology/retry"
	"weir/views/assessments"
)

// comparisonDelay is longer than a view server takes to see an erased assessment. Until then, it may write the
// assessment back with its comparison.
const comparisonDelay = time.Second

// assessments replaces the customer's assessments with anonymous ones. The view servers' copies follow.
func (e *eraser) assessments(ctx context.Context, r *erasure.Request, out *Receipt) error {
	topic, erased := e.cfg.AssessmentsTopic().Name, map[string]*kgo.Record{}
	for range maxRounds {
		todo := map[string]*kgo.Record{}
		_, err := e.find(ctx, topic, func(record *kgo.Record) *kgo.Record {
			delete(todo, string(record.Key))
			if anonymous := assessments.Erase(r, record); anonymous != nil {
				todo[string(record.Key)] = anonymous
			}
			return record
		})
		if err == nil && len(todo) > 0 {
			err = e.write(ctx, topic, kgo.TryCommit,
				func(_ context.Context, send send) error { return send(slices.Collect(maps.Values(todo))) })
		}
		switch {
		case client.IsDenied(err):
			out.Left = append(out.Left, Left{Where: topic, Why: "access was denied; it has data if checkouts ask weir",
				How: "add the ACLs that `weir topics acls forget` prints, and run the command again"})
			return nil
		case err != nil:
			return fmt.Errorf("topic %s: %w", topic, client.Diagnose(e.cfg.Kafka, err))
		case len(todo) == 0:
			if len(erased) > 0 {
				out.Changed = append(out.Changed, Changed{topic, len(erased), "records anonymized"})
			}
			return nil
		}
		maps.Copy(erased, todo)
		retry.Pause(ctx, comparisonDelay)
	}
	return errors.New("checkouts keep asking about this customer; run the command again later")
}
