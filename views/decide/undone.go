package decide

import (
	"slices"

	"weir/topology/event"
	"weir/topology/outcome"
	"weir/topology/rule"
	"weir/topology/table"
)

// citedKinds maps the events that an alert can rest on to the objection that their order then had.
var citedKinds = map[string]outcome.Kind{
	event.OrderLabelledFraud.String(): outcome.Fraud, event.PaymentReviewOpened.String(): outcome.Pending,
}

// IsTakenBack reports whether an alert rests on known fraud or open reviews, of which nothing stands anymore. The
// stream withdraws matches only within their grace, but a dispute takes months. The function "order" returns an order's
// row, or nil. An order that is missing takes nothing back.
func IsTakenBack(r *rule.Rule, a *table.Alert, order func(id string) *table.Order) bool {
	if r == nil || !r.ReadsObjections() {
		return false
	}
	isTakenBack := false
	for _, f := range slices.Concat(a.First, a.Latest) {
		for _, p := range f.Predicates {
			for _, e := range p.Events {
				kind, ok := citedKinds[e.Type]
				if !ok {
					continue
				}
				if row := order(e.OrderId); row == nil || hasObjection(row, kind) {
					return false
				}
				isTakenBack = true
			}
		}
	}
	return isTakenBack
}

// hasObjection reports whether any order with the row's id is known as fraud, or has an objection of the given kind.
func hasObjection(row *table.Order, kind outcome.Kind) bool {
	fits := func(o outcome.Objection) bool { return o.Kind == kind || o.Kind == outcome.Fraud }
	return slices.ContainsFunc(outcome.Against(row), fits) ||
		slices.ContainsFunc(row.Earlier, func(o *table.Order) bool { return hasObjection(o, kind) })
}

// isTakenBack is IsTakenBack for a skimmed alert, whose explanations it has to read first.
func (w *work) isTakenBack(r *rule.Rule, skimmed *table.Alert) bool {
	if !r.ReadsObjections() {
		return false
	}
	var c table.Case
	encoded, err := w.rows.Case(skimmed.Entity)
	w.fail(err)
	w.fail(c.UnmarshalVT(encoded))
	i := slices.IndexFunc(c.Alerts, func(a *table.Alert) bool { return a.Id == skimmed.Id })
	return i >= 0 && IsTakenBack(r, c.Alerts[i], func(id string) *table.Order {
		row, err := w.rows.Order(id)
		w.fail(err)
		return row
	})
}
