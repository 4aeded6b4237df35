package figures

import (
	"slices"
	"strings"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/event"
	"weir/views/facts"
)

// stages lists the funnel's stages. Each is also a flag of the order.
var stages = []string{"created", "paid", "dispatched", "delivered"}

// translate returns the figure that counts the same as a streaming metric, or false if facts can't express it.
func translate(m *metric.Metric) (Figure, bool) {
	f := Figure{Name: m.Name, Help: m.Help, Kind: m.Kind, Unit: m.Unit, Decimals: m.Decimals, Quantile: m.Quantile}
	if m.Derived != nil {
		if m.Name == refundRate {
			f.perItem = &productRefundRate
		}
		f.Over, f.Under = termsOfParts(m.Derived.Over), termsOfParts(m.Derived.Under)
		return f, f.Over != nil && f.Under != nil
	}
	if m.Kind == metric.Top {
		_, entry := m.Arguments()
		f.Of, _ = columnsOf(entry, tableOf(m))
	}
	f.Over = termsOf(m)
	return f, f.Over != nil
}

// termsOfParts returns the terms of one side of a ratio, or nil if facts can't express one of its parts.
func termsOfParts(parts []metric.Part) (all []Term) {
	for _, p := range parts {
		terms := termsOf(p.Metric)
		if terms == nil {
			return nil
		}
		if p.Label != "" {
			terms = filter(terms, is(p.Label, p.Value))
		}
		for _, t := range terms {
			if !p.Sum && !p.Distinct {
				t = t.counted()
			}
			if p.Label == stageLabel { // the ratio itself has no such label
				t.Stage = ""
			}
			all = append(all, t)
		}
	}
	return all
}

// termsOf returns the terms of a stored metric. It returns nil for what the tables don't have: sessions, events
// without an order, sellers, computed labels, and fields without a column, such as the items of a later event.
func termsOf(m *metric.Metric) (terms []Term) {
	if !m.CountsRows() {
		return nil
	}
	on, each, _ := strings.Cut(m.On, ", each ")
	a, ok := aggregateOf(m)
	switch {
	case !ok || m.HasComputedLabels() || m.IsInBase() || slices.ContainsFunc(m.Labels, isRenamed):
	case on == "funnel":
		for _, stage := range stages {
			terms = append(terms, term(facts.Orders, facts.Count, "", flag("created"), flag(stage))...)
			terms[len(terms)-1].Stage = stage
		}
	case on == "order.created" && each == "item":
		terms = term(facts.Items, a.Function, a.Field, flag("created"), is("added_later", "false"))
	case each != "":
	case on == "order.created":
		terms = term(facts.Orders, a.Function, a.Field, flag("created"))
	case on == "payment.summary":
		terms = term(facts.Events, a.Function, a.Field, flag("summary"))
	default:
		terms = term(facts.Events, a.Function, a.Field, is("type", on))
	}
	for i := range terms {
		terms[i].Quantile = a.Quantile
	}
	return filter(terms, a.Where...)
}

// isRenamed reports whether a custom field's name means something else in the tables.
func isRenamed(name string) bool { return facts.ColumnOf(name) != name }

// tableOf returns the table that has what a metric counts, if any does.
func tableOf(m *metric.Metric) facts.Table {
	switch m.On {
	case "funnel", "order.created":
		return facts.Orders
	case "order.created, each item":
		return facts.Items
	}
	return facts.Events
}

// aggregateOf returns a metric's value and condition on the columns of its table, or false if that lacks one.
func aggregateOf(m *metric.Metric) (a facts.Aggregate, ok bool) {
	table := tableOf(m)
	tests, rest := m.Where()
	for _, t := range tests {
		if !hasLabel(table, t.Name) {
			return a, false
		}
		a.Where = append(a.Where, is(t.Name, t.Values...))
		if t.Negate {
			a.Where[len(a.Where)-1].Operator = facts.IsNot
		}
	}
	for _, e := range rest {
		condition, ok := columnsOf(e, table)
		if !ok {
			return a, false
		}
		a.Where = append(a.Where, facts.Condition{Field: condition, Operator: facts.Holds, Values: []string{"true"}})
	}

	number, entry := m.Arguments()
	a.Field, ok = columnsOf(number, table)
	of, hasEntry := columnsOf(entry, table)
	switch {
	case m.Kind == metric.Distinct:
		a.Function, a.Field = facts.Distinct, of
	case m.Kind == metric.Quantiles:
		a.Function, a.Quantile = facts.Quantile, m.MainQuantile()
	case number == nil:
		a.Function = facts.Count
	case m.Kind == metric.Top: // it ignores what has no weight
		a.Function = facts.Sum
		a.Where = append(a.Where, facts.Condition{Field: a.Field, Operator: facts.Greater, Values: []string{"0"}})
	default:
		a.Function = facts.Sum
	}
	return a, ok && hasEntry
}

// hasLabel reports whether a table can be filtered by a label of metrics, under the same name.
func hasLabel(t facts.Table, name string) bool {
	if event.AttributeOf(name) != nil {
		return !isRenamed(name) && name != field.BaseTotal
	}
	return name == stageLabel || field.ColumnFor(name, t.Bit()) == name
}

// columnsOf writes a metric's expression with the columns of a table, or returns false if one is missing, or if
// that spelling is past the limits of an expression. The expression may be nil.
func columnsOf(e *metric.Expression, t facts.Table) (text string, ok bool) {
	if e == nil {
		return "", true
	}

	ok = true
	text = e.Format(func(n *metric.Expression) string {
		f := n.Binding
		if f.Name == "at" && !f.IsCustom && t != facts.Events { // the event is order.created
			return facts.CreatedAt
		}
		ok = ok && f.Column.In&t.Bit() != 0 && (!f.IsCustom || hasLabel(t, f.Name))
		return f.Column.Name
	})
	return text, ok && expr.CheckSyntax(text) == nil
}
