package engine

import (
	"slices"
	"strings"

	"weir/topology/keyed"
)

type row struct {
	key   string
	value []byte // nil: a tombstone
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

func (r *rows) set(key string, value []byte) {
	listed, _ := r.Add(row{key: key})
	listed.value = value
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
	list = append(list, r.Items()...)
	slices.SortFunc(list, func(a, b row) int { return a.compareKey(b.key) })
	return list
}
