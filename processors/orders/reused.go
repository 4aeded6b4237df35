package orders

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"weir/topology/event"
	"weir/topology/table"
)

// Some shops restart their order numbers, so one id can refer to several orders over time. The row holds the newest of
// them, and keeps the others in row.Earlier. A second order.created starts a new order if it has a different customer
// or store, or is at least reusedAfter away from the first. Otherwise it is a correction.
const (
	reusedAfter = 14 * 24 * time.Hour
	// reusedSoonest is the shortest time in which an id can be reused by a cash register that restarts its numbers
	// daily.
	reusedSoonest = 12 * time.Hour
	// maxEarlier limits the earlier orders kept per id. It covers a month for a register that restarts daily.
	maxEarlier = 31
	// aheadOfOrder is how far an event may precede an order and still belong to it, rather than to the previous order.
	aheadOfOrder = time.Hour
)

// isAnother reports whether an order.created starts a new order, rather than correcting the one in row.
func isAnother(row *table.Order, ev *event.Event) bool {
	if isOtherStoresOrder(row, ev) {
		return true
	}
	if table.IsStandIn(row.CustomerId) && ev.CustomerID != "" { // erased, so only the time and total can be compared
		isSame := ev.AmountMinor == row.TotalMinor && ev.Currency == row.Currency
		return distance(row, ev) >= reusedAfter || distance(row, ev) >= reusedSoonest && !isSame
	}
	if row.CustomerId != "" && ev.CustomerID != "" && row.CustomerId != ev.CustomerID {
		return true
	}
	return distance(row, ev) >= reusedAfter
}

func distance(row *table.Order, ev *event.Event) time.Duration {
	apart := int64(ev.At) - row.CreatedAtMs
	return time.Duration(max(apart, -apart)) * time.Millisecond
}

// stepReused is the variant of Step for an id shared by several orders.
func stepReused(s *Settings, row *table.Order, in *Input, id uint64, out *Output) {
	ev := in.Event
	forget(s, row, in.Watermark, out)
	var of *table.Order
	if ev.Type == event.OrderCreated {
		of = corrected(placedOrders(row), ev)
	} else {
		own := ofStore(placedOrders(row), ev.Store)
		of = own[homeOf(own, int64(ev.At))] // provisional; reassign() may move it
	}
	if !admitReused(s, row, in, out, of == nil) {
		return
	}
	if of == nil {
		of = begin(row, ev)
		out.Reused = true
	}
	keepErased(of, ev)
	orders := ordersOf(row)
	in.reused = len(orders) > 1
	before := make(map[*table.Order][]*table.Finding, len(orders))
	for _, o := range orders {
		before[o] = told(o, ev.OrderID, in)
	}
	if attributesMove(orders, in) {
		for _, o := range orders {
			takeBackAll(o, out)
		}
	}
	entry := addEntry(of, in, id, out)
	learn(of, ev, out.Reused, out)
	out.Outcome = Applied
	finishReused(row, entry, in, before, out)
}

// finishReused is the variant of finishStep that first moves events to their orders. The entry is nil for a copy.
func finishReused(row *table.Order, fresh *table.Entry, in *Input, before map[*table.Order][]*table.Finding,
	out *Output,
) {
	ev := in.Event
	reassign(row, fresh, ev.Type == event.OrderUpdated, out)
	in.reused = len(row.Earlier) > 0
	movesPayments := ev.Type == event.OrderCreated || ev.Type.IsPayment() || row.Store != ""
	for _, o := range ordersOf(row) {
		derive(o, movesPayments, out)
		for _, e := range o.Entries {
			row.LastAtMs = max(row.LastAtMs, e.AtMs)
			if !e.Counted {
				contribute(o, e, ev.OrderID, in, out)
			}
		}
		countStages(o, out)
		rejudge(o, ev.OrderID, in, before[o], out)
	}
	row.NextDueMs = nextDue(row)
}

// admitReused reports whether to accept an event for a reused id. It rejects events that might be redeliveries for an
// order that is no longer stored, and drops the oldest orders if the row is too large.
func admitReused(s *Settings, row *table.Order, in *Input, out *Output, another bool) bool {
	ev, oldest := in.Event, placedOrders(row)[0]
	if another && ev.ImportedAt != 0 {
		if out.Detail = whyNotImported(s, in); out.Detail != "" {
			out.Outcome = Expired
			return false
		}
	}
	switch {
	case another && ev.ImportedAt == 0 && ev.At <= expiredTo(s, in):
		out.Outcome = Expired
		out.Detail = fmt.Sprintf("newer orders have this id, and orders up to %s have expired (orders.retention, now %v)",
			expiredTo(s, in).Time().Format(time.RFC3339), s.Retention)
		return false
	case len(row.Earlier) >= maxEarlier && int64(ev.At) < oldest.CreatedAtMs-aheadOfOrder.Milliseconds():
		out.Outcome = Refused
		out.Detail = fmt.Sprintf("this event's order is no longer stored; %d later orders have the same id",
			len(row.Earlier)+1)
		return false
	}
	for len(row.Earlier) > 0 && (len(row.Earlier) > maxEarlier || row.SizeVT() > maxRowBytes/2) {
		out.deleted = append(out.deleted, row.Earlier[0])
		row.Earlier = slices.Delete(row.Earlier, 0, 1)
	}
	return another || admit(s, row, in, out)
}

// ordersOf returns all orders that share the row's id, oldest first. The last one is the row itself.
func ordersOf(row *table.Order) []*table.Order {
	return append(slices.Clone(row.Earlier), row)
}

