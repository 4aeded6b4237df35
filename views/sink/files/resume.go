package files

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
	"weir/views/sink"
)

// resume returns the position from which to read a partition. That is its start if the stored position can't continue.
//
// It fails if a restored copy would take the files from its original. Another history alone may be a recovery, and
// another address alone a move.
func (l *Lake) resume(ctx context.Context, was *tableProgress, p sink.Partition, content string) (position, error) {
	start := position{Next: p.Start, Held: p.Start}
	from, isKnown := was.Positions[p.Partition]
	if !isKnown {
		return start, nil
	}

	err := from.verify(ctx, l.kafka, p)
	why := "the row format or the metric definitions changed"
	switch {
	case err == nil && from.Content == content:
		return from, nil
	case err == nil:
	case !errors.Is(err, client.ErrHistoryLost):
		return position{}, err
	case l.at.PublicURL != nil && *l.at.PublicURL != l.cfg.PublicURL:
		return position{}, fmt.Errorf("the files belong to the weir whose serve.public_url is %q, and this may be a "+
			"copy; choose another folder or, if weir has moved, delete %s", *l.at.PublicURL, progressFile)
	default:
		why = err.Error()
	}

	l.Refills.Inc()
	l.log.Warn("rereading table from the beginning; keeping the rows that Kafka no longer has", "topic", p.Topic,
		"partition", p.Partition, "reason", why)
	return start, nil
}

// verify returns a client.ErrHistoryLost if the partition doesn't have the history that led to the position.
func (at position) verify(ctx context.Context, cl *kgo.Client, p sink.Partition) error {
	switch {
	case at.TopicID != p.TopicID:
		return fmt.Errorf("%w: it has another id", client.ErrHistoryLost)
	case at.Next > p.End:
		return fmt.Errorf("%w: it ends at offset %d, but had reached %d", client.ErrHistoryLost, p.End, at.Next)
	}
	return at.Proof.Verify(ctx, cl, p.Topic, p.Partition)
}
