package field

import (
	"slices"

	"weir/internal/domain/table"
	"weir/internal/event"
)

// AllDelivered reports whether all of an order's parcels have been delivered. If an entry is given, it considers only
// events up to that entry in the same topic. It ignores parcels without an id, which can't be tracked. It also ignores
// cancelled parcels, replaced events, and return shipments: parcels whose only event is a return, or that were created
// after all others were delivered and were never dispatched. An order that still owes some lines isn't delivered.
func AllDelivered(o *table.Order, by *table.Entry) bool {
	if by.GetPartial() || by == nil && o.IsPartlyShipped() {
		return false
	}
	isLater := func(e *table.Entry) bool { return by != nil && (e.Topic != by.Topic || e.Offset > by.Offset) }
	isCancelled := func(e *table.Entry) bool {
		return slices.ContainsFunc(o.Entries, func(c *table.Entry) bool {
			return event.Type(c.Type) == event.ShipmentCancelled && c.Reference == e.Reference && !isLater(c)
		})
	}
	arrived, missing := map[string]bool{}, 0
	for _, e := range o.Entries { // sorted by time
		kind := event.Type(e.Type)
		if isLater(e) || e.Reference == "" || !kind.IsShipment() || kind == event.ShipmentReturned ||
			kind == event.ShipmentCancelled || e.Undone && (e.IsProvisional() || isCancelled(e)) {
			continue
		}
		wasDelivered, known := arrived[e.Reference]
		delivered := kind == event.ShipmentDelivered
		switch {
		case !known && !delivered && len(arrived) > 0 && missing == 0 && kind != event.ShipmentDispatched:
			continue
		case !known && !delivered:
			missing++
		case known && !wasDelivered && delivered:
			missing--
		}
		arrived[e.Reference] = wasDelivered || delivered
	}
	return missing == 0
}

// DeliveredAt returns the delivery time of an order's last parcel, or 0 if any parcel is outstanding.
func DeliveredAt(o *table.Order) int64 {
	if o.DeliveredAtMs == 0 || !AllDelivered(o, nil) {
		return 0
	}
	at := o.DeliveredAtMs
	for i, e := range o.Entries { // sorted by time; use the first delivery event of each parcel
		again := func(before *table.Entry) bool { return before.Type == e.Type && before.Reference == e.Reference }
		if event.Type(e.Type) == event.ShipmentDelivered && e.Reference != "" && !e.Undone &&
			!slices.ContainsFunc(o.Entries[:i], again) {
			at = max(at, e.AtMs)
		}
	}
	return at
}

// StatusOf returns the order's status as shown in the API and in exports.
func StatusOf(o *table.Order) string {
	switch {
	case !o.Created:
		return "waiting"
	case o.DeletedAtMs() != 0:
		return "deleted"
	case o.CancelledAtMs != 0:
		return "cancelled"
	case o.DeliveredAtMs != 0 && !AllDelivered(o, nil):
		return "partly_delivered"
	case o.DeliveredAtMs != 0:
		return "delivered"
	case o.DispatchedAtMs != 0:
		return "dispatched"
	case o.PaidAtMs != 0:
		return "paid"
	default:
		return "created"
	}
}

// CarrierOf returns the carrier of the order's first parcel that names one, and that wasn't cancelled.
func CarrierOf(o *table.Order) string {
	for _, e := range o.Entries {
		if t := event.Type(e.Type); e.Source != "" && !e.Undone && t.IsShipment() && t != event.ShipmentCancelled {
			return e.Source
		}
	}
	return ""
}

// parcelTime reads when the event's own parcel first had an event of a type. If either has no id, they are taken to be
// about the same parcel.
func parcelTime(t event.Type) IntegerFunc {
	return func(f *Facts, _ *table.Item) (int64, bool) {
		for _, e := range f.Order.Entries { // sorted by time
			if counts(e, t) && (e.Reference == f.Entry.Reference || e.Reference == "" || f.Entry.Reference == "") {
				return e.AtMs, true
			}
		}
		return 0, false
	}
}
