package orders

import (
	"slices"
	"time"

	"weir/topology/event"
	"weir/topology/event/provider"
	"weir/topology/table"
)

// A shop system and its payment provider both report a payment if the shop was connected first, and in its history.
// The shop's events count until the provider's arrive, so it doesn't matter which of the two weir reads first.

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
			if !taken[k] && other.Type == e.Type && !other.Summary && isReportOf(name, other) &&
				other.AmountMinor == e.AmountMinor && other.Currency == e.Currency {
				effects[i].undone, effects[i].superseded, taken[k] = true, true, true
			}
		}
	}
}

// processorOf returns the payment provider behind a shop system's capture or refund, or "" for any other entry.
func processorOf(e *table.Entry) string {
	if t := event.Type(e.Type); t != event.PaymentCaptured && t != event.PaymentRefunded || e.Summary {
		return ""
	}
	return processorBehind(e)
}

// processorBehind returns the payment provider that a shop system's event names as its method, or "".
func processorBehind(e *table.Entry) string {
	if !isFromShop(e) {
		return ""
	}
	return provider.ProcessorOf(e.Source)
}

// isOtherMoney reports whether a shop system's capture or refund went through another method than the payment provider
// of an entry. An order can be split evenly between a gift card and a card, so equal amounts and times prove nothing.
func isOtherMoney(shops, providers *table.Entry) bool {
	t := event.Type(shops.Type)
	return (t == event.PaymentCaptured || t == event.PaymentRefunded) && isFromShop(shops) && shops.Source != "" &&
		isFromProcessor(providers) && !sharesID(shops, providers) &&
		processorBehind(shops) != provider.NameOf(providers.EventId)
}

func isFromShop(e *table.Entry) bool { return provider.NameOf(e.EventId) != "" && !isFromProcessor(e) }

func isReportOf(name string, e *table.Entry) bool {
	return !e.Moved && provider.NameOf(e.EventId) == name
}

// undoSecondHand undoes the rest of what a shop system says about a payment that its provider reports: authorizations,
// past declines, and the total of an order with a single payment method, which a partial capture doesn't reach. Live
// declines stay, because alerts may rest on their IP addresses.
func undoSecondHand(entries []*table.Entry, effects []effect) {
	for i, e := range entries {
		isDecline := event.Type(e.Type) == event.PaymentFailed && e.Imported
		if !isDecline && event.Type(e.Type) != event.PaymentAuthorized &&
			!(e.IsCaptureSummary() && has(e, provider.FromState)) {
			continue
		}
		name := processorBehind(e)
		if name != "" && slices.ContainsFunc(entries, func(other *table.Entry) bool {
			t := event.Type(other.Type)
			return isReportOf(name, other) &&
				(t == event.PaymentAuthorized || t == event.PaymentCaptured || isDecline && t == event.PaymentFailed)
		}) {
			if effects[i].undone, effects[i].superseded = true, true; e.Summary {
				effects[i].amountMinor = 0
			}
		}
	}
}

// undoUncaptured undoes the refunds that only free the rest of a partly captured payment. A provider may make one at
// the capture, depending on the API version of the shop's request, and its event looks like any other refund's.
func undoUncaptured(entries []*table.Entry, effects []effect) {
	for i, refund := range entries {
		if event.Type(refund.Type) != event.PaymentRefunded || refund.Summary || !isFromProcessor(refund) {
			continue
		}
		var authorized, captured, capturedAt int64
		for _, e := range entries {
			switch t := e.EventType(); {
			case e.Reference != refund.Reference || !isFromProcessor(e):
			case t == event.PaymentAuthorized:
				authorized = e.AmountMinor
			case t == event.PaymentCaptured && !e.Presumed:
				captured, capturedAt = captured+e.AmountMinor, e.AtMs
			}
		}
		if refund.AmountMinor == authorized-captured && refund.AtMs <= capturedAt+time.Minute.Milliseconds() {
			effects[i].undone = true
		}
	}
}
