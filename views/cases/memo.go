package cases

import (
	"slices"

	"weir/views/links"
)

// run is one computation of a result. It is valid until something that it has read changes.
type run struct {
	stale bool
	owner interface{ expire(*Joiner) }
}

// cell is something that computations read.
type cell struct{ readers []*run }

// node holds what is cached about one entity or order.
type node struct {
	orders cell // the entity's list of orders, or the order's row
	alerts cell // whether the entity has alerts that discredit its history

	order    *memo[*order]
	shared   *memo[bool]
	standing *memo[standing]
	crowd    *memo[crowd]

	footprints []*footprint // those that it may join; some may be stale
}

// memo is a cached result.
type memo[T comparable] struct {
	cell
	value   T
	valid   bool
	entity  string
	compute func(*Joiner, string) T
}

func (j *Joiner) node(entity string) *node {
	key := links.KeyOf(entity)
	n := j.nodes[key]
	if n == nil {
		n = &node{}
		j.nodes[key] = n
	}
	return n
}

// read records that the current computation depends on a cell.
func (j *Joiner) read(c *cell) {
	if n := len(c.readers); n == 0 || c.readers[n-1] != j.current {
		c.readers = appendLive(c.readers, j.current, func(r *run) bool { return r.stale })
	}
}

// appendLive appends an item. It drops stale items before the slice grows, which takes constant time on average.
func appendLive[T any](list []T, item T, isStale func(T) bool) []T {
	if len(list) == cap(list) {
		list = slices.DeleteFunc(list, isStale)
		list = slices.Grow(list, len(list))
	}
	return append(list, item)
}

// invalidate expires the computations that have read a cell.
func (j *Joiner) invalidate(c *cell) {
	for _, r := range c.readers {
		if !r.stale {
			r.stale = true
			r.owner.expire(j)
		}
	}
	c.readers = nil
}

// track calls compute, and records what it reads in r.
func (j *Joiner) track(r *run, compute func()) {
	outer := j.current
	j.current = r
	compute()
	j.current = outer
}

// cached returns the result in a slot, and computes it if necessary.
func cached[T comparable](j *Joiner, slot **memo[T], entity string, compute func(*Joiner, string) T) T {
	if *slot == nil {
		*slot = &memo[T]{entity: entity, compute: compute}
	}
	m := *slot
	m.refresh(j)
	j.read(&m.cell)
	return m.value
}

func (m *memo[T]) expire(j *Joiner) {
	m.valid = false
	j.expired = append(j.expired, m)
}

// refresh recomputes an expired result. Its readers expire only if it has changed, so that each new order at a parcel
// locker doesn't rebuild every case that used the locker.
func (m *memo[T]) refresh(j *Joiner) {
	if m.valid {
		return
	}
	before := m.value
	m.valid = true
	j.track(&run{owner: m}, func() { m.value = m.compute(j, m.entity) })
	if m.value != before {
		j.invalidate(&m.cell)
	}
}

// settle refreshes an expired result if anything still depends on it, and otherwise forgets it.
func (m *memo[T]) settle(j *Joiner) {
	if slices.ContainsFunc(m.readers, func(r *run) bool { return !r.stale }) {
		m.refresh(j)
	} else if !m.valid {
		m.value, m.readers = *new(T), nil
	}
}
