package orders

import (
	"slices"
	"strings"

	"weir/topology/event"
	"weir/topology/outcome"
	"weir/topology/table"
)

// effect is what an entry counts for, given all other entries of its order.
type effect struct {
	undone      bool
	superseded  bool // a presumed or provisional event whose real one is known
	failed      bool
	amountMinor int64
}

// applyUndoing updates which entries are undone, and how much each summary counts for. Both depend only on the entries,
// not on their order of arrival. Entries that change are retracted, so that they are recounted in their own window.
func applyUndoing(row *table.Order, out *Output) {
	effects := make([]effect, len(row.Entries))
	for i, e := range row.Entries {
		effects[i].amountMinor = e.AmountMinor
	}
	undoRepeated(row.Entries, effects)
	undoReplaced(row.Entries, effects)
	undoCancellations(row.Entries, effects)
	undoReviews(row.Entries, effects)
	undoParcels(row.Entries, effects)
	undoDeletedRefunds(row.Entries, effects)
	undoPresumed(row.Entries, effects)
	undoOverturned(row.Entries, effects)
	undoFailed(row.Entries, effects, event.PaymentCaptureFailed, event.PaymentCaptured)
	undoFailed(row.Entries, effects, event.PaymentRefundFailed, event.PaymentRefunded)
	allocateSummaries(row.Entries, effects)
	undoDeleted(row, effects, out)
	if !row.Created && slices.ContainsFunc(row.Entries, marksTestOrder) {
		for i := range effects {
			effects[i].undone = true
		}
	}
	undoMoved(row.Entries, effects)
	retractDeliveries(row, effects, out)
	for i, e := range row.Entries {
		if now := effects[i]; e.Undone != now.undone || e.AmountMinor != now.amountMinor {
			retract(row, e, out)
			e.Undone, e.AmountMinor = now.undone, now.amountMinor
		}
	}
}

// retractDeliveries retracts all deliveries if a parcel's event is about to be replaced, or restored. That can change
// which delivery completes the order.
func retractDeliveries(row *table.Order, effects []effect, out *Output) {
	for i, changed := range row.Entries {
		if !changed.IsProvisional() || !event.Type(changed.Type).IsShipment() || changed.Undone == effects[i].undone ||
			changed == out.fresh {
			continue
		}
		for _, e := range row.Entries {
			if event.Type(e.Type) == event.ShipmentDelivered {
				retract(row, e, out)
			}
		}
		return
	}
}

// involvesUndoing reports whether an order with this entry needs applyUndoing. Most orders don't.
func involvesUndoing(e *table.Entry) bool {
	if e.IsProvisional() || isMove(e) || processorOf(e) != "" {
		return true
	}
	switch event.Type(e.Type) {
	case event.OrderReopened, event.PaymentCaptureFailed, event.PaymentRefundFailed, event.PaymentDisputeClosed,
		event.ShipmentCancelled, event.PaymentReviewOpened, event.PaymentReviewClosed, event.OrderDeleted,
		event.OrderRestored:
		return true
	case event.PaymentRefunded:
		return e.Undone || isWooCommerceRefund(e)
	case event.OrderCancelled:
		return e.Undone || onlyReportsCancelled(e)
	case event.PaymentCaptured:
		return e.Undone || e.Presumed || isShopifyTotal(e) || isAdyenAuthorisation(e)
	}
	return e.Undone
}

// undoCancellations undoes the cancellations at or before an order.reopened. An order.reopened that finds the order
// open counts for nothing itself.
func undoCancellations(entries []*table.Entry, effects []effect) {
	var standing []int
	for i, e := range entries {
		switch event.Type(e.Type) {
		case event.OrderCancelled:
			if effects[i].superseded {
				continue
			}
			effects[i].undone = len(standing) > 0 && onlyReportsCancelled(e)
			standing = append(standing, i)
		case event.OrderReopened:
			effects[i].undone = effects[i].superseded || len(standing) == 0
			for _, k := range standing {
				effects[k].undone = true
			}
			standing = standing[:0]
		}
	}
}

// undoReviews undoes the reviews that have ended. A payment.review_closed that ends none counts for nothing itself.
func undoReviews(entries []*table.Entry, effects []effect) {
	var ends []int
	for i, e := range entries {
		switch event.Type(e.Type) {
		case event.PaymentReviewOpened:
			if end := outcome.EndOfReview(entries, e); end >= 0 {
				effects[i].undone, ends = true, append(ends, end)
			}
		case event.PaymentReviewClosed:
			effects[i].undone = effects[i].undone || !slices.Contains(ends, i)
		}
	}
}

// undoParcels undoes the events of cancelled parcels.
func undoParcels(entries []*table.Entry, effects []effect) {
	for _, cancelled := range entries {
		if event.Type(cancelled.Type) != event.ShipmentCancelled {
			continue
		}
		for i, e := range entries {
			if event.Type(e.Type).IsShipment() && e.Type != cancelled.Type && e.Reference == cancelled.Reference {
				effects[i].undone = true
			}
		}
	}
}

