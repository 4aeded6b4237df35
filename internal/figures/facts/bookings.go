package facts

import (
	"math"

	"weir/topology/event"
	"weir/topology/table"
)

// booking says what an order has added to sales by some time, before refunds. What happens to an order later gets a
// booking of its own, so that it doesn't change a period that is over.
type booking struct {
	at, total int64
	isEdit    bool // the total is a new price that hasn't been paid yet
}

// soldAtOf returns when an order became a sale, or 0. Cancelling an order gives no money back, so it stays one.
func soldAtOf(o *table.Order) int64 {
	if o.CancelledAtMs == 0 {
		return o.SoldAtMs()
	}
	uncancelled := table.Order{Created: o.Created, Entries: o.Entries}
	// An order may only look free because it is cancelled. Exports such as Amazon's show it without its prices.
	created := o.Creation()
	mayBeZeroed := created.GetImported() && created.Breakdown.GetDiscountMinor() == 0
	if o.PaidAtMs < o.CancelledAtMs && !mayBeZeroed {
		uncancelled.PaidAtMs = o.PaidAtMs
	}
	return uncancelled.SoldAtMs()
}

// statesTotal reports whether an event says what the order costs.
func statesTotal(o *table.Order, e *table.Entry) bool {
	t := event.Type(e.Type)
	return (t == event.OrderCreated || t == event.OrderUpdated) && !e.Undone && e.Currency == o.Currency &&
		o.Currency != ""
}

// priceOf returns what a sold order costs, before refunds. Shop systems lower the total when they edit or cancel an
// order, but money that was taken stays a sale until it is refunded. A summary may only repeat a total that was wrong.
func priceOf(o *table.Order, soldAt int64) int64 {
	if !o.HasTotal(false) {
		return o.CapturedMinor
	}
	price, highest, taken := o.TotalMinor, int64(0), int64(0)
	for _, e := range o.Entries {
		switch {
		case statesTotal(o, e):
			if highest = max(highest, e.AmountMinor); e.AtMs <= soldAt {
				highest = e.AmountMinor
			}
			if e.AtMs < o.CancelledAtMs || o.CancelledAtMs != 0 && event.Type(e.Type) == event.OrderCreated {
				price = max(o.TotalMinor, e.AmountMinor)
			}
		case isCapture(o, e) && !e.Summary:
			taken += e.AmountMinor
		}
	}
	return max(price, min(taken, highest))
}

// isCapture reports whether an event is money that arrived in the order's currency.
func isCapture(o *table.Order, e *table.Entry) bool {
	return event.Type(e.Type) == event.PaymentCaptured && !e.Undone && e.Currency == o.Currency
}

// appendBookings appends the bookings of a sold order, of which the first is the sale. That has the whole price, even
// if only a deposit has arrived, and each new price is booked at its edit. Once the order is paid in full or cancelled,
// its sales follow its money instead.
func appendBookings(all []booking, o *table.Order, soldAt int64) []booking {
	price := priceOf(o, soldAt)
	// A total that is only known as it was after the refunds must not lose them twice.
	whole := max(price, min(o.CapturedMinor, o.TotalMinor+o.RefundedMinor))
	all = append(all, booking{at: soldAt, total: whole})
	var paid, refunded int64
	due, settledAt := o.CreatedTotalMinor, int64(math.MaxInt64)
	for _, e := range o.Entries {
		last := &all[len(all)-1]
		switch t := event.Type(e.Type); {
		case statesTotal(o, e):
			// A total that the payments already cover may be from a snapshot that lags behind them.
			isOwed := e.AtMs < settledAt && due > 0 && e.AmountMinor > paid
			if isOwed && t == event.OrderUpdated && e.AtMs > last.at && e.AmountMinor != due {
				last.total = max(due, paid)
				all = append(all, booking{at: e.AtMs, total: whole, isEdit: true})
			}
			due = e.AmountMinor
			continue
		case e.Undone:
			continue
		case t == event.PaymentCaptured && e.NoAmount && !e.Summary:
			paid = max(paid, whole)
		case isCapture(o, e):
			paid += e.AmountMinor
		case isRefund(o, e):
			refunded += e.AmountMinor
		case t == event.OrderCancelled:
			settledAt = min(settledAt, e.AtMs)
		default:
			continue
		}
		// Money beyond the price is booked with its refund, so that giving it back doesn't lower sales.
		total := min(paid, whole, price+refunded)
		switch isSettled := settledAt <= e.AtMs; {
		case !isSettled && paid > 0 && paid >= due:
			last.total, settledAt = min(paid, whole), e.AtMs
			price = max(price, last.total)
		case !isSettled || total == last.total:
		case e.AtMs <= last.at:
			last.total = total
		default:
			all = append(all, booking{at: e.AtMs, total: total})
		}
	}
	return all
}
