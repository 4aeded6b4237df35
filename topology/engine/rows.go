package engine

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"weir/topology/event"
	"weir/topology/keyed"
)

type row struct {
	key      string
	value    []byte          // nil: a tombstone
	deadline event.UnixMilli // if the commit has found one; 0: ask Store.deadline
}

// Key implements keyed.Item.
func (r row) Key() string { return r.key }

func (r row) compareKey(key string) int { return strings.Compare(r.key, key) }

// rows are found by key and listed in the order in which their keys came. Neighbours of that list are neighbours in
// memory too, so going through it takes less time than going through a map of rows.
type rows struct{ keyed.List[row] }

func (r *rows) get(key string) (value []byte, ok bool) {
	if found := r.Find(key); found != nil {
		return found.value, true
	}
	return nil, false
}

func (r *rows) has(key string) bool { return r.Find(key) != nil }

func (r *rows) set(key string, value []byte) { r.put(row{key: key, value: value}) }

// put adds a row, or replaces that of its key.
func (r *rows) put(changed row) (added bool) {
	listed, added := r.Add(changed)
	*listed = changed
	return added
}

// bytes is the size of all keys and values.
func (r *rows) bytes() (n int) {
	for _, r := range r.Items() {
		n += len(r.key) + len(r.value)
	}
	return n
}

// isFull tells whether the rows take so much memory that they are to be written. counted is their size, but has a row
// again for each time that it changed: isFull corrects it when it reaches the limit.
func (r *rows) isFull(counted *int, limit int) bool {
	if *counted < limit {
		return false
	}
	*counted = r.bytes()
	return *counted >= limit/2
}

// appendSorted adds the rows to a list in the order of their keys.
func (r *rows) appendSorted(list []row) []row {
	all := r.Items()
	order := make([]ranked, len(all))
	for i := range order {
		order[i].row = i
	}
	sortFrom(0, order, all)
	list = slices.Grow(list, len(all))
	for _, o := range order {
		list = append(list, all[o.row])
	}
	return list
}

// ranked is the place of a row, with eight bytes of its key.
type ranked struct {
	part uint64
	row  int
}

// fewRows are sorted by their whole keys.
const fewRows = 16

// sortFrom sorts rows whose keys are equal before the byte at. Keys are scattered in memory, so it reads each of them
// once per eight bytes instead of once per comparison.
func sortFrom(at int, order []ranked, all []row) {
	longest := 0
	for i := range order {
		var part [8]byte
		key := all[order[i].row].key
		copy(part[:], key[min(at, len(key)):])
		order[i].part, longest = binary.BigEndian.Uint64(part[:]), max(longest, len(key))
	}
	slices.SortFunc(order, func(a, b ranked) int { return cmp.Compare(a.part, b.part) })
	for len(order) > 1 {
		n := 1
		for n < len(order) && order[n].part == order[0].part {
			n++
		}
		if n > fewRows && longest > at+8 {
			sortFrom(at+8, order[:n], all)
		} else if n > 1 {
			slices.SortFunc(order[:n], func(a, b ranked) int { return all[a.row].compareKey(all[b.row].key) })
		}
		order = order[n:]
	}
}
