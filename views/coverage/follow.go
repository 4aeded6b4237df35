package coverage

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"
	"unique"

	"weir/topology/event"
	"weir/topology/rule"
	"weir/topology/table"
	"weir/views/internal/derived"
)

// Follow makes the monitor follow the table's changes, instead of reading all of it for each result. Call it before
// Run.
func (m *Monitor) Follow(t *derived.Tables) {
	m.follower = &follower{Tables: t, view: derived.Follow(t.Orders, "coverage", derived.OnRequest, func() *view {
		return newView(m.connected())
	})}
}

// follower finds the same as a survey, from a view.
type follower struct {
	*derived.Tables
	view   *derived.Handle[table.Order, *view]
	set    *rule.Set
	shapes *rule.Shapes // of that set
}

func (f *follower) findings(ctx context.Context, connected func() []string, set *rule.Set,
	warmAt map[string]event.UnixMilli, now, caughtUp time.Time) (*Findings, error) {
	var orders, orderless []*candidate
	var providers map[string]*activity
	for isKnown := false; !isKnown; {
		err := f.view.Read(ctx, func(v *view) {
			if isKnown = v.orders.isKnown() && v.orderless.isKnown() && slices.Equal(v.providers, connected()); !isKnown {
				f.view.Rebuild()
				return
			}
			orders, orderless, providers = v.orders.sample(), v.orderless.sample(), v.activity()
		})
		if err != nil {
			return nil, err
		}
	}
	sample := OrderSample{Orders: len(orders), Orderless: len(orderless)}
	if n := len(orders); n > 0 {
		sample.From = knownTime(orders[n-1].lastMs)
	}
	out := newFindings(sample, providers, now, caughtUp)
	if set == nil {
		return out, nil
	}
	if f.set != set {
		f.set, f.shapes = set, set.Shapes()
	}
	byID := make(map[string]*candidate, len(orders)+len(orderless))
	for _, c := range slices.Concat(orderless, orders) {
		byID[c.key.ID] = c
	}
	counts, senders, pacer := map[string]int{}, slices.Collect(maps.Keys(providers)), f.Budget.Pacer()
	for _, c := range byID {
		pacer.Step(ctx)
		if err := cmp.Or(ctx.Err(), f.describe(c)); err != nil {
			return nil, err
		}
		counts[c.shape.Value()]++
		senders = append(senders, c.senders...)
	}
	slices.Sort(senders)
	out.addRules(set, f.shapes.Coverage(counts), slices.Compact(senders), warmAt)
	return out, nil
}

// describe reads a candidate's row, unless it has done so for the current rules.
func (f *follower) describe(c *candidate) error {
	if c.describedBy == f.shapes {
		return nil
	}
	row, err := f.Orders.Row(c.key)
	if err != nil {
		return err
	}
	row = cmp.Or(row, new(table.Order)) // it was deleted a moment ago
	c.shape, c.senders = unique.Make(f.shapes.Of(c.key.ID, row)), sendersOf(row)
	c.describedBy = f.shapes
	return nil
}

// view has the keys of the newest rows, and when the providers' events happened.
type view struct {
	orders, orderless candidates

	providers []string
	tallies   []tally        // by provider
	sent      derived.Packed // what each row adds to the tallies: see encode
}

// tally is a provider's activity in a form from which rows can be removed.
type tally struct {
	rows       map[int64]int // by slot
	lastMs     int64
	lastIsGone bool // the row that had lastMs has changed, so lastMs is only an upper limit
}

func newView(providers []string) *view {
	v := &view{providers: providers, orders: candidates{limit: sampleOrders, rows: map[derived.Key]*candidate{}},
		orderless: candidates{limit: sampleOrderless, rows: map[derived.Key]*candidate{}}}
	for range providers {
		v.tallies = append(v.tallies, tally{rows: map[int64]int{}})
	}
	return v
}

