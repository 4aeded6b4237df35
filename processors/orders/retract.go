package orders

import (
	"slices"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// retractOutdated is the third phase. What an event counts for can change with every later event of its order. So it
// works that out again from all entries, retracts those that change, and updates the order's sums and milestones.
//
// Attempts are only marked if they may have changed, so that a late refund doesn't make rules judge the payment of a
// row from before Entry.Attempt.
func retractOutdated(o *table.Order, c *change, in *Input, out *Output) {
	if slices.ContainsFunc(o.Entries, involvesUndoing) {
		upgradeCaptures(o, out)
		applyUndoing(o, out)
		describeRefunds(o, out)
	}
	if c.movesAttempts {
		markAttempts(o, out)
	}
	dropPayers(o)
	recompute(o)
	markPartial(o, out)
	retractMovedLines(o, in, out)
	retractChanged(o, in, out)
}

// dropPayers removes the customer and email of payments once the order has its own, which then take precedence.
func dropPayers(row *table.Order) {
	for _, e := range row.Entries {
		if e.CustomerId != "" && row.CustomerId != "" {
			e.CustomerId = ""
		}
		if e.EmailHash != "" && row.EmailHash != "" {
			e.EmailHash, e.EmailDomain = "", ""
		}
	}
}

// recompute derives from the entries what an order's events add up to. Entries are sorted by time, so the first of a kind is the
// earliest, and the order's total is what its latest event in the order's currency says.
func recompute(row *table.Order) {
	var captured, refunded, total, dispatched, delivered, cancelled int64
	var pricedBy *table.Entry
	currency := row.Currency
	for _, e := range row.Entries {
		if e.Undone {
			continue
		}
		ours := e.Currency == currency && currency != ""
		switch event.Type(e.Type) {
		case event.OrderCreated, event.OrderUpdated:
			if ours && row.Created && !precedesUpdate(e, pricedBy) {
				total, pricedBy = e.AmountMinor, e
			}
		case event.OrderCancelled:
			first(&cancelled, e)
		case event.PaymentCaptured:
			if ours {
				captured += e.AmountMinor
			}
		case event.PaymentRefunded:
			if ours {
				refunded += e.AmountMinor
			}
		case event.ShipmentDispatched:
			first(&dispatched, e)
		case event.ShipmentDelivered:
			first(&delivered, e)
		}
	}
	row.CapturedMinor, row.RefundedMinor, row.TotalMinor = captured, refunded, total
	row.DispatchedAtMs, row.DeliveredAtMs, row.CancelledAtMs = dispatched, delivered, cancelled
	row.PaidAtMs = 0
	if pricedBy != nil && captured >= total {
		row.PaidAtMs = paidAt(row)
	}
}

// precedesUpdate reports whether e is the order's creation, and the update only sorts before it because its time was
// cut to whole seconds.
func precedesUpdate(e, update *table.Entry) bool {
	return update != nil && event.Type(e.Type) == event.OrderCreated && update.AtMs == e.AtMs-e.AtMs%1000
}

func first(at *int64, e *table.Entry) {
	if *at == 0 {
		*at = e.AtMs
	}
}

// paidAt is the time of the capture that reached the total, which the sum of all captures does. An order that costs nothing is paid
// as it is created. But shop systems also lower the total to 0 when they refund or cancel an order. That neither moves
// the time of payment nor pays the order.
func paidAt(row *table.Order) int64 {
	wasWithdrawn := row.CreatedTotalMinor != 0 && (row.CapturedMinor != 0 || row.CancelledAtMs != 0)
	if row.TotalMinor == 0 && !wasWithdrawn {
		return row.CreatedAtMs
	}
	var sum int64
	for _, e := range row.Entries {
		if isCapture(row, e) {
			if sum += e.AmountMinor; sum >= row.TotalMinor {
				return e.AtMs
			}
		}
	}
	return 0
}

// isCapture reports whether the entry is money captured in the order's currency. Money in another currency is kept, and counted in
// that currency's metrics, but pays nothing here.
func isCapture(row *table.Order, e *table.Entry) bool {
	return event.Type(e.Type) == event.PaymentCaptured && !e.Undone && e.Currency == row.Currency && row.Currency != ""
}

// takenBack is a retracted event, and the state in which it had been counted or observed.
type takenBack struct {
	entry *table.Entry // in the row
	then  *table.Entry
	was   *table.Order
}

// snapshot is a copy of an order as it was before the current step.
type snapshot struct{ of, was *table.Order }

// retract takes an event out of the metrics, so that it is counted and observed again.
func retract(row *table.Order, e *table.Entry, out *Output) {
	if !e.Counted && !e.Observed {
		return
	}
	t := takenBack{entry: e, then: e.CloneVT(), was: out.snapshot(row)}
	out.takenBack = append(out.takenBack, t)
	if e.Counted && t.was.Counts(e) {
		out.Contributions = append(out.Contributions, Contribution{Sign: -1, Facts: metric.Facts{
			Type: event.Type(e.Type), At: event.UnixMilli(e.AtMs), Order: t.was, Entry: t.then, NoTotal: e.NoTotal}})
	}
	if e.Unanswered {
		setUnanswered(t.was, e, false, out)
	}
	e.Counted, e.Observed = false, false
}

// takeBackAll retracts everything counted for the order, so that it can be recounted after its facts change.
func takeBackAll(row *table.Order, out *Output) {
	for _, e := range row.Entries {
		retract(row, e, out)
	}
	retractStages(row, out)
}

// retractStages takes the order out of the funnel, so that its stages are counted again.
func retractStages(row *table.Order, out *Output) {
	if row.Stages != 0 {
		changeStages(out.snapshot(row), 0, out)
		row.Stages = 0
	}
}

// retractFollowers retracts the refunds, disputes and similar events that may inherit details from a payment, before
// that payment joins or leaves the order.
func retractFollowers(row *table.Order, payment *table.Entry, out *Output) {
	retractAfterDelivery(row, payment, out)
	if !isAttempt(payment) && !isOutcome(payment) {
		return
	}
	for _, e := range row.Entries {
		if e.FollowsPayment() && (e.Reference == payment.Reference || e.Reference == "") || e.InheritsBrand(payment) {
			retract(row, e, out)
		}
	}
}

// retractAfterDelivery retracts the refunds, disputes and returns that came after a delivery, before that delivery
// joins or leaves the order. Rules ask whether such an event's order had been delivered.
func retractAfterDelivery(row *table.Order, delivery *table.Entry, out *Output) {
	if event.Type(delivery.Type) != event.ShipmentDelivered {
		return
	}

	for _, e := range row.Entries {
		t := event.Type(e.Type)
		isClaim := t == event.PaymentRefunded || t == event.PaymentDisputed || t == event.ShipmentReturned
		if isClaim && e.AtMs >= delivery.AtMs {
			retract(row, e, out)
		}
	}
}

// snapshot returns a copy of an order without the current event. The first call in a step must come before the order's
// facts change.
func (o *Output) snapshot(row *table.Order) *table.Order {
	for _, s := range o.snapshots {
		if s.of == row {
			return s.was
		}
	}
	was := row.CloneVT()
	if i := slices.Index(row.Entries, o.fresh); i >= 0 {
		was.Entries = slices.Delete(was.Entries, i, i+1)
	}
	o.snapshots = append(o.snapshots, snapshot{row, was})
	return was
}
