package views

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"weir/topology/event"
	"weir/views/sink"
)

// errFactsOutdated means that the store can't catch up from its checkpoint, and must be rebuilt.
var errFactsOutdated = errors.New("the store can't catch up")

// factsCheckpoint is stored with each batch of facts.
type factsCheckpoint struct {
	Positions             []*factsPosition
	KeptSince, TableSince event.UnixMilli // see orders.ArchiveNote

	Erasures, PurgedErasures int64 // changes that removed personal data, and how many of them have been purged
	ErasedAt, PurgedAt       time.Time
	PurgeID                  string // the last request of `weir forget` that was carried out
}

// factsPosition is the feed's progress in one partition. Its End is how far the feed must read in this round.
type factsPosition struct {
	sink.Partition
	Next   int64
	SeenAt time.Time // no tombstone that matters and is older than this is unread
}

func (c *factsCheckpoint) position(topic string, partition int32) *factsPosition {
	for _, p := range c.Positions {
		if p.Partition.Partition == partition && p.Topic == topic {
			return p
		}
	}
	return nil
}

func (c *factsCheckpoint) lag() (records int64) {
	for _, p := range c.Positions {
		records += max(0, p.End-p.Next)
	}
	return records
}

// read returns the sum of the offsets, which grows whenever a position moves.
func (c *factsCheckpoint) read() (sum int64) {
	for _, p := range c.Positions {
		sum += p.Next
	}
	return sum
}

// match updates the positions from the partitions that exist now, and reports whether any are new or gone.
func (c *factsCheckpoint) match(partitions []sink.Partition, now time.Time) (changed bool, err error) {
	var matched []*factsPosition
	for _, is := range partitions {
		p := c.position(is.Topic, is.Partition)
		if p == nil || p.TopicID != is.TopicID || p.Next > is.End {
			p = &factsPosition{Next: is.Start, SeenAt: now}
		}
		if p.Partition = is; p.Next < is.Start {
			err = errors.Join(err, p.skipTo(is.Start, now))
		}
		if p.Next >= is.End {
			p.SeenAt = now
		}
		matched = append(matched, p)
	}
	for _, p := range c.Positions {
		if p.Next > 0 && !slices.Contains(matched, p) {
			return true, fmt.Errorf("%w: topic %s was replaced, or can no longer be read", errFactsOutdated, p.Topic)
		}
	}
	changed, c.Positions = !slices.Equal(matched, c.Positions), matched
	return changed, err
}

// skipTo moves past offsets without records, unless compaction may have removed tombstones there. The start of a log
// counts as such a gap, because the embedded broker compacts by copying records to the end.
func (p *factsPosition) skipTo(offset int64, now time.Time) error {
	if offset < p.Next {
		return fmt.Errorf("%w: topic %s was truncated", errFactsOutdated, p.Topic)
	}
	if now.Sub(p.SeenAt) > max(p.Tombstones-p.Tombstones/10, 2*factsCheckEvery) {
		return fmt.Errorf("%w: it may have missed deletions in topic %s (delete.retention.ms)", errFactsOutdated, p.Topic)
	}
	p.Next = offset
	return nil
}
