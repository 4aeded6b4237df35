package rule

import (
	"slices"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// addException compiles an order rule's `unless`. Earlier versions ignored that key, so a rule that is already in force
// continues without an exception that doesn't compile.
func (c *compiler) addException(o *orderRule, def *Definition) {
	if def.Unless == "" {
		return
	}
	check := &checker{b: c.builder, on: field.AnyOrder, types: []string{"orders"}, accepted: def.at.accepted}
	unless, err := check.typed(def.Unless, Bool)
	if err != nil {
		c.ignored(def.at, "rule "+def.ID, "unless", err)
		return
	}
	o.unless = unless
	o.excepts = (&maker{}).Condition(overEvents(unless, o.rule.Kind == "reconcile"))
}

// overEvents rewrites a condition so that each comparison of an event's fields holds if it does for any of the order's
// events. With samePayment, the only payment events considered are those of the payment being judged.
func overEvents(e *node, samePayment bool) *node {
	if e.Op == expr.OpAnd || e.Op == expr.OpOr || e.Op == expr.OpNot {
		rewritten := *e
		rewritten.Kids = nil
		for _, k := range e.Kids {
			rewritten.Kids = append(rewritten.Kids, overEvents(k, samePayment))
		}
		return &rewritten
	}
	on, seesFailures := fieldStreams(e)
	if on == field.AnyOrder && !seesFailures { // only fields of the order
		return e
	}
	holds := (&maker{}).Condition(e)
	forAny := func(f *Facts, _ *table.Item) (result float64, known bool) {
		facts, judged := *f, f.Entry
		for i, entry := range facts.Order.Entries {
			facts.Type, facts.Entry = event.Type(entry.Type), entry
			isOther := entry != judged && (entry.Reference == "" || entry.Reference != judged.GetReference())
			if entry.Undone || field.StreamOf(facts.Type)&on == 0 || samePayment && facts.Type.IsPayment() && isOther ||
				!seesFailures && cameToNothing(entry, facts.Order.Entries[i+1:]) {
				continue
			}
			switch holds(frameOf(&facts)) {
			case True:
				return 1, true
			case False:
				known = true
			case Unknown:
			}
		}
		return 0, known || e.Op == expr.OpCall // known() has an answer even if there is no such event
	}
	return &node{Op: expr.OpField, Type: Bool, Binding: binding{field: &field.Field{Type: Bool, Fraction: forAny}}}
}

// fieldStreams returns the streams whose events have all of an expression's fields. It also reports whether one of the
// fields is about failed payments too.
func fieldStreams(e *node) (on field.Streams, seesFailures bool) {
	if e.Op == expr.OpField {
		return e.Binding.field.On & field.AnyOrder, e.Str == "type" || e.Str == "decline_code" ||
			e.Str == "decline.reason"
	}
	on = field.AnyOrder
	for _, k := range e.Kids {
		kidOn, kidSees := fieldStreams(k)
		on, seesFailures = on&kidOn, seesFailures || kidSees
	}
	return on, seesFailures
}

// cameToNothing reports whether an entry belongs to a payment that was declined or voided. Such a payment says nothing
// about how the order is paid.
func cameToNothing(e *table.Entry, later []*table.Entry) bool {
	ends := func(end *table.Entry) bool {
		return (counts(end, event.PaymentFailed) || counts(end, event.PaymentVoided)) && end.Reference == e.Reference
	}
	isOpen := counts(e, event.PaymentAttempted) || counts(e, event.PaymentAuthorized)
	return ends(e) || isOpen && slices.ContainsFunc(later, ends)
}

// frameOf returns the frame in which conditions on an event are evaluated.
func frameOf(f *Facts) *frame {
	currency := f.Currency()
	digits, _ := event.Exponent(currency)
	return &frame{facts: f, currency: currency, digits: digits}
}
