package field

import (
	"cmp"
	"slices"

	"github.com/cespare/xxhash/v2"

	"weir/internal/domain/table"
	"weir/internal/event"
)

// Payment is how an order was paid.
type Payment struct{ Method, Brand string }

// PaymentOf returns the method and brand of an order's largest capture or, until there is one, of its latest payment.
func PaymentOf(o *table.Order) (p Payment) {
	var largest *table.Entry
	for _, e := range o.Entries {
		switch t := event.Type(e.Type); {
		case e.Undone:
			continue
		case t == event.PaymentCaptured && (largest == nil || e.AmountMinor > largest.AmountMinor):
			largest = e
		case !t.IsPayment() || e.FollowsPayment() || largest != nil:
			continue
		}

		if e.Source != "" && e.Source != p.Method { // a card that was tried with another method is forgotten
			p = Payment{Method: e.Source}
		}
		p.Brand = cmp.Or(o.BrandOf(e), p.Brand)
	}
	return p
}

// maxOrderCards is where orderCards stops counting, which bounds its cost.
const maxOrderCards = 50

// orderCards counts the event's card and the others that were tried on its order until then. It leaves out others that
// have paid, because several people may share a bill.
func orderCards(f *Facts, _ *table.Item) (int64, bool) {
	own := f.Order.CardOf(f.Entry).GetFingerprint()
	if own == "" {
		return 0, false
	}
	cards := append(make([]uint64, 0, 8), xxhash.Sum64String(own))
	add := func(card uint64, limit int) {
		if len(cards) < limit && !slices.Contains(cards, card) {
			cards = append(cards, card)
		}
	}
	for _, e := range f.Order.Entries {
		isApproval := counts(e, event.PaymentAuthorized) || counts(e, event.PaymentCaptured)
		if isApproval && e.AtMs <= int64(f.At) && (e.AmountMinor > 0 || e.NoAmount) && len(cards) < maxOrderCards {
			if card := f.Order.CardOf(e).GetFingerprint(); card != "" {
				add(xxhash.Sum64String(card), maxOrderCards)
			}
		}
	}
	paid := len(cards) - 1
	for _, e := range f.Order.Entries {
		if card := e.Card.GetFingerprint(); card != "" && e.AtMs <= int64(f.At) {
			add(xxhash.Sum64String(card), paid+maxOrderCards)
		}
	}
	for _, card := range f.AskedCards {
		add(card, paid+maxOrderCards)
	}
	return int64(len(cards) - paid), true
}

// orderAttempts counts the payment attempts on the event's order until then. Like orderCards, it leaves out others that
// have paid.
func orderAttempts(f *Facts, _ *table.Item) (int64, bool) {
	var attempts, authorized, captured int
	for _, e := range f.Order.Entries {
		if e.AtMs > int64(f.At) {
			continue
		}
		if e.Attempt || counts(e, event.PaymentAttempted) {
			attempts++
		}
		switch isOwn := e == f.Entry || e.Reference != "" && e.Reference == f.Entry.GetReference(); {
		case isOwn || e.AmountMinor <= 0 && !e.NoAmount:
		case counts(e, event.PaymentAuthorized):
			authorized++
		case counts(e, event.PaymentCaptured):
			captured++
		}
	}
	return int64(max(max(attempts, f.AskedAttempts)-max(authorized, captured), 1)), true
}

// WasRefused reports whether a payment failed in a way that says something about its card. An outage doesn't. Nor does
// a failed challenge, which weir may have asked for itself.
func WasRefused(f *Facts) bool {
	e := f.Entry
	switch e.GetDeclineReason() {
	case event.DeclineProcessingError, event.DeclineAuthenticationRequired, event.DeclineAuthenticationFailed:
		return false
	}
	return event.Type(e.GetType()).ForRules() == event.PaymentFailed &&
		e.GetChecks().GetThreeDSecure() != event.CheckFail && e.GetReason() != event.CodeProcessorError
}
