package metric

import (
	"slices"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/event"
)

// counted returns the expressions that decide whether an event counts, and for how much. Some may be nil.
func (m *Metric) counted() []*Expression {
	_, rest := m.Where()
	return append([]*Expression{m.argument, m.entry}, rest...)
}

// expressions returns all of the metric's expressions. Some may be nil.
func (m *Metric) expressions() []*Expression {
	all := m.counted()
	for _, c := range m.computed {
		all = append(all, c.expression)
	}
	return all
}

// fieldsOf returns the fields that some expressions and the tests of the metric's condition read.
func (m *Metric) fieldsOf(expressions []*Expression) (fields []*field.Field) {
	for _, root := range expressions {
		for e := range root.All {
			if e.Op == expr.OpField {
				fields = append(fields, e.Binding)
			}
		}
	}
	if m.where != nil {
		for _, t := range m.where.tests {
			fields = append(fields, t.field)
		}
	}
	return fields
}

// ReadsAttributes reports whether any metric uses a custom field (see event.Attribute).
func (s *Set) ReadsAttributes() bool { return len(s.attributes) > 0 }

// ReadsAttribute reports whether any metric uses the named custom field.
func (s *Set) ReadsAttribute(name string) bool { return slices.Contains(s.attributes, name) }

// ReadsBIN reports whether any metric uses the BIN of a payment's card.
func (s *Set) ReadsBIN() bool {
	isBIN := func(f *field.Field) bool { return f.Name == field.BIN && !f.IsCustom }
	return slices.ContainsFunc(s.metrics, func(m *Metric) bool { return slices.ContainsFunc(m.reads, isBIN) })
}

// tests returns all of the metric's tests for equality, wherever they stand.
func (m *Metric) tests() (all []labelTest) {
	if m.where != nil {
		all = slices.Clone(m.where.tests)
	}
	for _, root := range m.expressions() {
		for e := range root.All {
			if q, ok := e.Equality(); ok {
				all = append(all, labelTest{field: q.Field.Binding, values: q.Values})
			}
		}
	}
	return all
}

// Compares reports whether any metric compares a field with a value.
func (s *Set) Compares(name, value string) bool {
	compares := func(t labelTest) bool { return t.field.Name == name && slices.Contains(t.values, value) }
	return slices.ContainsFunc(s.metrics, func(m *Metric) bool { return slices.ContainsFunc(m.tests(), compares) })
}

// ComparesPersonal reports whether the metric tests a personal field, so that its values would confirm a guess.
func (m *Metric) ComparesPersonal() bool {
	return slices.ContainsFunc(m.tests(), func(t labelTest) bool { return t.field.Privacy() == event.Personal })
}

// Changing lists the fields that metrics read, and that a later event of the order may change, by the type of the
// events that are counted. The funnel has the type 0.
type Changing map[event.Type][]*field.Field

// Changing returns those fields. It is nil if there are none, as with the built-in metrics.
func (s *Set) Changing() Changing { return s.changing }

// noteReads adds what a metric reads to the set's lists.
func (s *Set) noteReads(m *Metric) {
	t := m.source.event
	if t == event.PaymentSummary { // it is stored as a capture
		t = event.PaymentCaptured
	}

	for _, f := range m.reads {
		if f.IsCustom {
			s.attributes = append(s.attributes, f.Name)
		}
		if f.FixedOn&m.source.stream() != 0 || slices.Contains(s.changing[t], f) {
			continue
		}
		if s.changing == nil {
			s.changing = Changing{}
		}
		s.changing[t] = append(s.changing[t], f)
	}
}

// Differ reports whether metrics would read something else of an event in two states of its order.
func (c Changing) Differ(before, after *Facts) bool {
	return slices.ContainsFunc(c[after.Type], func(f *field.Field) bool {
		if f.Text != nil {
			return f.Text(before, nil) != f.Text(after, nil)
		}
		number := f.Number()
		was, wasKnown := number(before, nil)
		is, isKnown := number(after, nil)
		return wasKnown != isKnown || isKnown && was != is
	})
}
