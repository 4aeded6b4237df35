package rule

import (
	"slices"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/outcome"
	"weir/internal/event"
)

// sparedKinds returns the kinds of entity that mustn't learn of an order's fraud. A spared card does learn of it, with
// weak evidence: a fraudster has it, so its payments should be challenged.
func sparedKinds(f *Facts) []string {
	if f.Type != event.OrderLabelledFraud {
		return nil
	}
	return slices.DeleteFunc(outcome.SparedKinds(f.Order), func(kind string) bool { return kind == "card" })
}

func readsEvidence(e *node) bool {
	return e != nil && (e.Op == expr.OpField && e.Str == field.Evidence || slices.ContainsFunc(e.Kids, readsEvidence))
}

// countsObjections reports whether a series counts what stands against orders: known fraud, or open reviews.
func (s *seriesSpec) countsObjections() bool {
	return readsEvidence(s.where) || slices.Equal(s.types, []string{event.PaymentReviewOpened.String()})
}

func readsObjections(e *node) bool {
	return e != nil &&
		(e.Op == opReading && e.Binding.reading.series.countsObjections() ||
			slices.ContainsFunc(e.Kids, readsObjections))
}

// ReadsObjections reports whether the rule judges a checkout by what stands against other orders. That can be taken
// back long after the rule's grace.
func (r *Rule) ReadsObjections() bool { return r.readsObjections }
