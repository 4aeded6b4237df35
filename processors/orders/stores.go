package orders

import (
	"slices"

	"weir/topology/event"
	"weir/topology/table"
)

// Each of a shop's stores may count its orders from 1, so even the ids of their events can be equal. The orders then
// share a row like any that reuse an id (see reused.go), and an event's store says which of them it belongs to. A store
// that has moved to another domain reports the same events at the same times, which is how it is recognized.

// differ reports whether two values are both known, and not the same.
func differ(a, b string) bool { return a != b && a != "" && b != "" }

// isOtherStoresOrder reports whether an order.created is that of another store than the order's.
func isOtherStoresOrder(o *table.Order, ev *event.Event) bool {
	return differ(o.Store, ev.Store) && int64(ev.At) != o.CreatedAtMs
}

// isOtherStoresEvent reports whether an event only has the id of a stored one because another store sent it. The copies
// of a refund can have different times, but its own id is in the event's.
func isOtherStoresEvent(o *table.Order, e *table.Entry, ev *event.Event) bool {
	store := e.Store
	if store == "" && !event.Type(e.Type).IsPayment() { // it was stored before its store was known
		store = o.Store
	}
	return differ(store, ev.Store) && int64(ev.At) != e.AtMs && (ev.Type != event.PaymentRefunded || ev.RefundID == "")
}

// ofStore returns the orders that a store may have taken. That is all of them if it has none.
func ofStore(orders []*table.Order, store string) []*table.Order {
	isOther := func(o *table.Order) bool { return differ(o.Store, store) }
	if !slices.ContainsFunc(orders, isOther) {
		return orders
	}
	if own := slices.DeleteFunc(slices.Clone(orders), isOther); len(own) > 0 {
		return own
	}
	return orders
}

// storeOf returns an event's store, or else that of another event of its payment or parcel.
func storeOf(all []*table.Entry, e *table.Entry) string {
	for i := 0; e.Store == "" && e.Reference != "" && i < len(all); i++ {
		if all[i].Store != "" && all[i].Reference == e.Reference {
			return all[i].Store
		}
	}
	return e.Store
}

// isStray reports whether an event of a payment provider is for a store that weir has no such order of. Several stores
// can share the provider's account. A payment of the order's total is taken to be from before or after a move.
func isStray(o *table.Order, all []*table.Entry, e *table.Entry) bool {
	if !isFromProcessor(e) || !differ(o.Store, storeOf(all, e)) {
		return false
	}
	return !slices.ContainsFunc(all, func(paid *table.Entry) bool {
		return paid.Reference == e.Reference && isOutcome(paid) && hasHadTotal(o, paid) &&
			max(paid.AtMs-o.CreatedAtMs, o.CreatedAtMs-paid.AtMs) < reusedAfter.Milliseconds()
	})
}

func hasHadTotal(o *table.Order, payment *table.Entry) bool {
	return slices.ContainsFunc(o.Entries, func(e *table.Entry) bool {
		t := event.Type(e.Type)
		return (t == event.OrderCreated || t == event.OrderUpdated) && e.AmountMinor == payment.AmountMinor &&
			e.Currency == payment.Currency
	})
}

// mayHaveStrays is the quick check for isStray that nearly all orders fail.
func mayHaveStrays(o *table.Order) bool {
	return o.Created && o.Store != "" && slices.ContainsFunc(o.Entries, func(e *table.Entry) bool {
		return differ(o.Store, e.Store) && isFromProcessor(e)
	})
}

// straysOf returns the order that keeps a row's stray events, and adds it if there is none. It is the first of the
// earlier orders and is never created, so its events count like any others without an order.
func straysOf(row *table.Order) *table.Order {
	if len(row.Earlier) == 0 || row.Earlier[0].Created {
		row.Earlier = slices.Insert(row.Earlier, 0, new(table.Order))
	}
	return row.Earlier[0]
}

// placedOrders is ordersOf without the one for stray events.
func placedOrders(row *table.Order) []*table.Order {
	orders := ordersOf(row)
	if len(orders) > 1 && !orders[0].Created {
		return orders[1:]
	}
	return orders
}
