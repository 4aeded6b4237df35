package orders

import (
	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/table"
)

// countAnswer counts a payment attempt as unanswered, in the attempt's window, until another event for the same payment
// arrives. This makes an outage at the payment provider visible, while answered attempts net to zero. It doesn't
// compare timestamps, because the shop and the provider have different clocks.
func countAnswer(row *table.Order, e *table.Entry, out *Output) {
	switch t := event.Type(e.Type); {
	case t == event.PaymentAttempted && e.TimeAssumed: // it only carries the card of an export that has no results
	case t == event.PaymentAttempted:
		for _, other := range row.Entries {
			if answers(other, e) {
				return
			}
		}
		setUnanswered(row, e, true, out)
	case t.IsPayment():
		for _, other := range row.Entries {
			if other.Unanswered && answers(e, other) {
				setUnanswered(row, other, false, out)
			}
		}
	}
}

func answers(e, attempt *table.Entry) bool {
	t := event.Type(e.Type)
	return t.IsPayment() && t != event.PaymentAttempted && e.Reference == attempt.Reference
}

func setUnanswered(row *table.Order, attempt *table.Entry, unanswered bool, out *Output) {
	attempt.Unanswered = unanswered
	sign := int64(-1)
	if unanswered {
		sign = 1
	}
	out.Contributions = append(out.Contributions, Contribution{Sign: sign, Facts: metric.Facts{
		Type: event.PaymentAttempted, At: event.UnixMilli(attempt.AtMs), Order: row, Entry: attempt, Unanswered: true}})
}
