package orders

import (
	"weir/topology/event"
	"weir/topology/table"
)

// identityOf returns the hash that identifies an event within its order, given the hash of its event id. Event ids
// alone aren't unique: each database table numbers its rows from 1, and all events of a payment may share the payment's
// id. Other groups identify an event by its time and this hash, so if both collide, the event type is mixed in.
func identityOf(row *table.Order, ev *event.Event, id uint64) uint64 {
	for _, e := range row.Entries {
		if e.IdHash == id && e.AtMs == int64(ev.At) {
			return typed(id, ev.Type)
		}
	}
	return id
}

func typed(id uint64, t event.Type) uint64 { return id ^ uint64(t)*0x9e3779b97f4a7c15 }

// known reports whether an event has already been applied to the row, or to an earlier order with the same id.
func known(row *table.Order, ev *event.Event, id uint64) bool {
	typedID, at := typed(id, ev.Type), int64(ev.At)
	for _, e := range row.Entries {
		if (e.IdHash == id || e.IdHash == typedID) && isRedelivery(row, e, ev) || e.AtMs == at && isResend(e, ev) {
			return true
		}
	}
	for _, o := range row.Earlier {
		if known(o, ev, id) {
			return true
		}
	}
	return false
}

// isRedelivery reports whether ev repeats e, which has the same id. Some shops give one id to all events of an order or
// payment, so another type, another capture or refund id, or an update with another total makes it a new event.
func isRedelivery(row *table.Order, e *table.Entry, ev *event.Event) bool {
	switch t := e.EventType(); {
	case isOtherStoresEvent(row, e, ev):
		return false
	case ev.Type == event.OrderCreated: // see kind
		return t == event.OrderCreated || t == event.OrderUpdated && row.Created
	case t != ev.Type:
		return ev.Type == event.PaymentCaptured && isShopifyTotal(e) // see upgradeCaptures
	case t == event.OrderUpdated:
		return !ev.HasAmount || e.AmountMinor == ev.AmountMinor && e.Currency == ev.Currency
	case t == event.PaymentCaptured || t == event.PaymentRefunded:
		return !partsDiffer(e, ev) || isRetimed(row, e, ev)
	}
	return true
}

// partsDiffer reports whether two captures or refunds have different ids of their own.
func partsDiffer(e *table.Entry, ev *event.Event) bool {
	id := partID(ev)
	return id != e.PartId && id != "" && e.PartId != ""
}

// isResend reports whether ev repeats e, which has the same time, under a different id, as a resent webhook may. Two
// captures or refunds of the same amount on the same payment at the same instant count as one, unless their capture or
// refund ids differ. So do two dispatches or deliveries of the same parcel.
func isResend(e *table.Entry, ev *event.Event) bool {
	switch {
	case e.EventType() != ev.Type:
		return false
	case e.Summary || ev.Summary || e.Imported != (ev.ImportedAt != 0) || e.TimeAssumed != ev.TimeAssumed:
		return false // see undoReplaced
	case ev.Type == event.PaymentFailed:
		return extendsID(e, ev)
	case e.Reference == "":
		return false
	}
	switch ev.Type {
	case event.PaymentCaptured, event.PaymentRefunded:
		return e.Reference == ev.PaymentID && e.AmountMinor == ev.AmountMinor && e.Currency == ev.Currency &&
			e.Presumed == ev.CapturePresumed && !partsDiffer(e, ev) && !isOtherRefund(e, ev)
	case event.ShipmentDispatched, event.ShipmentDelivered:
		return e.Reference == ev.ShipmentID
	}
	return false
}
