package scan

import (
	"math"
	"math/bits"
	"slices"
	"unsafe"

	"weir/topology/metric/sketch"
	"weir/views/internal/facts"
)

// accumulator computes one function for all groups. Apart from sums, it gets only rows with a known value.
type accumulator interface {
	grow(groups int)
	// add adds rows to their groups, which are indexed by row.
	add(rows, groups []int32)
	bytes() int
	// value is called only after the last add.
	value(group int, of *facts.Aggregate) float64
}

// state has an accumulator's entry for each group.
type state[T any] struct{ groups []T }

func (s *state[T]) grow(groups int) { s.groups = extend(s.groups, groups) }

func (s *state[T]) bytes() int { return cap(s.groups) * int(unsafe.Sizeof(*new(T))) }

type count struct{ state[int64] }

func (a *count) add(rows, groups []int32) {
	counts := a.groups
	for _, r := range rows {
		counts[groups[r]]++
	}
}

func (a *count) value(group int, _ *facts.Aggregate) float64 { return float64(a.groups[group]) }

// total is a 96-bit sum, so that absurd amounts can't wrap around into a plausible one.
type total struct {
	low     uint64
	count   int64
	high    int32
	unknown bool // some rows had no value
}

func (t *total) add(n int64) {
	low, carry := bits.Add64(t.low, uint64(n), 0)
	t.low, t.high = low, t.high+int32(carry)+int32(n>>63)
}

// sum computes sums and averages.
type sum struct {
	state[total]
	of *column
}

func (a *sum) add(rows, groups []int32) {
	in, totals := a.of.numbers(), a.groups
	for _, r := range rows {
		if t := &totals[groups[r]]; in[r] == facts.Missing {
			t.unknown = true
		} else {
			t.add(in[r])
			t.count++
		}
	}
}

func (a *sum) value(group int, of *facts.Aggregate) float64 {
	t := a.groups[group]
	n := float64(t.high+int32(t.low>>63))*(1<<64) + float64(int64(t.low))
	switch {
	case of.Function == facts.Average:
		return divide(n, float64(t.count))
	case t.count == 0 && t.unknown:
		return math.NaN()
	}
	return n
}

func divide(over, under float64) float64 {
	if under == 0 {
		return math.NaN()
	}
	return over / under
}

// extreme computes the minimum or the maximum.
type extreme struct {
	state[struct {
		best  int64
		known bool
	}]
	of    *column
	isMax bool
}

func (a *extreme) add(rows, groups []int32) {
	in := a.of.numbers()
	for _, r := range rows {
		if g := &a.groups[groups[r]]; !g.known || (in[r] > g.best) == a.isMax {
			g.best, g.known = in[r], true
		}
	}
}

func (a *extreme) value(group int, _ *facts.Aggregate) float64 {
	if g := a.groups[group]; g.known {
		return float64(g.best)
	}
	return math.NaN()
}

// perOrder counts orders, and adds up the squares of their sums. An order's rows are adjacent, so each group has to
// remember only its latest order.
type perOrder struct {
	state[struct {
		latest, count int64
		sum, squares  float64 // of the latest order, and of those before it
	}]
	orders *column
	of     *column // nil counts rows
}

func (a *perOrder) add(rows, groups []int32) {
	var in []int64
	if a.of != nil {
		in = a.of.numbers()
	}
	orders := a.orders.numbers()
	for _, r := range rows {
		g := &a.groups[groups[r]]
		if g.latest != orders[r] {
			g.latest, g.count, g.sum, g.squares = orders[r], g.count+1, 0, g.squares+g.sum*g.sum
		}
		if in == nil {
			g.sum++
		} else {
			g.sum += float64(in[r])
		}
	}
}

func (a *perOrder) value(group int, of *facts.Aggregate) float64 {
	g := a.groups[group]
	if of.Function == facts.Distinct {
		return float64(g.count)
	}
	return g.squares + g.sum*g.sum
}

// distinct counts different values, with one set for the pairs of group and value. Each pair is in exactly one share,
// so the counts of several scans add up.
type distinct struct {
	count
	hashes *column
	share  share
	seen   hashTable[struct{}]
}

func (a *distinct) add(rows, groups []int32) {
	hashes := a.hashes.numbers()
	var pairs [prefetchRows]int64
	var indexes [prefetchRows]int32
	for rows := range slices.Chunk(rows, prefetchRows) {
		for i, r := range rows {
			indexes[i], pairs[i] = int32(i), int64((uint64(hashes[r])+uint64(groups[r]))*spread)
		}
		kept := a.share.keep(indexes[:len(rows)], pairs[:])
		a.seen.prefetch(kept, pairs[:])
		for _, i := range kept {
			_, added := a.seen.put(pairs[i])
			a.groups[groups[rows[i]]] += int64(bit(added))
		}
	}
}

// forget empties the set once none of its values can come again.
func (a *distinct) forget() { a.seen = hashTable[struct{}]{} }

// quantiles keeps all values while they fit in memory, and otherwise moves them into the sketches that metrics use.
type quantiles struct {
	state[distribution]
	of                      *column
	valueBytes, sketchBytes int
}

type distribution struct {
	values []int64
	sketch []byte
}

func (a *quantiles) add(rows, groups []int32) {
	in := a.of.numbers()
	for _, r := range rows {
		g := &a.groups[groups[r]]
		before := cap(g.values)
		g.values = append(g.values, in[r])
		a.valueBytes += 8 * (cap(g.values) - before)
	}
}

func (a *quantiles) bytes() int { return a.state.bytes() + a.valueBytes + a.sketchBytes }

// compress sketches the groups that are large enough to get smaller that way.
func (a *quantiles) compress() {
	for i := range a.groups {
		if g := &a.groups[i]; len(g.values) > sketch.ExactQuantiles {
			a.flush(g)
		}
	}
}

func (a *quantiles) flush(g *distribution) {
	merged, _ := sketch.MergeQuantiles(g.sketch, sketch.AppendQuantiles(nil, g.values)) // both are well formed
	a.valueBytes -= 8 * cap(g.values)
	a.sketchBytes += cap(merged) - cap(g.sketch)
	*g = distribution{sketch: merged}
}

func (a *quantiles) value(group int, of *facts.Aggregate) float64 {
	g := &a.groups[group]
	if g.sketch != nil {
		a.flush(g)
		if at, err := sketch.QuantilesAt(g.sketch, of.Quantile); err == nil {
			return at[0]
		}
	}
	if len(g.values) == 0 {
		return math.NaN()
	}
	slices.Sort(g.values)
	return float64(g.values[int(of.Quantile*float64(len(g.values)-1))])
}
