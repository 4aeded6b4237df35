package orders

import (
	"slices"
	"strings"

	"weir/topology/event"
	"weir/topology/table"
)

// Webhook readers are stateless, and stored rows outlive their versions. This file and repeated.go have the cases in
// which only the id of an event, as topology/event/provider writes or wrote it, says what the event means.

const wooCommercePrefix = "woocommerce:"

// upgradeCaptures flags the captures that earlier versions inferred, so that a real capture replaces them instead of
// doubling the revenue.
func upgradeCaptures(row *table.Order, out *Output) {
	for _, e := range row.Entries {
		switch {
		case e.EventType() != event.PaymentCaptured:
		case isShopifyTotal(e):
			retract(row, e, out)
			e.Summary, e.StatedMinor = true, e.AmountMinor
		case isAdyenAuthorisation(e):
			e.Presumed = true
		}
	}
}

// isShopifyTotal reports whether e is the capture that earlier versions made of a paid Shopify order's total.
func isShopifyTotal(e *table.Entry) bool { return hasID(e, "shopify:", ":paid") }

// isAdyenAuthorisation reports whether e is the capture that was inferred from an Adyen payment's AUTHORISATION.
func isAdyenAuthorisation(e *table.Entry) bool { return hasID(e, "adyen:", ":captured") }

// hasID reports whether the event's id is its payment's id between the given prefix and suffix.
func hasID(e *table.Entry, prefix, suffix string) bool {
	rest, ok := strings.CutPrefix(e.EventId, prefix)
	return ok && rest == e.Reference+suffix
}

// isOtherRefund reports whether ev is a provider's refund, and e one with another event id that earlier versions stored
// without its refund id.
func isOtherRefund(e *table.Entry, ev *event.Event) bool {
	return ev.Type == event.PaymentRefunded && ev.SnapshotAt != 0 && ev.RefundID != "" && e.PartId == "" &&
		e.EventId != ev.ID
}

// onlyReportsCancelled reports whether e says that the order is cancelled, rather than that it was cancelled just then.
// WooCommerce has no time of cancellation, so each edit of a cancelled order yields another such event.
func onlyReportsCancelled(e *table.Entry) bool {
	return event.Type(e.Type) == event.OrderCancelled && strings.HasPrefix(e.EventId, wooCommercePrefix)
}

// extendsID reports whether ev is the WooCommerce event that earlier versions stored as e, without the time in its id.
func extendsID(e *table.Entry, ev *event.Event) bool {
	return strings.HasPrefix(e.EventId, wooCommercePrefix) && strings.HasPrefix(ev.ID, e.EventId+":")
}

// refundList returns the ids of the refunds that a WooCommerce order had at the time of e, separated by commas, or "*"
// for all. It returns false if e doesn't list them.
func refundList(e *table.Entry) (ids string, ok bool) {
	if !strings.HasPrefix(e.EventId, wooCommercePrefix) {
		return "", false
	}
	_, ids, ok = strings.Cut(e.EventId, ":refunds:")
	return ids, ok
}

// marksTestOrder reports whether e is all that the reader kept of a Shopify test order. Shopify doesn't mark the
// disputes of such orders.
func marksTestOrder(e *table.Entry) bool {
	return e.Summary && strings.HasPrefix(e.EventId, "shopify:") && strings.HasSuffix(e.EventId, ":test")
}

// providerOf returns the provider whose reader made an event, or "".
func providerOf(e *table.Entry) string {
	switch name, _, _ := strings.Cut(e.EventId, ":"); name {
	case "woocommerce", "shopify", "stripe", "adyen":
		return name
	}
	return ""
}

// isFromProcessor reports whether an event comes from a payment provider, which knows what money has moved.
func isFromProcessor(e *table.Entry) bool {
	name := providerOf(e)
	return name == "stripe" || name == "adyen"
}

// isOtherFact reports whether an event from a provider's history differs from another of its events. Both have the
// provider's own ids, except that an export of WooCommerce lacks the time in that of a decline.
func isOtherFact(e, other *table.Entry) bool {
	return !e.Summary && !e.TimeAssumed && providerOf(e) != "" && providerOf(e) == providerOf(other) &&
		!strings.HasPrefix(other.EventId, e.EventId+":") &&
		(e.AtMs != other.AtMs || differ(e.PartId, other.PartId) || differ(e.Reference, other.Reference))
}

// isWooCommerceRefund reports whether e is a refund that has its true date only if it was read from the API. A webhook
// dates it by the order's last change, so the earliest snapshot is the best, even if it is history.
func isWooCommerceRefund(e *table.Entry) bool {
	return event.Type(e.Type) == event.PaymentRefunded && strings.HasPrefix(e.EventId, wooCommercePrefix)
}

// postOf returns how the ids of all events start that are about the same WooCommerce order as a deletion, such as
// "woocommerce:32:". It returns "" for any other event.
func postOf(e *table.Entry) string {
	if i := strings.LastIndex(e.EventId, ":deleted"); i >= 0 && strings.HasPrefix(e.EventId, wooCommercePrefix) {
		return e.EventId[:i+1]
	}
	return ""
}

// isOfOtherPost reports whether WooCommerce deleted an order whose internal id merely equals this order's number. An
// export without internal ids is taken to have both the same.
func isOfOtherPost(row *table.Order, deletion *table.Entry) bool {
	post := postOf(deletion)
	if post == "" || strings.HasPrefix(row.Creation().GetEventId(), "import:") {
		return false
	}
	return !slices.ContainsFunc(row.Entries, func(e *table.Entry) bool { return e.EventId == post+"created" })
}

// noteActive records when WooCommerce last showed the order. It reports whether that is later than was known. An
// export's snapshot has the time of its import, which says nothing.
func noteActive(o *table.Order, ev *event.Event) bool {
	if ev.Type != event.OrderCreated || int64(ev.SnapshotAt) <= o.ActiveAtMs || ev.SnapshotAt == ev.ImportedAt ||
		!strings.HasPrefix(ev.ID, wooCommercePrefix) {
		return false
	}
	o.ActiveAtMs = int64(ev.SnapshotAt)
	return true
}

// isActiveAfter reports whether WooCommerce has shown an order after deleting it. A poll sees no more of a restore.
func isActiveAfter(row *table.Order, deletion *table.Entry) bool {
	post := postOf(deletion)
	return post != "" && (row.ActiveAtMs > deletion.AtMs || slices.ContainsFunc(row.Entries, func(e *table.Entry) bool {
		return e.SnapshotAtMs > deletion.AtMs && !e.Imported && strings.HasPrefix(e.EventId, post) &&
			!event.Type(e.Type).IsAboutDeletion()
	}))
}
