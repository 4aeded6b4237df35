package engine

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
)

// If an input loses its end, the client goes back to where the logs differ. If Kafka can't say where that is, the
// client goes back to the start of the log, and delivers records that the rows already include.

// noteDataLoss remembers where the client continues after a fetch error, if that is about lost records.
func (g *generation) noteDataLoss(e kgo.FetchError) {
	loss, isLoss := errors.AsType[*kgo.ErrDataLoss](e.Err)
	if c := g.claims[topicPartition{e.Topic, e.Partition}]; isLoss && c != nil {
		c.resetTo = loss.ResetTo
	}
}

// admit returns the fetched records from the claim's position on. If the client has gone back to records that have
// replaced lost ones, the position follows. If they may have been processed, it fails, and the next generation resumes
// from the stored position.
func (g *generation) admit(c *claim, f kgo.FetchTopicPartition) ([]*kgo.Record, error) {
	first, resetTo := f.Records[0], c.resetTo
	c.resetTo = 0
	if first.Offset >= c.position {
		return f.Records, nil
	}

	isLocated := resetTo > max(f.LogStartOffset, 0) && first.Offset >= resetTo
	isAllNew := !c.recordAt.IsZero() && first.Timestamp.After(c.recordAt) && first.Timestamp.After(c.lastAt) &&
		first.Timestamp.Before(time.Now())
	if isLocated || isAllNew {
		g.rt.log.Warn("Kafka lost the end of the log; continuing with the records that replaced it", "topic", c.topic,
			"partition", c.partition, "position", c.position, "from", first.Offset)
		c.position = first.Offset
		return f.Records, nil
	}

	// An abort may repeat markers, which count for nothing.
	isOld := func(r *kgo.Record) bool { return r.Offset < c.position }
	if slices.ContainsFunc(f.Records, func(r *kgo.Record) bool { return isOld(r) && !r.Attrs.IsControl() }) {
		return nil, fmt.Errorf("%w: partition %d of %s went back from offset %d to %d", client.ErrHistoryLost,
			c.partition, c.topic, c.position, first.Offset)
	}
	return slices.DeleteFunc(f.Records, isOld), nil
}
