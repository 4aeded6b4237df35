package clickhouse

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	database "weir/internal/figures/clickhouse"
	"weir/processors/orders"
)

const (
	batchRecords = 10_000
	batchBytes   = 8 << 20
	writeEvery   = 500 * time.Millisecond // unless a batch is full; ClickHouse prefers few large inserts
	pollWait     = time.Second
	lullWait     = 10 * time.Millisecond // for the rest of a transaction
)

// batch has the last record of each key.
type batch struct {
	records     []database.Record
	index       map[batchKey]int
	positions   database.Progress // copies of those that have moved
	read, bytes int
}

type batchKey struct {
	source int32
	key    string
}

func (b *batch) isFull() bool { return len(b.records) >= batchRecords || b.bytes >= batchBytes }

func (b *batch) positionOf(source int32, stored *database.Position) *database.Position {
	if b.positions[source] == nil {
		b.positions[source] = new(*stored)
	}
	return b.positions[source]
}

// lostError means that a partition no longer has the records that were stored.
type lostError struct{ position *database.Position }

func (lostError) Error() string { return "the topic was truncated, or restored from a backup" }

// collect polls until a batch is due, or no record has arrived for a while.
func (f *follower) collect(ctx context.Context, consumer *kgo.Client) (*batch, error) {
	b := &batch{index: map[batchKey]int{}, positions: database.Progress{}}
	for due := time.Now().Add(min(pollWait, f.checkEvery)); !b.isFull() && time.Now().Before(due); {
		poll, cancel := context.WithDeadline(ctx, due)
		fetches := consumer.PollRecords(poll, batchRecords)
		cancel()
		wasEmpty, now := len(b.positions) == 0, time.Now()
		for r := range fetches.RecordsAll() {
			source := f.sourceOf(r.Partition)
			if err := b.add(r, source, f.writer.Positions[source], now); err != nil {
				return nil, err
			}
		}
		for _, e := range fetches.Errors() {
			if errors.As(e.Err, new(*kgo.ErrDataLoss)) {
				return nil, lostError{f.writer.Positions[f.sourceOf(e.Partition)]}
			} else if e.Topic != "" { // not the poll's timeout
				return nil, fmt.Errorf("topic %s: %w", e.Topic, e.Err)
			}
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if wasEmpty && len(b.positions) > 0 {
			due = latest(f.savedAt.Add(writeEvery), now.Add(lullWait))
		}
	}
	return b, nil
}

func (b *batch) add(r *kgo.Record, source int32, stored *database.Position, now time.Time) error {
	if r.Offset < stored.Next {
		if r.Offset == stored.Next-1 && stored.LastAt != 0 && stored.LastAt != r.Timestamp.UnixMilli() {
			return lostError{stored}
		}
		return nil
	}
	p := b.positionOf(source, stored)
	if p.Next, p.LastAt = r.Offset+1, r.Timestamp.UnixMilli(); r.Timestamp.Before(now) {
		p.SeenAt = latest(p.SeenAt, r.Timestamp)
	}
	if r.Attrs.IsControl() || len(r.Key) == 0 {
		return nil
	}
	if b.read++; r.Key[0] == 0 {
		if n, ok := orders.ParseArchiveNote(r.Key, r.Value); ok {
			p.KeptSince, p.TableSince = max(p.KeptSince, n.KeptSince), max(p.TableSince, n.TableSince)
		}
		return nil
	}
	i, ok := b.index[batchKey{source, string(r.Key)}]
	if !ok {
		i, b.records = len(b.records), append(b.records, database.Record{Source: source, Key: string(r.Key)})
		b.index[batchKey{source, b.records[i].Key}] = i
	}
	b.bytes += len(r.Value) - len(b.records[i].Value)
	b.records[i].Offset, b.records[i].Value = r.Offset, bytes.Clone(r.Value) // a record keeps its whole fetch in memory
	return nil
}
