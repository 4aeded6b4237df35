package orders

import (
	"cmp"
	"math"
	"slices"
	"time"

	"weir/topology/event"
	"weir/topology/event/provider"
	"weir/topology/table"
)

// Some shop systems add each edit to an order's total, and their webhooks don't say what it cost before. Their history
// does, and it also corrects details that earlier versions misread.

// redateSummary moves a summary from the checkout to the time of its snapshot, if it is for a total that was raised
// after the order had been paid.
func redateSummary(row *table.Order, ev *event.Event) {
	if ev.Type != event.PaymentSummary || int64(ev.At) != row.CreatedAtMs || ev.SnapshotAt <= ev.At ||
		ev.AmountMinor <= row.CreatedTotalMinor || ev.ImportID != "" || !provider.HasGrowingTotal(ev.ID) {
		return
	}
	if slices.ContainsFunc(row.Entries, func(e *table.Entry) bool {
		return e.IsCaptureSummary() && e.Currency == ev.Currency && e.StatedMinor < ev.AmountMinor &&
			e.SnapshotAtMs < int64(ev.SnapshotAt)
	}) {
		ev.At = ev.SnapshotAt
	}
}

// isRereadCopy reports whether an event is from such a history, and repeats a stored one under the same id.
func isRereadCopy(ev *event.Event, stored *table.Entry) bool {
	return isFromHistory(ev) && provider.HasGrowingTotal(ev.ID) && stored.EventId == ev.ID &&
		stored.Currency == ev.Currency
}

// compareEdited is like compareCopies, but returns 0 unless such a history needs another order.
func compareEdited(o *table.Order, ev *event.Event, arrived, stored *table.Entry) int {
	later := time.Duration(arrived.AtMs-stored.AtMs) * time.Millisecond
	switch {
	case isCoarserExport(o, ev, arrived, stored):
		return 1
	case !isRereadCopy(ev, stored):
	case ev.Type == event.PaymentRefunded && later < -time.Hour:
		return -1 // earlier versions dated a refund by the day on which an app brought it into the shop
	case ev.Type == event.PaymentSummary && stored.AtMs == o.CreatedAtMs && later > time.Hour:
		return -1 // it was only assumed to be from the checkout
	case !stored.Imported:
	case ev.Type == event.OrderCreated && 0 < arrived.AmountMinor && arrived.AmountMinor < stored.AmountMinor:
		return -1 // the total only grows, and the stored one may be from a later export than its snapshot says
	case ev.Type == event.OrderCreated && arrived.AmountMinor != stored.AmountMinor &&
		min(arrived.AmountMinor, stored.AmountMinor) > 0, ev.Type == event.PaymentSummary && later != 0:
		return cmp.Compare(arrived.SnapshotAtMs, stored.SnapshotAtMs) // a later edit doesn't correct the sale
	}
	return 0
}

// isCoarserExport reports whether an export's order.created has other amounts than the shop itself has reported. An
// export includes later edits, and lacks the tax of each line.
func isCoarserExport(o *table.Order, ev *event.Event, arrived, stored *table.Entry) bool {
	return ev.Type == event.OrderCreated && ev.ImportID != "" && o.CurrentAtMs != 0 && stored.AmountMinor > 0 &&
		provider.HasGrowingTotal(stored.EventId) && stored.Currency == ev.Currency &&
		(arrived.AmountMinor != stored.AmountMinor ||
			stored.Breakdown != nil && !stored.Breakdown.EqualVT(arrived.Breakdown))
}

// dueAtShop returns the most that an export's summary of captures can count for, if the shop has updated the order.
// An export calls the whole total paid, with the lines that were added later or paid for by an exchange.
func dueAtShop(entries []*table.Entry, summary *table.Entry) int64 {
	if !summary.IsCaptureSummary() || provider.NameOf(summary.EventId) != "" {
		return math.MaxInt64
	}
	then, due := int64(math.MaxInt64), int64(math.MaxInt64)
	for _, e := range entries {
		t := event.Type(e.Type)
		if t != event.OrderCreated && t != event.OrderUpdated || e.Currency != summary.Currency || e.AmountMinor <= 0 ||
			!provider.HasGrowingTotal(e.EventId) {
			continue
		}
		if e.AtMs <= summary.AtMs {
			then = e.AmountMinor
		}
		if t == event.OrderUpdated {
			due = min(then, e.AmountMinor)
		}
	}
	return due
}

// amendFromHistory corrects the discount and the method of a stored event, even if that counts before the history's copy.
func amendFromHistory(ev *event.Event, arrived, stored *table.Entry) {
	if !isRereadCopy(ev, stored) || statedAmount(arrived) != statedAmount(stored) {
		return
	}
	if !ev.Type.IsPayment() {
		stored.Breakdown = cmp.Or(arrived.Breakdown, stored.Breakdown)
	} else if stored.Source == provider.NameOf(ev.ID)+"_"+arrived.Source {
		stored.Source = arrived.Source
	}
}
