package orders

import (
	"slices"

	"weir/topology/event"
	"weir/topology/table"
)

// A deleted order leaves the metrics: see table.Order.Counts. Shops often delete the orders of fraudsters, so rules
// keep what they know of it. And deleting an order gives no money back, so a payment provider's captures still count.

// undoDeleted decides which deletions stand. While one does, it undoes the money that only the shop has reported. If
// that changes whether the order is deleted, it retracts all of it.
func undoDeleted(row *table.Order, effects []effect, out *Output) {
	standing, wasDeleted := -1, false
	for i, e := range row.Entries {
		switch event.Type(e.Type) {
		case event.OrderDeleted:
			wasDeleted = wasDeleted || !e.Undone && e != out.fresh
			if effects[i].undone = standing >= 0 || !deletes(row, e); !effects[i].undone {
				standing = i
			}
		case event.OrderRestored:
			if effects[i].undone = standing < 0 || !isAbout(row, e); !effects[i].undone {
				effects[standing].undone, standing = true, -1
			}
		}
	}
	if wasDeleted != (standing >= 0) {
		takeBackAll(row, out)
	}
	for i := 0; standing >= 0 && i < len(effects); i++ {
		e := row.Entries[i]
		if t := event.Type(e.Type); (t == event.PaymentCaptured || t == event.PaymentRefunded) && !isFromProcessor(e) {
			effects[i].undone = true
		}
	}
}

// deletes reports whether a deletion applies to the order, unless an order.restored follows.
func deletes(row *table.Order, deletion *table.Entry) bool {
	return row.Created && isAbout(row, deletion) && !isActiveAfter(row, deletion)
}

// isAbout reports whether a deletion or restoration means this order, and not another one with its id.
func isAbout(row *table.Order, e *table.Entry) bool {
	isOfStore := func(other *table.Entry) bool {
		return other.Store == e.Store && !event.Type(other.Type).IsAboutDeletion()
	}
	return !isOfOtherPost(row, e) && (!differ(row.Store, e.Store) || slices.ContainsFunc(row.Entries, isOfStore))
}