// corrected returns the order that an order.created corrects, or nil if the event starts a new order.
func corrected(orders []*table.Order, ev *event.Event) (found *table.Order) {
	for _, o := range orders {
		if !isAnother(o, ev) && (found == nil || distance(o, ev) < distance(found, ev)) {
			found = o
		}
	}
	return found
}

// begin adds an empty order for ev and returns it. The row itself always holds the newest order.
func begin(row *table.Order, ev *event.Event) *table.Order {
	if int64(ev.At) < row.CreatedAtMs {
		o := new(table.Order)
		at, _ := slices.BinarySearchFunc(row.Earlier, int64(ev.At), func(o *table.Order, at int64) int { return cmp.Compare(o.CreatedAtMs, at) })
		row.Earlier = slices.Insert(row.Earlier, at, o)
		return o
	}
	earlier, importedAt := row.Earlier, row.ImportedAtMs
	row.Earlier, row.ImportedAtMs = nil, 0
	earlier = append(earlier, row.CloneVT())
	row.ResetVT()
	row.Earlier, row.ImportedAtMs = earlier, importedAt
	return row
}

// forget drops the earlier orders whose retention has expired.
func forget(s *Settings, row *table.Order, watermark event.UnixMilli, out *Output) {
	row.Earlier = slices.DeleteFunc(row.Earlier, func(o *table.Order) bool {
		last := max(o.CreatedAtMs, row.ImportedAtMs)
		for _, e := range o.Entries {
			last = max(last, e.AtMs)
		}
		isOver := watermark > 0 && expiry(s, last) <= watermark
		if isOver {
			out.deleted = append(out.deleted, o)
		}
		return isOver
	})
}

// reassign moves each event to the order it belongs to, which may have been unknown when the event arrived. Moved
// events are retracted so that they can be recounted. That is exact for counts and sums, while distinct counts and
// quantiles keep the old value.
//
// Creations and updates stay with their order. The exceptions are a newly arrived update, because an order.updated
// doesn't say which order it is for, and one of another store.
func reassign(row *table.Order, fresh *table.Entry, update bool, out *Output) {
	orders, placed := ordersOf(row), placedOrders(row)
	var all []*table.Entry
	for _, o := range orders {
		all = append(all, o.Entries...)
	}
	homes := map[*table.Entry]*table.Order{}
	moved := map[*table.Order][]*table.Entry{}
	for _, o := range orders {
		for _, e := range o.Entries {
			if t := event.Type(e.Type); t == event.OrderCreated ||
				t == event.OrderUpdated && !(update && e == fresh) && !differ(o.Store, e.Store) {
				continue
			}
			own := ofStore(placed, storeOf(all, e))
			home := own[homeOf(own, startOf(all, e))]
			if isStray(home, all, e) {
				home = straysOf(row)
			}
			if home == o {
				continue
			}
			if retract(o, e, out) {
				out.takenBack[len(out.takenBack)-1].moved = true
			}
			homes[e], moved[home] = home, append(moved[home], e)
		}
	}
	for _, o := range orders {
		for _, e := range o.Entries {
			if home := homes[e]; home != nil {
				retractFollowers(o, e, out)
				retractFollowers(home, e, out)
				if event.Type(e.Type).IsAboutDeletion() {
					takeBackAll(o, out)
					takeBackAll(home, out)
				}
			}
		}
	}
	for _, o := range orders {
		o.Entries = slices.DeleteFunc(o.Entries, func(e *table.Entry) bool { return homes[e] != nil })
	}
	for o, entries := range moved {
		if IsErased(o) {
			for _, e := range entries {
				e.CustomerId, e.EmailHash = "", ""
				stripEntry(e)
			}
		}
		o.Entries = append(o.Entries, entries...)
		sortEntries(o.Entries)
	}
	row.Earlier = slices.DeleteFunc(row.Earlier, func(o *table.Order) bool { return len(o.Entries) == 0 })
}

// homeOf returns the index of the newest order placed before, or shortly after, the given time.
func homeOf(orders []*table.Order, at int64) int {
	for i := len(orders) - 1; i > 0; i-- {
		ahead := min(aheadOfOrder.Milliseconds(), (orders[i].CreatedAtMs-orders[i-1].CreatedAtMs)/2)
		if at >= orders[i].CreatedAtMs-ahead {
			return i
		}
	}
	return 0
}

// startOf returns the time at which an event's payment or shipment started. This keeps a refund with the order that was
// paid for, however late it arrives. Payment ids may be reused too, so it follows the closest earlier event with the
// same id.
func startOf(all []*table.Entry, e *table.Entry) int64 {
	for e.Reference != "" {
		var before *table.Entry
		for _, other := range all {
			if other.Reference == e.Reference && event.Type(other.Type).Stream() == event.Type(e.Type).Stream() && other.Type < e.Type &&
				other.AtMs <= e.AtMs && (before == nil || other.AtMs > before.AtMs) {
				before = other
			}
		}
		if before == nil {
			break
		}
		e = before
	}
	return e.AtMs
}

// nextDue returns the earliest time at which any of the row's orders must be checked against the rules again, or 0.
func nextDue(row *table.Order) int64 {
	due := row.NextDueMs
	for _, o := range row.Earlier {
		if o.NextDueMs > 0 && (due == 0 || o.NextDueMs < due) {
			due = o.NextDueMs
		}
	}
	return due
}
