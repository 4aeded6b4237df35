package orders

import (
	"cmp"
	"slices"
	"time"

	"weir/topology/event"
	"weir/topology/table"
)

// An export and the live feed report the same facts under different ids, and the export knows less. So an event that is
// imported, has an assumed time or is a summary is provisional: it counts until the order has a better report of it.

// sameMoment is how far apart two sources may date one fact. An export may have only its day, in another time zone.
const sameMoment = 36 * time.Hour

// rank orders the reports of a fact. The lowest is the best, and 0 is that of an ordinary event.
func rank(e *table.Entry) (n int) {
	if e.TimeAssumed {
		n += 4
	}
	if e.Imported {
		n += 2
	}
	if e.Summary {
		n++
	}
	return n
}

// twinOf returns the order that an order.created reports again, if one of the two reports is provisional. Customers
// and totals aren't compared, because an export rarely has the same ones as a webhook.
func twinOf(row *table.Order, ev *event.Event) (twin *table.Order) {
	if ev.Type != event.OrderCreated || !row.Created {
		return nil
	}
	for _, o := range ordersOf(row) {
		created := o.Creation()
		if created == nil || isOtherStoresOrder(o, ev) ||
			!created.IsProvisional() && ev.ImportedAt == 0 && !ev.TimeAssumed {
			continue
		}
		fits := created.EventId == ev.ID || created.TimeAssumed || ev.TimeAssumed || distance(o, ev) < reusedAfter
		if fits && (twin == nil || distance(o, ev) < distance(twin, ev)) {
			twin = o
		}
	}
	return twin
}

// undoReplaced undoes the provisional events that have a better report. Each report replaces at most one event of each
// rank, so two equal refunds in an export need two in the live feed. Matches by id go first. Summaries of money are
// left to allocateSummaries.
func undoReplaced(entries []*table.Entry, effects []effect) {
	var provisional []int
	for i, e := range entries {
		t := event.Type(e.Type)
		if e.IsProvisional() && !isMoneySummary(e) && t != event.OrderCreated && t != event.OrderUpdated {
			provisional = append(provisional, i)
		}
	}
	slices.SortStableFunc(provisional, func(a, b int) int { return cmp.Compare(rank(entries[a]), rank(entries[b])) })
	for len(provisional) > 0 {
		r, n := rank(entries[provisional[0]]), 1
		for n < len(provisional) && rank(entries[provisional[n]]) == r {
			n++
		}
		taken := make([]bool, len(entries))
		for _, needsID := range []bool{true, false} {
			for _, i := range provisional[:n] {
				e := entries[i]
				for k := 0; k < len(entries) && !effects[i].superseded; k++ {
					other := entries[k]
					if other.Type != e.Type || effects[k].superseded || isMoneySummary(other) ||
						cmp.Or(cmp.Compare(rank(other), r), cmp.Compare(k, i)) >= 0 {
						continue
					}
					if isOfWholeOrder(e) || !taken[k] && (!needsID || sharesID(e, other)) && isSameFact(e, other) {
						effects[i].undone, effects[i].superseded, taken[k] = true, true, true
					}
				}
			}
		}
		provisional = provisional[n:]
	}
}

// isOfWholeOrder reports whether e says what state the order is in, so that any event of its type says the same.
func isOfWholeOrder(e *table.Entry) bool {
	return e.Summary || event.Type(e.Type) == event.OrderCancelled
}

func sharesID(a, b *table.Entry) bool {
	return a.PartId != "" && a.PartId == b.PartId || a.Reference != "" && a.Reference == b.Reference
}

// isSameFact reports whether a provisional event and another one of its type, which isn't worse, are about the same
// capture, refund, parcel and so on. An export's ids may be of another system than the live feed's, so different ids
// only distinguish events if both are imported or both are live.
func isSameFact(e, other *table.Entry) bool {
	t := event.Type(e.Type)
	switch {
	case e.PartId != "" && e.PartId == other.PartId:
		return true
	case isOtherFact(e, other):
		return false
	case e.Imported && other.Imported && !other.Summary && e.SnapshotAtMs == other.SnapshotAtMs: // one import
		return false
	case e.Imported == other.Imported && (differ(e.PartId, other.PartId) || differ(e.Reference, other.Reference)):
		return false
	case t.IsPayment() && !e.NoAmount && !other.NoAmount &&
		(e.AmountMinor != other.AmountMinor || e.Currency != other.Currency):
		return false
	}
	isRepeatable := t == event.PaymentRefunded || t == event.PaymentFailed || t == event.PaymentAttempted ||
		t == event.ShipmentInTransit || t == event.ShipmentFailed
	hasSameID := !isRepeatable && sharesID(e, other)
	if rank(e) == rank(other) {
		return hasSameID && e.SnapshotAtMs != other.SnapshotAtMs // two exports
	}
	isNear := max(e.AtMs-other.AtMs, other.AtMs-e.AtMs) <= sameMoment.Milliseconds()
	return hasSameID || (isNear || e.TimeAssumed || other.Summary) && other.AtMs <= horizon(e)
}
