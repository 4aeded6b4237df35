package decide

import (
	"cmp"
	"slices"

	"weir/topology/alert"
	"weir/topology/assessment"
	"weir/topology/event"
	"weir/topology/rule"
	"weir/topology/table"
)

// ReasonOf returns the reason for a match of a rule, with the match's score and its text, which may be empty. It returns
// false if the match has no weight: the rule is nil, isn't evaluated, is an operations rule or has `action: none`.
// Matches of shadow rules return true, but must be kept out of Weigh.
func ReasonOf(r *rule.Rule, source, entity string, score int64, text string) (assessment.Reason, bool) {
	if r == nil || !r.State.Evaluated() {
		return assessment.Reason{}, false
	}
	action := r.ActionAt(score)
	if action == assessment.Approve {
		score = 0
	}
	return assessment.Reason{Source: source, Rule: r.ID, Title: r.Title, Text: cmp.Or(text, r.Reason, r.Title),
		Action: action, Score: score, Entity: entity}, action != rule.NoAction
}

// Counts reports whether an alert still has an effect. It has none once it is withdrawn, closed or a false positive, or
// if its rule now approves. Shadow alerts count, but must be kept out of Weigh.
func Counts(set *rule.Set, a *table.Alert) bool {
	r := set.Rule(a.Rule)
	return r != nil && r.Action != assessment.Approve &&
		a.Status != alert.Withdrawn && a.Status != alert.Closed && a.Status != alert.FalsePositive
}

// Approvals returns the reasons of the live approve rules that match an order or its newest payment attempt.
func Approvals(set *rule.Set, orderID string, row *table.Order) []assessment.Reason {
	var payment *table.Entry
	for _, e := range row.Entries {
		if event.Type(e.Type) == event.PaymentAttempted || e.Attempt {
			payment = e
		}
	}
	var reasons []assessment.Reason
	for _, f := range approvals(set, orderID, row, payment) {
		r := set.Rule(f.Rule)
		isListed := slices.ContainsFunc(reasons, func(o assessment.Reason) bool { return o.Rule == f.Rule })
		if reason, _ := ReasonOf(r, assessment.FromEvent, f.Entity, 0, ""); r.State == rule.Live && !isListed {
			reasons = append(reasons, reason)
		}
	}
	return reasons
}

// approvals evaluates the approve rules on an order and on one of its payment attempts, which may be nil.
func approvals(set *rule.Set, orderID string, row *table.Order, payment *table.Entry) (found []*table.Finding) {
	evaluate := func(t event.Type, e *table.Entry) {
		if e != nil {
			facts := rule.Facts{Type: t, At: event.UnixMilli(e.AtMs), OrderID: orderID, Order: row, Entry: e}
			found = append(found, set.Approvals(&facts)...)
		}
	}
	evaluate(event.OrderCreated, row.Creation())
	evaluate(event.PaymentAttempted, payment)
	return found
}
