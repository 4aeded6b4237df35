package scan

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"strings"

	"weir/internal/domain/expr"
	"weir/internal/domain/metric"
	"weir/internal/event"
	"weir/views/facts"
)

// best keeps the first items of a sort order, in memory for twice their number.
type best[T any] struct {
	limit   int // 0 keeps all
	compare func(a, b T) int
	items   []T
	full    bool // the first limit items are sorted, so anything after the last of them can be ignored
}

func (b *best[T]) wants(item T) bool { return !b.full || b.compare(item, b.items[b.limit-1]) < 0 }

func (b *best[T]) add(item T) {
	if b.items = append(b.items, item); len(b.items) == 2*b.limit {
		b.sorted()
	}
}

func (b *best[T]) sorted() []T {
	slices.SortFunc(b.items, b.compare)
	if b.full = b.limit > 0 && len(b.items) >= b.limit; b.full {
		b.items = b.items[:b.limit]
	}
	return b.items
}

// groupBytes is the memory that a finished group takes, apart from its keys and values.
const groupBytes = 64

// ranked is a finished group.
type ranked struct {
	key    []byte
	values []float64
}

// ranking collects the groups of all passes. Labels break ties, so the order never depends on how rows are stored.
type ranking struct {
	p            *plan
	best         best[ranked]
	order        []sortKey
	having       *having
	total, bytes int
	peak         int // the most groups that were kept at once
}

type sortKey struct {
	column int // counts the plan's keys, and then its values
	sign   int
}

func newRanking(p *plan, q facts.Query) (*ranking, error) {
	r := &ranking{p: p}
	r.best = best[ranked]{limit: q.Limit, compare: r.compare}
	var names []string
	if p.window != nil {
		names = append(names, "start")
	}
	for _, by := range p.result.By {
		name, _ := expr.CutName(by)
		names = append(names, name)
	}
	for _, v := range q.Values {
		names = append(names, v.Name)
	}
	for _, text := range q.Sort {
		name, descending := strings.CutPrefix(text, "-")
		i := slices.Index(names, name)
		if i < 0 {
			return nil, unknown("sort", "column", name, names)
		}
		if !slices.ContainsFunc(r.order, func(k sortKey) bool { return k.column == i }) {
			r.order = append(r.order, sortKey{i, 1 - 2*bit(descending)})
		}
	}
	for i := range p.keys {
		r.order = append(r.order, sortKey{i, 1})
	}

	var err error
	r.having, err = newHaving(p, q)
	return r, err
}

// reset forgets the groups that were added.
func (r *ranking) reset() {
	r.best.items, r.best.full, r.total, r.bytes, r.peak = nil, false, 0, 0, 0
}

// compare puts unknown labels and values last, in either direction.
func (r *ranking) compare(a, b ranked) (order int) {
	for _, k := range r.order {
		if i := k.column - len(r.p.keys); i >= 0 {
			x, y := a.values[i], b.values[i]
			order = cmp.Or(bit(math.IsNaN(x))-bit(math.IsNaN(y)), k.sign*cmp.Compare(x, y))
		} else {
			x, y := partOf(a.key, k.column), partOf(b.key, k.column)
			order = cmp.Or(bit(len(x) == 0)-bit(len(y) == 0), k.sign*bytes.Compare(x, y))
		}
		if order != 0 {
			break
		}
	}
	return order
}

// add copies a group if it may be part of the result.
func (r *ranking) add(g ranked) error {
	if !r.having.keeps(g) {
		return nil
	}
	if r.total++; !r.best.wants(g) {
		return nil
	}
	r.best.add(ranked{slices.Clone(g.key), slices.Clone(g.values)})
	if len(r.best.items) > r.peak {
		r.peak++
		r.bytes += groupBytes + len(g.key) + 8*len(g.values) + 8*len(r.p.keys)
	}
	if r.bytes > r.p.limit/5 {
		return invalid("limit", "the result has too many rows to fit in memory; "+
			"sort it and set a limit below %d, or use a longer window or fewer fields", r.peak/2)
	}
	return nil
}

func (r *ranking) groups() []facts.Group {
	groups := make([]facts.Group, len(r.best.sorted()))
	for n, item := range r.best.items {
		g := facts.Group{Values: item.values, Labels: make([]string, 0, len(r.p.result.By))}
		for i, c := range r.p.keys {
			switch part := partOf(item.key, i); {
			case i == 0 && r.p.window != nil:
				g.Start = numberOf(part)
				g.End = int64(r.p.window(event.UnixMilli(g.Start)).To)
			case len(part) == 0:
				g.Labels = append(g.Labels, metric.None)
			case c.text != nil:
				g.Labels = append(g.Labels, string(part))
			default:
				g.Labels = append(g.Labels, c.format(numberOf(part), r.p.zone))
			}
		}
		groups[n] = g
	}
	return groups
}
