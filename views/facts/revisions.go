package facts

import (
	"cmp"
	"math"
	"slices"

	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// revision is a state of an order's lines.
type revision struct {
	at    int64
	items []*table.Item // one for each of the ledger's lines; nil if the order didn't have it then
}

// listRevisions lists the states of the order's lines, oldest first, and every line that one of them has. The current
// lines come first, in their own order.
func (g *ledger) listRevisions() {
	o := g.order
	g.all = slices.Clip(o.CurrentItems())
	if len(o.Current)+len(o.Revisions) == 0 {
		g.revisions = append(g.revisions, revision{o.CreatedAtMs, g.all})
		return
	}
	g.listStates()

	// An export may name its products in its own way, and its lines would then all seem to have been exchanged.
	known := len(g.all)
	if placed := g.align(o.Items); o.Creation().GetImported() && len(g.all) > known {
		g.all = slices.Clip(g.all[:known])
	} else if len(o.Items) > 0 && !slices.ContainsFunc(g.revisions, revision{items: placed}.repeats) {
		g.revisions = slices.Insert(g.revisions, 0, revision{min(o.CreatedAtMs, g.revisions[0].at), placed})
	}
	g.backdateDuties()
}

// listStates lists the states that snapshots have shown. The order stores each of them once, with the times at which
// it was seen. If another state lies between two of those, an edit was taken back, and the state is repeated.
func (g *ledger) listStates() {
	type sighting struct {
		revision
		state  int
		isLast bool // the state may have returned earlier, in a snapshot whose time isn't stored
	}
	var all []sighting
	add := func(first int64, updates []int64, last int64, items []*table.Item) {
		state := len(all)
		all = append(all, sighting{revision{first, items}, state, false})
		for _, at := range updates {
			all = append(all, sighting{revision{min(at, last), items}, state, false})
		}
		all = append(all, sighting{revision{last, items}, state, true})
	}
	o, current := g.order, g.all
	for _, r := range o.Revisions {
		add(r.SinceMs, r.UpdatesMs, max(r.SinceMs, r.SeenAtMs), g.align(r.Items))
	}
	add(o.CurrentSince(), o.CurrentUpdatesMs, math.MaxInt64, current)
	slices.SortStableFunc(all, func(a, b sighting) int { return cmp.Compare(a.at, b.at) })

	for i, s := range all {
		switch {
		case i > 0 && all[i-1].state == s.state:
		case s.isLast:
			g.revisions = append(g.revisions, revision{min(s.at, g.updateAfter(all[i-1].at)), s.items})
		default:
			g.revisions = append(g.revisions, s.revision)
		}
	}
}

// align returns a list of lines in the ledger's order, and adds those that the ledger doesn't have yet.
func (g *ledger) align(items []*table.Item) []*table.Item {
	aligned := make([]*table.Item, len(g.all))
	for i, line := range pair(items, g.all) {
		if line < 0 {
			g.all, aligned = append(g.all, items[i]), append(aligned, items[i])
		} else {
			aligned[line] = items[i]
		}
	}
	return aligned
}

// pair returns the index of each item among other lines of the same order, or -1.
func pair(items, others []*table.Item) []int {
	return (&table.Order{Current: items, Items: others}).Origins()[:len(items)]
}

func (r revision) item(line int) *table.Item {
	if line >= len(r.items) {
		return nil
	}
	return r.items[line]
}

// refunded returns the money that the lines say has gone back for them.
func (r revision) refunded() (sum int64) {
	for _, item := range r.items {
		sum += item.GetRefundedMinor()
	}
	return sum
}

// repeats reports whether the lines that an order was placed with say nothing that a revision doesn't. Lines without
// ids come from sources that also lack the other details.
func (r revision) repeats(other revision) bool {
	for i, placed := range r.items {
		switch item := other.item(i); {
		case placed == nil && item.GetKind() == event.LineDuty:
		case placed.GetQuantity() != item.GetQuantity() || placed.GetPriceMinor() != item.GetPriceMinor():
			return false
		case placed.GetId() != "" &&
			(placed.DiscountMinor != item.GetDiscountMinor() || placed.RemovedQuantity != item.GetRemovedQuantity()):
			return false
		}
	}
	return true
}

// backdateDuties gives a duty to the earlier revisions if it appeared without raising the total. Older versions of weir
// stored no lines for duties.
func (g *ledger) backdateDuties() {
	for k := len(g.revisions) - 1; k > 0; k-- {
		earlier := &g.revisions[k-1]
		for i, item := range g.revisions[k].items {
			if item.GetKind() == event.LineDuty && earlier.item(i) == nil && g.totalOf(k) <= g.totalOf(k-1) {
				earlier.items = slices.Concat(earlier.items, make([]*table.Item, len(g.all)-len(earlier.items)))
				earlier.items[i] = item.CloneVT()
				earlier.items[i].RemovedQuantity, earlier.items[i].RefundedMinor = 0, 0
			}
		}
	}
}

// updateAfter returns the time of the first update of the total after the given time, or else that time.
func (g *ledger) updateAfter(at int64) int64 {
	for _, e := range g.order.Entries {
		if statesTotal(g.order, e) && e.AtMs > at {
			return e.AtMs
		}
	}
	return at
}

// statementOf returns the last event that gave the order's total by the time of a revision, or nil.
func (g *ledger) statementOf(revision int) (last *table.Entry) {
	for _, e := range g.order.Entries {
		if statesTotal(g.order, e) && (last.GetAmountMinor() == 0 || e.AtMs <= g.revisions[revision].at) {
			last = e
		}
	}
	return last
}

func (g *ledger) totalOf(revision int) int64 { return g.statementOf(revision).GetAmountMinor() }

// revisionFor returns the revision that a total was booked for at some time. A snapshot can lag behind the payment, so
// that may be a later one.
func (g *ledger) revisionFor(total, at int64) int {
	k := g.revision
	for k+1 < len(g.revisions) && g.revisions[k+1].at <= at {
		k++
	}
	for later := k; later < len(g.revisions); later++ {
		if g.totalOf(later) == total {
			return later
		}
	}
	return k
}

// worthOf returns what a line costs in a revision, with its removed units.
func (g *ledger) worthOf(revision, line int) worth {
	w := listed(g.revisions[revision].item(line))
	if latest := listed(g.all[line]); w.tax == 0 && latest.net > 0 { // older versions stored no added tax
		w.tax = event.Share(g.all[line].AddedTaxMinor, w.net, latest.net)
	}
	return w
}

// listed returns an item's stated worth. The item may be nil.
func listed(item *table.Item) worth {
	if item == nil {
		return worth{}
	}
	amount, _ := field.ItemAmount(item)
	if amount <= 0 {
		return worth{units: item.Quantity, net: amount}
	}
	charged := max(0, amount-item.DiscountMinor)
	net := max(0, charged-item.IncludedTaxMinor)
	return worth{item.Quantity, net, cmp.Or(item.IncludedTaxMinor, item.AddedTaxMinor),
		event.Share(item.DiscountMinor, net, charged)}
}