func (v *view) Put(key derived.Key, row *table.Order) error {
	delete(v.orders.rows, key)
	delete(v.orderless.rows, key)
	if row.GetCreated() {
		v.orders.add(key, row.LastAtMs)
	} else if row != nil {
		v.orderless.add(key, row.LastAtMs)
	}
	sent := v.encode(row)
	v.count(v.sent.Swap(key.Ref(), sent), -1)
	v.count(sent, 1)
	return nil
}

// encode returns, for each provider with events in a row: its index, its last arrival, the number of its slots, and
// the steps from slot to slot, starting at the arrival.
func (v *view) encode(row *table.Order) (data derived.Numbers) {
	for i, name := range v.providers {
		a := activity{slots: map[int64]bool{}}
		for _, e := range row.GetEntries() {
			if senderOf(e) == name {
				a.add(e)
			}
		}
		if len(a.slots) == 0 {
			continue
		}
		for _, number := range []int64{int64(i), a.lastMs, int64(len(a.slots))} {
			data = data.Append(number)
		}
		previous := a.lastMs / slot.Milliseconds()
		for _, at := range slices.Backward(slices.Sorted(maps.Keys(a.slots))) {
			data, previous = data.Append(at-previous), at
		}
	}
	return data
}

// count adds an encoded row to the tallies, or subtracts it. With a sign of 0, it only notes the arrivals.
func (v *view) count(data derived.Numbers, sign int) {
	for len(data) > 0 {
		t := &v.tallies[data.Next()]
		lastMs := data.Next()
		if lastMs >= t.lastMs {
			t.lastMs, t.lastIsGone = lastMs, sign < 0
		}
		at := lastMs / slot.Milliseconds()
		for range data.Next() {
			if at += data.Next(); sign != 0 {
				if t.rows[at] += sign; t.rows[at] == 0 {
					delete(t.rows, at)
				}
			}
		}
	}
}

func (v *view) activity() map[string]*activity {
	all := map[string]*activity{}
	for i, name := range v.providers {
		t := &v.tallies[i]
		if t.lastIsGone {
			t.lastMs, t.lastIsGone = 0, false
			v.sent.Each(func(_ derived.Ref, data []byte) { v.count(data, 0) })
		}
		a := &activity{slots: make(map[int64]bool, len(t.rows)), lastMs: t.lastMs}
		for at := range t.rows {
			a.slots[at] = true
		}
		all[name] = a
	}
	return all
}

// candidate is a row that is or may get into the sample. If the row changes, it gets a new candidate.
type candidate struct {
	key    derived.Key
	lastMs int64

	// Only the follower uses these.
	describedBy *rule.Shapes
	shape       unique.Handle[string]
	senders     []string
}

func newestFirst(a, b *candidate) int {
	if a.lastMs != b.lastMs {
		return cmp.Compare(b.lastMs, a.lastMs)
	}
	return cmp.Or(cmp.Compare(a.key.ID, b.key.ID), a.key.Compare(b.key))
}

// candidates has the rows with the latest events. It keeps spare ones, to replace rows that are deleted.
type candidates struct {
	limit int // of the sample
	rows  map[derived.Key]*candidate
	floor *candidate // rows has exactly the rows that are newer; nil if it has all
}

func (n *candidates) add(key derived.Key, lastMs int64) {
	if c := (&candidate{key: key, lastMs: lastMs}); n.floor == nil || newestFirst(c, n.floor) < 0 {
		n.rows[key] = c
	}
	if len(n.rows) >= 3*n.limit {
		dropped := n.sorted()[2*n.limit:]
		for _, c := range dropped {
			delete(n.rows, c.key)
		}
		n.floor = dropped[0]
	}
}

func (n *candidates) sorted() []*candidate {
	return slices.SortedFunc(maps.Values(n.rows), newestFirst)
}

// isKnown reports false if so many rows were deleted that only a scan can find the sample.
func (n *candidates) isKnown() bool { return n.floor == nil || len(n.rows) >= n.limit }

func (n *candidates) sample() []*candidate { return n.sorted()[:min(len(n.rows), n.limit)] }
