package views

import (
	"bytes"
	"encoding/json"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/processors/orders"
	rows "weir/topology/table"
	"weir/views/internal/facts/store"
)

const (
	batchOrders = 4096
	batchBytes  = 4 << 20
)

// factsBatch has the last record of each key since the last commit. Only those are decoded.
type factsBatch struct {
	rows         []batchRow
	index        map[batchKey]int
	bytes        int
	needsArchive bool // orders have left the table
}

type batchKey struct {
	key        string
	partition  int32
	isArchived bool
}

type batchRow struct {
	batchKey
	value []byte // a copy, because a record keeps its whole fetch in memory
}

func (b *factsBatch) isFull() bool { return len(b.rows) >= batchOrders || b.bytes >= batchBytes }

func (b *factsBatch) add(r *kgo.Record, isArchived bool) {
	i, ok := b.index[batchKey{string(r.Key), r.Partition, isArchived}]
	if !ok {
		if b.index == nil {
			b.index = map[batchKey]int{}
		}
		key := batchKey{string(r.Key), r.Partition, isArchived}
		i, b.index[key] = len(b.rows), len(b.rows)
		b.rows = append(b.rows, batchRow{batchKey: key})
	}
	row := &b.rows[i]
	b.bytes += len(r.Value) - len(row.value)
	if row.value = append(row.value[:0], r.Value...); r.Value == nil {
		row.value, b.needsArchive = nil, b.needsArchive || !isArchived
	}
}

// collect adds a record to the batch or, if it is a note, to the checkpoint.
func (f *factsFeed) collect(r *kgo.Record) {
	if r.Attrs.IsControl() || len(r.Key) == 0 {
		return
	}
	if r.Key[0] != 0 {
		if isArchived := r.Topic != f.orders.table; isArchived || !f.replaced.has(r) {
			f.batch.add(r, isArchived)
		}
	} else if n, ok := orders.ParseArchiveNote(r.Key, r.Value); ok {
		f.batch.needsArchive = f.batch.needsArchive || n.TableSince > f.at.TableSince
		f.at.KeptSince, f.at.TableSince = max(f.at.KeptSince, n.KeptSince), max(f.at.TableSince, n.TableSince)
	}
}

// apply stores and empties the batch, and returns the changes to rows, without their facts. While no order changes, it
// rarely writes the checkpoint.
func (f *factsFeed) apply() (changes []store.Change, err error) {
	if len(f.batch.rows) == 0 && time.Since(f.savedAt) < factsCheckEvery {
		return nil, nil
	}
	changes = make([]store.Change, 0, len(f.batch.rows))
	each := func(yield func(*store.Change) bool) {
		var c store.Change
		for _, row := range f.batch.rows {
			if c = f.changeOf(row); !yield(&c) {
				return
			}
			if c.Replaced && (row.isArchived || bytes.Contains(row.value, []byte(rows.StandPrefix))) {
				f.at.noteErasure(time.Now())
			}
			if c.Facts = nil; !row.isArchived {
				changes = append(changes, c)
			}
		}
	}
	err = f.store.ApplyEach(each, func() ([]byte, error) { return json.Marshal(&f.at) })
	f.batch, f.savedAt = factsBatch{needsArchive: f.batch.needsArchive}, time.Now()
	return changes, err
}

// changeOf derives what the store keeps of a record.
func (f *factsFeed) changeOf(r batchRow) store.Change {
	content, err := f.deriver.Of(r.key, r.value, r.isArchived)
	if err != nil {
		f.orders.NoteDamaged(r.key, err)
	}
	c := store.Change{ID: content.ID, Partition: r.partition, Facts: content.Facts, Keys: content.Keys,
		IsWaiting: content.IsWaiting}
	if r.isArchived {
		c.Archive = r.key
	}
	return c
}
