package orders

import (
	"slices"
	"strings"
	"time"

	"weir/topology/event"
	"weir/topology/table"
)

// isMove reports whether e is the deletion with which the aliases group empties an order whose payment has found a
// better one. Unlike a shop's deletion, it takes the payment with it.
func isMove(e *table.Entry) bool {
	return event.Type(e.Type) == event.OrderDeleted && strings.HasSuffix(e.EventId, ":moved")
}

// undoMoved undoes the payment events of an order that its payment has left.
func undoMoved(entries []*table.Entry, effects []effect) {
	for _, move := range entries {
		for i := 0; isMove(move) && i < len(entries); i++ {
			effects[i].undone = effects[i].undone || event.Type(entries[i].Type).IsPayment()
		}
	}
}

// processorOf returns the payment provider behind a shop system's capture or refund, or "" for any other entry. The
// readers drop such events, but only once that provider is connected.
func processorOf(e *table.Entry) string {
	t := event.Type(e.Type)
	if t != event.PaymentCaptured && t != event.PaymentRefunded || e.Summary || providerOf(e) == "" ||
		isFromProcessor(e) {
		return ""
	}
	for _, name := range []string{"stripe", "adyen"} {
		if strings.Contains(strings.ToLower(e.Source), name) {
			return name
		}
	}
	return ""
}

// undoRepeated undoes each of a shop system's captures and refunds that its payment provider reports too. They share no
// id, and the shop may have only a rough time, so they are paired by their amounts.
func undoRepeated(entries []*table.Entry, effects []effect) {
	var taken []bool
	for i, e := range entries {
		name := processorOf(e)
		if name != "" && taken == nil {
			taken = make([]bool, len(entries))
		}
		for k := 0; name != "" && k < len(entries) && !effects[i].superseded; k++ {
			other := entries[k]
			if !taken[k] && other.Type == e.Type && !other.Summary && providerOf(other) == name &&
				other.AmountMinor == e.AmountMinor && other.Currency == e.Currency {
				effects[i].undone, effects[i].superseded, taken[k] = true, true, true
			}
		}
	}
}

// isRetimed reports whether ev is Stripe's refund e with a slightly different time. That time is part of the refund's
// id, and a refund in Stripe's lists can be a few seconds older than its webhook. If a refund has failed in between,
// the later one repeats it.
func isRetimed(row *table.Order, e *table.Entry, ev *event.Event) bool {
	from, to := min(e.AtMs, int64(ev.At)), max(e.AtMs, int64(ev.At))
	return ev.Type == event.PaymentRefunded && e.EventId == ev.ID && strings.HasPrefix(ev.ID, "stripe:") &&
		to-from <= time.Minute.Milliseconds() && !slices.ContainsFunc(row.Entries, func(f *table.Entry) bool {
		return f.EventType() == event.PaymentRefundFailed && from < f.AtMs && f.AtMs < to
	})
}

// isCaptureOfHistory reports whether an imported capture was read from a payment provider's API, which shows in a
// snapshot of the capture's own time. An export has the authorization's time and amount instead.
func isCaptureOfHistory(e *table.Entry) bool {
	return e.Imported && event.Type(e.Type) == event.PaymentCaptured && isFromProcessor(e) && e.SnapshotAtMs <= e.AtMs
}
