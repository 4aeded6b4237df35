package engine

import (
	"bytes"
	"maps"
	"slices"

	"github.com/syndtr/goleveldb/leveldb/util"

	"weir/topology/logic"
)

// scanBatch is how many rows a scan reads from LevelDB at a time before merging in the in-memory rows.
const scanBatch = 500

// lastReserved sorts after all reserved keys, and before all others.
const lastReserved = "\x00\xff"

// Rows calls fn in key order for each row after the given key, until fn returns false. It includes the open
// transaction's changes.
//
// The transaction also folds all patches. An erasure looks at rows this way, and must not leave a value behind in an
// earlier version that patches still refer to.
func (p *Partition) Rows(after string, fn func(key string, row []byte) bool) error {
	if p.store == nil {
		return p.noTable()
	}
	p.store.patching.foldsAll = true

	start := after
	if !logic.IsShelved(start) {
		after = max(after, lastReserved) // the shelf can have more rows than the rest of the table
	}
	for more := true; more; {
		var rows map[string][]byte
		var err error
		if rows, more, err = p.store.next(after); err != nil {
			p.isolation.storeErr = err
			return err
		}
		for _, key := range slices.Sorted(maps.Keys(rows)) {
			after = key
			if row := rows[key]; row != nil && logic.IsScanned(start, key) && !fn(key, row) {
				return nil
			}
		}
	}
	return nil
}

// next returns the next batch of rows after the given key. Deleted rows have nil values.
func (s *Store) next(after string) (found map[string][]byte, more bool, err error) {
	found = map[string][]byte{}
	it := s.db.NewIterator(&util.Range{Start: append([]byte{rowPrefix}, after+"\x00"...), Limit: []byte{rowPrefix + 1}}, nil)
	defer it.Release()
	last := ""
	for len(found) < scanBatch && it.Next() {
		last = string(it.Key()[1:])
		found[last] = bytes.Clone(it.Value())
	}
	more = len(found) == scanBatch
	for _, newer := range []*rows{&s.flushing, &s.settled, &s.dirty} {
		for _, r := range newer.Items() {
			if r.key > after && (!more || r.key <= last) {
				found[r.key] = r.value
			}
		}
	}
	return found, more, s.db.note(it.Error())
}
