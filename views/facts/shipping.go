package facts

import (
	"cmp"
	"math"
	"slices"

	"weir/internal/domain/table"
	"weir/internal/event"
)

// shipping is what has become of one line. It is the order's own state unless parcels name their lines.
type shipping struct {
	carrier                   string
	dispatchedAt, deliveredAt int64
	isOwed                    bool
	owedValue                 int64
}

// shippingColumns returns the columns in which a line differs from its order, because it may leave in its own parcel.
func (l fieldTable) shippingColumns() []definition {
	carrier := l.column(Events, "carrier")
	carrier.Help, carrier.Details = "Carrier of the line's first parcel", ""
	if carrier.read != nil {
		carrier.read = func(r *row) Cell { return Cell{Text: r.line.carrier} }
	}
	return []definition{
		carrier,
		flag("dispatched", "A parcel with this line was dispatched",
			func(r *row) bool { return r.line.dispatchedAt != 0 }).
			detail("A parcel that names no lines is taken to have all that remain."),
		flag("delivered", "All of the line was delivered", func(r *row) bool { return r.line.deliveredAt != 0 }),
		flag("unshipped", "Paid, and some of the line is still to be shipped",
			func(r *row) bool { return r.line.isOwed }),
		moment("dispatched_at", "When the line's first parcel left", func(r *row) int64 { return r.line.dispatchedAt }),
		moment("delivered_at", "When the line's last parcel arrived", func(r *row) int64 { return r.line.deliveredAt }),
		integer("unshipped_value", Money, "The line's share of the order's unshipped_value",
			func(r *row) int64 { return r.line.owedValue }),
	}
}

// listShipping works out the state of each of the ledger's lines.
func (r *row) listShipping() {
	o, items := r.Order, r.Order.CurrentItems()
	r.shipping = append(r.shipping, make([]shipping, len(r.ledger.all))...)
	lines, owed := r.shipping[:min(len(items), len(r.shipping))], o.OwedUnits()
	if slices.ContainsFunc(o.Entries, namesLines) {
		r.followParcels(lines, owed)
	} else if r.carrier != "" || o.DispatchedAtMs != 0 || r.deliveredAt != 0 {
		for i, units := range o.UnitsDueAt(cmp.Or(o.DispatchedAtMs, r.deliveredAt, math.MaxInt64))[:len(lines)] {
			if units > 0 {
				lines[i] = r.shippingOfOrder()
			}
		}
	}
	if IsUnshipped(o) {
		r.shareUnshipped(lines, owed)
	}
}

func (r *row) shippingOfOrder() shipping {
	return shipping{carrier: r.carrier, dispatchedAt: r.Order.DispatchedAtMs, deliveredAt: r.deliveredAt}
}

func namesLines(e *table.Entry) bool {
	return len(e.Items) > 0 && !e.Undone && event.Type(e.Type).IsShipment()
}

// followParcels gives each line the carrier and times of the parcels that it was in.
func (r *row) followParcels(lines []shipping, owed []int64) {
	o, coverage := r.Order, map[event.Type]table.Coverage{}
	sent, arrived := make([]int64, len(lines)), make([]int64, len(lines))
	for _, e := range o.Entries {
		t := event.Type(e.Type)
		if e.Undone || !t.IsShipment() || t == event.ShipmentCancelled || t == event.ShipmentReturned {
			continue
		}
		if coverage[t] == nil {
			coverage[t] = o.Coverage(t)
		}
		for _, part := range coverage[t].Of(e) {
			l := &lines[part.Index]
			switch l.carrier = cmp.Or(l.carrier, e.Source); {
			case t == event.ShipmentDispatched:
				l.dispatchedAt = cmp.Or(l.dispatchedAt, e.AtMs)
				sent[part.Index] += part.Item.Quantity
			case t == event.ShipmentDelivered && part.Item.Quantity > 0:
				l.deliveredAt = e.AtMs
				arrived[part.Index] += part.Item.Quantity
			}
		}
	}

	for i := range lines {
		if arrived[i] < sent[i] || owed != nil && owed[i] > 0 {
			lines[i].deliveredAt = 0
		}
	}
}

// shareUnshipped marks the lines that are still owed, and shares the order's unshipped value among them. If the lines
// don't tell how many units are owed, those that no parcel is known to have are. Failing that, all are.
func (r *row) shareUnshipped(lines []shipping, owed []int64) {
	items := r.Order.CurrentItems()
	isWaiting := func(i int) bool {
		return items[i].NeedsParcel() && lines[i].dispatchedAt == 0 && lines[i].deliveredAt == 0
	}
	hasWaiting := false
	for i := range lines {
		hasWaiting = hasWaiting || isWaiting(i)
	}

	var indexes []int
	var weights []int64
	for i := range lines {
		worth := listed(items[i])
		if owed != nil {
			lines[i].isOwed, worth = owed[i] > 0, worth.share(owed[i], worth.units)
		} else {
			lines[i].isOwed = isWaiting(i) || !hasWaiting && items[i].NeedsParcel()
		}
		if lines[i].isOwed {
			indexes, weights = append(indexes, i), append(weights, worth.net)
		}
	}
	if value := r.unshippedValue(); value != Missing {
		for k, part := range event.Split(value, weights) {
			lines[indexes[k]].owedValue = part
		}
	}
}

// unshippedValue returns the share of the order's total that has yet to leave. That is all of it unless the lines tell.
func (r *row) unshippedValue() int64 {
	o, g := r.Order, &r.ledger
	if !IsUnshipped(o) {
		return known(0, r.isPlaced && o.HasTotal(false))
	}
	owed := o.OwedUnits()
	if owed == nil || slices.ContainsFunc(g.all, (*table.Item).GetNoPrice) {
		return o.TotalMinor
	}
	var part, whole, held int64
	for i, l := range g.lines {
		var waiting int64
		if i < len(owed) { // nothing is owed of a deleted line
			waiting = l.sold.share(min(owed[i], l.sold.units), l.sold.units).net
		}
		if l.held >= 0 {
			held += waiting
		} else if l.sold.net > 0 && l.sold.units > 0 {
			part, whole = part+waiting, whole+l.sold.net-l.exchanged
		}
	}
	return held + event.Share(g.charged.total-g.overpaid, part, whole)
}
