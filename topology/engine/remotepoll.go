package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
	"weir/topology/remote"
)

// A polled table is a remote table whose view doesn't follow the changelog, because nobody needs to know which rows
// change. A poll reads only the changelog's newest row. Instances must have reached that row to answer, so reads are
// as safe from a lagging standby or a replaced owner as those of a followed table.

const (
	// polledRowsLast is how long a polled table caches ordinary rows. It is shorter than the time between two commits,
	// but spares an instance most reads of a hot key.
	polledRowsLast = 50 * time.Millisecond
	// maxPolledRows limits the reserved rows of a partition that a poll reads again.
	maxPolledRows = 16
)

// Position says how far a partition of a polled table is known.
type Position struct {
	Partition int32
	Next      int64     // reads include every change before this offset
	WrittenAt time.Time // of the newest row; zero unless this poll has found a new one
}

// IsPolled reports whether the table's view only moves when Poll is called.
func (c *Copies) IsPolled(table string) bool {
	t := c.remote(table)
	return t != nil && t.isPolled
}

// Poll moves a polled table to the end of its changelog, and returns the position of each open partition. It does so
// even with an error: a partition that couldn't be moved stays where it was.
func (c *Copies) Poll(ctx context.Context, table string) ([]Position, error) {
	t := c.remote(table)
	if t == nil || !t.isPolled {
		return nil, nil
	}
	t.polling.Lock()
	defer t.polling.Unlock()
	stores := t.partitions()
	ends, err := t.topics.adm.ListCommittedOffsets(ctx, t.name)
	t.checkOrigin(stores, cmp.Or(err, ends.Error()))
	tails := make([]tail, len(stores))
	var fetches sync.WaitGroup
	for i, s := range stores {
		tails[i].end = s.next()
		switch end, ok := ends.Lookup(t.name, s.partition); {
		case !ok || end.Err != nil:
			tails[i].err = cmp.Or(end.Err, err)
		case end.Offset < s.next():
			s.fail(client.ErrHistoryLost)
		case end.Offset > s.next():
			fetches.Go(func() { tails[i] = t.readTail(ctx, s.partition, s.next(), end.Offset) })
		}
	}
	fetches.Wait()
	return t.advance(stores, tails)
}

// checkOrigin fails the view if its topic was deleted or replaced. Instances refuse queries about a replaced topic, so
// it looks up the topic's id only while some are unreachable.
func (t *remoteTable) checkOrigin(stores []*remoteStore, listed error) {
	if len(stores) == 0 {
		return
	}
	if client.TopicGone(listed) {
		stores[0].fail(fmt.Errorf("the topic was deleted: %w", listed))
	} else if listed == nil && t.unreachable.Load() > 0 {
		if identity, _, err := t.topics.identity(t.name); err == nil && originName(identity) != stores[0].origin {
			stores[0].fail(client.ErrHistoryLost)
		}
	}
}

// tail is the result of polling the end of one partition of a changelog.
type tail struct {
	end    int64
	newest *kgo.Record // nil if there are only markers and aborted rows
	err    error
}

// readTail finds the newest committed row from an offset on. That is usually the record before the last marker.
func (t *remoteTable) readTail(ctx context.Context, partition int32, from, end int64) tail {
	found := tail{end: end}
	for to, back := end, int64(2); to > from && found.newest == nil; back *= 8 {
		start := max(from, to-back)
		for at := start; at < to; {
			records, next, err := client.FetchCommitted(ctx, t.topics.cl, t.name, partition, at)
			if err != nil {
				return tail{err: err}
			}
			if at = next; len(records) > 0 {
				found.newest = records[len(records)-1]
				found.end = max(end, found.newest.Offset+1) // more may have been committed meanwhile
			}
		}
		to = start
	}
	return found
}

// advance moves the partitions to their tails. It first reads their cached reserved rows again, in one call per
// instance, because almost every request needs some of them.
func (t *remoteTable) advance(stores []*remoteStore, tails []tail) ([]Position, error) {
	var asked []*remoteStore
	var queries []remote.Query
	for i, s := range stores {
		if tails[i].newest == nil {
			continue
		}
		for _, key := range s.require(tails[i].newest.Offset) {
			asked, queries = append(asked, s), append(queries, remote.Query{Key: key})
		}
	}
	rows, errs := t.readEach(asked, queries)
	for i, s := range asked {
		if errs[i] != nil {
			tails[slices.Index(stores, s)].err = errs[i]
			continue
		}
		s.mu.Lock()
		s.reserved[queries[i].Key] = valueOf(rows[i])
		s.mu.Unlock()
	}
	positions := make([]Position, len(stores))
	var failure error
	for i, s := range stores {
		if failure = errors.Join(failure, tails[i].err); tails[i].err == nil {
			s.mu.Lock()
			s.received = tails[i].end - 1
			s.mu.Unlock()
			if r := tails[i].newest; r != nil {
				positions[i].WrittenAt = r.Timestamp
			}
		}
		positions[i].Partition, positions[i].Next = s.partition, s.next()
	}
	return positions, failure
}

func (s *remoteStore) next() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.received + 1
}

// require makes reads include the row at an offset. It returns the keys of the reserved rows that are still cached.
func (s *remoteStore) require(offset int64) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.newest, s.expiresAt = offset, time.Time{}
	s.recent = cache{limit: s.recent.limit} // an erased row must not stay in memory until the next read
	if len(s.reserved) > maxPolledRows {
		clear(s.reserved)
	}
	return slices.Collect(maps.Keys(s.reserved))
}

// expire empties the cache of a polled table's ordinary rows if it is too old. The caller must hold mu.
func (s *remoteStore) expire() {
	if now := time.Now(); now.After(s.expiresAt) {
		s.recent, s.expiresAt = cache{limit: s.recent.limit}, now.Add(polledRowsLast)
	}
}

// emptyTopics reports every topic as empty, so that goka doesn't try to recover a polled table.
type emptyTopics struct{ sharedTopics }

func (emptyTopics) GetOffset(string, int32, int64) (int64, error) { return 0, nil }