// undoPresumed undoes the presumed captures of payments that have a real capture, or that were voided. A refund proves
// that the payment was captured after all.
func undoPresumed(entries []*table.Entry, effects []effect) {
	for i, presumed := range entries {
		if !presumed.Presumed || effects[i].superseded {
			continue
		}
		var voided, refunded, captured bool
		for k, e := range entries {
			switch t := e.EventType(); {
			case t == event.PaymentVoided:
				voided = voided || e.Reference == presumed.Reference
			case t == event.PaymentRefunded:
				refunded = refunded || e.Reference == presumed.Reference
			case t == event.PaymentCaptured && !e.Presumed && !effects[k].superseded:
				captured = captured || e.Reference == presumed.Reference
			}
		}
		effects[i].undone, effects[i].superseded = captured || voided && !refunded, captured
	}
}

// disputeStages orders the outcomes of a dispute that have the same time. A win can still be overturned.
var disputeStages = map[string]int{event.DisputeWon: 1, event.DisputeWithdrawn: 2, event.DisputeLost: 3}

// undoOverturned undoes all outcomes of a dispute but the last. The payment identifies a dispute that has no id.
func undoOverturned(entries []*table.Entry, effects []effect) {
	type dispute struct{ id, payment string }
	last := map[dispute]int{}
	for i, e := range entries {
		if event.Type(e.Type) != event.PaymentDisputeClosed || effects[i].superseded {
			continue
		}
		d := dispute{id: e.PartId}
		if d.id == "" {
			d.payment = e.Reference
		}
		k, ok := last[d]
		switch {
		case !ok:
			last[d] = i
		case entries[k].AtMs == e.AtMs && disputeStages[entries[k].DisputeOutcome] > disputeStages[e.DisputeOutcome]:
			effects[i].undone = true
		default:
			effects[k].undone, last[d] = true, i
		}
	}
}

// undoFailed undoes the captures or refunds that failed. Matches by id go first, so that a match by amount can't take
// an entry that another failure names. Failures with the same id are one failure. A presumed capture can fail even if
// a real one supersedes it, because that may be the retry.
func undoFailed(entries []*table.Entry, effects []effect, failure, target event.Type) {
	if !slices.ContainsFunc(entries, func(e *table.Entry) bool { return event.Type(e.Type) == failure }) {
		return
	}
	byID, byPayment := map[string][]int{}, map[string][]int{} // indexes of targets
	for i, e := range entries {
		if e.EventType() == target && !e.Summary {
			byID[e.PartId], byPayment[e.Reference] = append(byID[e.PartId], i), append(byPayment[e.Reference], i)
		}
	}
	var unmatched []*table.Entry
	seen := map[string]bool{}
	for k, f := range entries {
		if event.Type(f.Type) != failure || seen[f.PartId] || effects[k].superseded {
			continue
		}
		if seen[f.PartId] = f.PartId != ""; f.PartId == "" || len(byID[f.PartId]) == 0 {
			unmatched = append(unmatched, f)
			continue
		}
		for _, i := range byID[f.PartId] {
			effects[i].undone, effects[i].failed = true, true
		}
	}
	for _, f := range unmatched {
		match := -1 // the latest at or before the failure; if clocks differ, the earliest after it
		for _, i := range byPayment[f.Reference] {
			e := entries[i]
			isOpen := !effects[i].undone || effects[i].superseded && e.Presumed && !effects[i].failed
			fits := isOpen && (f.NoAmount || e.AmountMinor == f.AmountMinor && e.Currency == f.Currency)
			if fits && (match < 0 || e.AtMs <= f.AtMs) {
				match = i
			}
		}
		if match >= 0 {
			effects[match].undone, effects[match].failed = true, true
		}
	}
}

// undoDeletedRefunds undoes the WooCommerce refunds that the order's newest list of refunds lacks. Several lists can
// have that time, because a refund was added in the same second, or because deleting one doesn't count as a change. A
// refund then stays if any of them has it, unless a final one doesn't: deleted refunds never return.
func undoDeletedRefunds(entries []*table.Entry, effects []effect) {
	var newest []*table.Entry
	for _, e := range slices.Backward(entries) {
		if len(newest) > 0 && e.AtMs < newest[0].AtMs {
			break
		}
		if _, ok := refundList(e); ok {
			newest = append(newest, e)
		}
	}
	for i, e := range entries {
		if len(newest) == 0 || e.PartId == "" || effects[i].superseded || !isWooCommerceRefund(e) {
			continue
		}
		isListed, isDeleted := false, false
		for _, list := range newest {
			ids, _ := refundList(list)
			has := ids == "*" || slices.Contains(strings.Split(ids, ","), e.PartId)
			isListed, isDeleted = isListed || has, isDeleted || !has && isFinalList(list)
		}
		listedAt := newest[0].AtMs // a second before the order's change
		effects[i].undone = !isListed && e.AtMs <= listedAt || isDeleted && e.AtMs <= listedAt+1000
	}
}
