package ledger

import (
	"slices"

	"weir/topology/assessment"
	"weir/topology/event"
	"weir/topology/outcome"
	"weir/topology/table"
)

// fate says whether the shop lost an order's value, should the order be fraud.
type fate uint8

const (
	wentThrough fate = iota // it was shipped or disputed, or is paid and not cancelled
	refused                 // weir's last answer blocked or challenged it, and it wasn't paid
	cancelled               // the shop ended it before it shipped
	unpaid                  // it was declined or abandoned
)

// course is what an order's events say about its payment.
type course struct {
	attempted, declined, approved, disputed bool
	voided, refunded                        event.UnixMilli // of the latest such event; 0 if there is none
}

func courseOf(row *table.Order) (c course) {
	for _, e := range row.Entries {
		switch event.Type(e.Type) {
		case event.PaymentAttempted:
			c.attempted = true
		case event.PaymentFailed:
			c.attempted, c.declined = true, true
		case event.PaymentAuthorized, event.PaymentCaptured:
			c.approved = true
			if !e.Undone {
				c.voided = 0
			}
		case event.PaymentVoided:
			c.voided = event.UnixMilli(e.AtMs)
		case event.PaymentRefunded:
			c.refunded = event.UnixMilli(e.AtMs)
		case event.PaymentDisputed, event.PaymentDisputeClosed:
			c.disputed = true
		case event.PaymentFraudWarning:
			c.approved = true
		}
	}
	return c
}

func hasShipped(row *table.Order) bool { return row.DispatchedAtMs != 0 || row.DeliveredAtMs != 0 }

// fateOf returns an order's fate and, if it was cancelled, the time of that. The answer may be nil.
func (b *basis) fateOf(row *table.Order, refusal *assessment.Record) (fate, event.UnixMilli) {
	c := courseOf(row)
	handedOver := row.CapturedMinor > 0 &&
		(row.Terms.GetOrigin() == event.OriginTill || row.Terms.GetShipping() == event.ShippingNone)
	// A shopper may have passed a challenge without weir hearing of it, so only a visible failure counts.
	isRefused := refusal != nil && (refusal.Action == assessment.Block || c.declined || row.CancelledAtMs != 0)
	switch {
	case c.disputed || hasShipped(row) || handedOver:
		return wentThrough, 0
	case isRefused && !c.approved:
		return refused, 0
	}
	ends := []event.UnixMilli{event.UnixMilli(row.CancelledAtMs)}
	if row.CapturedMinor == 0 {
		ends = append(ends, c.voided)
	}
	// If a shop reports no shipments, a refund doesn't show that it kept the goods.
	if b.ships && row.RefundedMinor > 0 && row.RefundedMinor >= row.CapturedMinor {
		ends = append(ends, c.refunded)
	}
	ends = slices.DeleteFunc(ends, func(at event.UnixMilli) bool { return at == 0 })
	switch {
	case len(ends) > 0 && (c.approved || !c.attempted):
		return cancelled, slices.Min(ends)
	case len(ends) == 0 && (c.approved || b.isPaid(row)):
		return wentThrough, 0
	}
	return unpaid, 0
}

// isPaid reports whether an order would become good by age if it had no label. That covers the shops that don't report
// approvals.
func (b *basis) isPaid(row *table.Order) bool {
	unlabelled := &table.Order{CreatedAtMs: row.CreatedAtMs, Entries: row.Entries}
	return outcome.Of(unlabelled, outcome.Ever, b.maturity).Kind != outcome.Pending
}
