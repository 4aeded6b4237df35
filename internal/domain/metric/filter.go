package metric

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// Field is something that an index of orders can filter by: a label, or a property that decides whether a metric counts
// an event. The names of properties start with "?".
type Field struct {
	Name  string
	Scope field.Scope
	Group field.Streams // for the labels of events, which events have them

	of  *field.Field // nil for a property
	get field.TextFunc
}

// Value returns the field's value as a label has it, or "" if such events don't have the field.
func (d *Field) Value(f *Facts, item *table.Item) string {
	if d.Group != 0 && !d.of.IsOn(f.Type) {
		return ""
	}
	return LabelValue(d.get(f, item))
}

// Fields returns all fields, including the shop's custom fields. A name is unique within its scope. The store of facts
// has columns in this order.
func Fields() []Field {
	property := func(name string, scope field.Scope, holds func(*Facts, *table.Item) bool) Field {
		return Field{Name: name, Scope: scope,
			get: func(f *Facts, item *table.Item) string { return strconv.FormatBool(holds(f, item)) }}
	}
	all := []Field{
		{Name: "?on", Scope: field.OfEvent, get: func(f *Facts, _ *table.Item) string { return sourceOf(f).String() }},
		property("?summary", field.OfEvent, func(f *Facts, _ *table.Item) bool {
			return f.Type == event.PaymentSummary || !f.Unanswered && f.Entry.IsCaptureSummary()
		}),
		property("?total", field.OfEvent, func(f *Facts, _ *table.Item) bool { return !f.NoTotal }),
		property("?age", field.OfEvent, func(f *Facts, _ *table.Item) bool { return f.Order.HasAge(f.Entry) }),
		property("?customer", field.OfOrder, func(f *Facts, _ *table.Item) bool {
			return field.CustomerOf(f.Order) != ""
		}),
		property("?price", field.OfItem, func(_ *Facts, item *table.Item) bool { return !item.NoPrice }),
		property("?margin", field.OfItem, func(_ *Facts, item *table.Item) bool {
			return !item.NoPrice && item.HasCost
		}),
		property("?quantity", field.OfItem, func(_ *Facts, item *table.Item) bool { return item.Quantity > 0 }),
	}

	// No index of orders stores a part of a card.
	labels := slices.DeleteFunc(field.All(field.Metrics), func(f *field.Field) bool {
		return !isLabel(f) || f.Name == field.BIN && !f.IsCustom
	})
	builtIn := len(labels) - len(event.Attributes())
	slices.SortFunc(labels[:builtIn], func(a, b *field.Field) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), strings.Compare(a.Name, b.Name))
	})
	for _, f := range labels {
		d := Field{Name: f.Name, Scope: f.Scope, of: f, get: f.Labelled()}
		if f.Scope == field.OfEvent {
			d.Group = f.On
		}
		all = append(all, d)
	}
	return all
}

// rank sorts the labels of orders first, and then those of items, the funnel, and each stream.
func rank(f *field.Field) int {
	switch {
	case f.Scope == field.OfOrder:
		return -3
	case f.Scope == field.OfItem:
		return -2
	case f.On == field.Funnel:
		return -1
	}
	return int(f.On)
}

func sourceOf(f *Facts) source {
	return source{funnel: f.Stage != "", unanswered: f.Unanswered, event: f.Type}
}

// Test holds if a field has one of the values or, with Negate, none of them.
type Test struct {
	Name   string
	Scope  field.Scope
	Values []string
	Negate bool
}

// Is returns the test that a field has one of the values. It shortens long values as labels do.
func Is(name string, scope field.Scope, values ...string) Test {
	t := Test{Name: name, Scope: scope}
	for _, v := range values {
		t.Values = append(t.Values, LabelValue(v))
	}
	return t
}

// properties has the test for whether a field that a metric adds up is known. An empty one always holds.
var properties = map[string]Test{
	"total": Is("?total", field.OfEvent, "true"), "order_age": Is("?age", field.OfEvent, "true"),
	field.LineAmount: Is("?price", field.OfItem, "true"), "price": Is("?price", field.OfItem, "true"),
	field.Margin: Is("?margin", field.OfItem, "true"), "quantity": {}, "amount": {},
}

// Tests returns what an event, its order and one of its items must pass to be counted under the given label values. It
// is only for stored metrics that count rows (see CountsRows), and for labels that they have. It returns false if an
// expression decides, which an index of orders can't evaluate.
func (m *Metric) Tests(where map[string][]string) ([]Test, bool) {
	tests := []Test{Is("?on", field.OfEvent, m.source.on())}
	if m.source.event == event.PaymentSummary {
		tests[0] = Is("?summary", field.OfEvent, "true")
	}
	if m.source.each { // any item passes, but one must exist
		tests = append(tests, Test{Name: "?price", Scope: field.OfItem, Negate: true})
	}

	own, rest := m.Where()
	tests = append(tests, own...)
	for name, values := range where {
		if m.isInBase && name == currencyLabel {
			name = field.BaseCurrency
		}
		f := m.source.field(name)
		if !isLabel(f) {
			return nil, false
		}
		tests = append(tests, Is(name, f.Scope, values...))
	}

	known, ok := m.testOfValue()
	if known.Name != "" {
		tests = append(tests, known)
	}
	return tests, ok && len(rest) == 0
}

// testOfValue returns the test for whether the metric's value is known, which has no name if it always is.
func (m *Metric) testOfValue() (Test, bool) {
	e := m.argument
	switch {
	case m.countsCustomers():
		return Is("?customer", field.OfOrder, "true"), true
	case m.Kind == Distinct && isLabel(m.entry.Binding):
		return Test{m.Of, m.entry.Binding.Scope, []string{None}, true}, true
	case m.Kind == Distinct:
		return Test{}, false
	case e == nil:
		return Test{}, true
	case e.Op != expr.OpField || e.Str == "total" && m.source.stream() != field.Orders:
		return Test{}, false
	case e.Binding.IsCustom:
		return Test{e.Str, field.OfOrder, []string{None}, true}, m.Kind != Top
	case m.Kind == Top:
		return Is("?quantity", field.OfItem, "true"), e.Str == "quantity"
	}
	test, ok := properties[e.Str]
	return test, ok
}
