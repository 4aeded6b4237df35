// Package keyed has a list whose items are also found by key, for what a transaction collects by the hundred thousand.
package keyed

import (
	"hash/maphash"
	"math/bits"
)

// Item is anything with a key, which must not change while the item is in a list.
type Item interface{ Key() string }

// List keeps items in the order in which they were added. The zero value is empty.
//
// Its index takes less CPU than a map beside a slice: it has no pointers for the garbage collector to follow, it grows
// without reading the keys again, and Add searches only once.
type List[T Item] struct {
	items []T
	slots []slot // open addressing; a power of two, and at most half are used
}

type slot struct {
	hash  uint32
	place uint32 // in items, from 1; 0: the slot is free
}

// seed is random, so that nobody can send keys that collide.
var seed = maphash.MakeSeed()

// Items returns all items. Like the results of Find and Add, they are valid until the next Add, Grow or Clear.
func (l *List[T]) Items() []T { return l.items }

// Len is the number of items.
func (l *List[T]) Len() int { return len(l.items) }

// Find returns the item of a key, or nil.
func (l *List[T]) Find(key string) *T {
	if len(l.items) == 0 {
		return nil
	}
	if s, _ := l.search(key); s.place != 0 {
		return &l.items[s.place-1]
	}
	return nil
}

// Add appends an item unless its key is known. It returns the item that the list has for that key.
func (l *List[T]) Add(item T) (listed *T, added bool) {
	if len(l.items) == cap(l.items) {
		l.Grow(max(len(l.items), 8))
	}
	s, hash := l.search(item.Key())
	if added = s.place == 0; added {
		l.items = append(l.items, item)
		*s = slot{hash, uint32(len(l.items))}
	}
	return &l.items[s.place-1], added
}

// search returns the slot of a key, or the free slot that it would get.
func (l *List[T]) search(key string) (*slot, uint32) {
	hash, mask := uint32(maphash.String(seed, key)), uint32(len(l.slots)-1)
	for i := hash; ; i++ {
		if s := &l.slots[i&mask]; s.place == 0 || s.hash == hash && l.items[s.place-1].Key() == key {
			return s, hash
		}
	}
}

// Grow makes room for n more items.
func (l *List[T]) Grow(n int) {
	room := len(l.items) + n
	if room <= cap(l.items) {
		return
	}
	slots := make([]slot, 2<<bits.Len(uint(room-1)))
	mask := uint32(len(slots) - 1)
	for _, s := range l.slots {
		if s.place == 0 {
			continue
		}
		i := s.hash
		for slots[i&mask].place != 0 {
			i++
		}
		slots[i&mask] = s
	}
	l.items, l.slots = append(make([]T, 0, room), l.items...), slots
}

// keptItems is the room that Clear always keeps.
const keptItems = 1024

// Clear removes all items. It keeps the memory unless most of it was unused, so that a burst leaves none behind.
func (l *List[T]) Clear() {
	if cap(l.items) > max(8*len(l.items), keptItems) {
		*l = List[T]{}
	} else if len(l.items) > 0 {
		clear(l.slots)
		clear(l.items)
		l.items = l.items[:0]
	}
}
