package figures

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/domain/window"
	"weir/views/facts"
)

// Live returns the definitions of the streaming metrics that count a figure with the given split and filter. The last
// one is the figure; a ratio's parts come before it. The error tells the user why there are none.
func Live(set *metric.Set, name string, by []string, where []facts.Condition) ([]metric.Definition, error) {
	m := set.Lookup(name)
	if m == nil {
		return nil, fmt.Errorf("%s is computed from the facts, and has no windowed metric to start from", name)
	}
	if _, ok := translate(m); !ok {
		return nil, fmt.Errorf("%s can't be computed from the facts; change its definition instead", name)
	}
	l := live{set: set, by: by, where: where}
	title := titleOf(name, by, where)
	add := l.addMetric
	if m.Rows() == nil {
		add = l.addRatio
	}
	if err := add(title, m); err != nil {
		return nil, err
	}
	compiled, err := metric.Compile(l.definitions)
	if err == nil {
		err = errors.Join(compiled.NeverTrue()...)
	}
	if mistake := (*metric.DefinitionError)(nil); errors.As(err, &mistake) {
		return nil, fmt.Errorf("a windowed metric can't count this: %w", mistake.Err)
	}
	return l.definitions, err
}

// live collects the definitions for one question.
type live struct {
	set         *metric.Set
	by          []string
	where       []facts.Condition
	definitions []metric.Definition
}

var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

// titleOf returns a name such as revenue_de_by_channel, short enough to take a suffix.
func titleOf(name string, by []string, where []facts.Condition) string {
	words := []string{name}
	for _, c := range where {
		if c.Operator == facts.IsNot {
			words = append(words, "not")
		}
		if c.Operator == facts.Holds {
			words = append(words, c.Field)
		} else {
			words = append(words, c.Values...)
		}
	}
	if len(by) > 0 {
		names, _ := LabelNames(by)
		words = append(append(words, "by"), names...)
	}
	title := notInNames.ReplaceAllString(strings.ToLower(strings.Join(words, " ")), "_")
	return strings.TrimRight(title[:min(len(title), 54)], "_")
}

// add appends a definition under a name that is still free, so that applying it replaces nothing.
func (l *live) add(title string, d metric.Definition) {
	isTaken := func(other metric.Definition) bool { return other.Name == d.Name }
	d.Name = title
	for n := 2; l.set.Lookup(d.Name) != nil || slices.ContainsFunc(l.definitions, isTaken); n++ {
		d.Name = title + "_" + strconv.Itoa(n)
	}
	l.definitions = append(l.definitions, d)
}

func (l *live) addMetric(title string, m *metric.Metric) (err error) {
	on, each, _ := strings.Cut(m.On, ", each ")
	d := metric.Definition{Help: m.Help, Unit: m.Unit, On: on, Each: each, Value: m.Written,
		Grace: window.FormatSpan(m.Grace), MaxSeries: m.MaxSeries}
	for _, w := range m.Windows {
		d.Windows = append(d.Windows, metric.WindowDefinition{Every: w.Name, Keep: window.FormatSpan(w.Retention)})
	}

	for _, entry := range l.by {
		name, source := expr.CutName(entry)
		if !expr.IsName(entry) {
			if source, err = fieldsOf(source, tableOf(m)); err != nil {
				return err
			}
			entry = name + "=" + source
		}
		d.Labels = append(d.Labels, entry)
	}
	if m.Unit == metric.Money {
		d.Labels = addOnce(d.Labels, facts.Currency)
	}

	d.Where, err = l.conditionOf(m)
	l.add(title, d)
	return err
}

func (l *live) addRatio(title string, m *metric.Metric) error {
	parts := slices.Concat(m.Derived.Over, m.Derived.Under)
	if slices.ContainsFunc(parts, func(p metric.Part) bool { return p.Sum && p.Metric.Unit == metric.Money }) {
		l.by = addOnce(l.by, facts.Currency)
	}
	var added []*metric.Metric // in the order of their definitions
	var defined []metric.PartDefinition
	for _, p := range parts {
		if slices.Contains(l.by, p.Label) {
			return fmt.Errorf("a windowed metric can't split %s by %s, which defines it", m.Name, p.Label)
		}
		if !slices.Contains(added, p.Metric) {
			if err := l.addMetric(title+"_part", p.Metric); err != nil {
				return err
			}
			added = append(added, p.Metric)
		}
		d := &l.definitions[slices.Index(added, p.Metric)]
		part := metric.PartDefinition{Metric: d.Name, Of: "count"}
		if p.Sum {
			part.Of = "sum"
		} else if p.Distinct {
			part.Of = ""
		}
		if p.Label != "" {
			d.Labels, part.Where = addOnce(d.Labels, p.Label), p.Label+` == "`+p.Value+`"`
		}
		defined = append(defined, part)
	}
	over := len(m.Derived.Over)
	l.add(title, metric.Definition{Help: m.Help, Unit: m.Unit,
		Ratio: &metric.RatioDefinition{Over: defined[:over], Under: defined[over:]}})
	return nil
}

// conditionOf returns a metric's own condition together with the question's.
func (l *live) conditionOf(m *metric.Metric) (string, error) {
	var parts []string
	tests, rest := m.Where()
	for _, t := range tests {
		parts = append(parts, equality(t.Name, t.Values, t.Negate))
	}
	for _, e := range rest {
		parts = append(parts, "("+e.String()+")")
	}

	for _, c := range l.where {
		source := c.Field
		switch c.Operator {
		case facts.Is, facts.IsNot:
			source = equality(c.Field, c.Values, c.Operator == facts.IsNot)
			if f := fieldOf(c.Field, tableOf(m).Bit()); f == nil || f.Name == c.Field {
				parts = append(parts, source)
				continue
			}
		case facts.Contains:
			return "", fmt.Errorf("a windowed metric can't search text; select values of %s instead", c.Field)
		case facts.Less, facts.AtMost, facts.Greater, facts.AtLeast:
			source = c.Field + " " + string(c.Operator) + " " + c.Values[0]
		}
		part, err := fieldsOf(source, tableOf(m))
		if err != nil {
			return "", err
		}
		parts = append(parts, "("+part+")")
	}
	return strings.Join(parts, " and "), nil
}

// equality writes the test that a field has one of some values, or none of them.
func equality(name string, values []string, negate bool) string {
	if others := without(values, metric.None); len(others) < len(values) {
		switch {
		case len(others) == 0 && negate:
			return "known(" + name + ")"
		case len(others) == 0:
			return "not known(" + name + ")"
		case negate:
			return "known(" + name + ") and " + equality(name, others, true)
		}
		return "(not known(" + name + ") or " + equality(name, others, false) + ")"
	}

	written := slices.Clone(values)
	if f := fieldOf(name, ^field.Tables(0)); f == nil || f.Type == expr.Text {
		for i, value := range values {
			written[i] = strconv.Quote(value)
		}
	}
	if len(values) == 1 {
		return name + map[bool]string{false: " == ", true: " != "}[negate] + written[0]
	}
	return name + map[bool]string{false: " in [", true: " not in ["}[negate] + strings.Join(written, ", ") + "]"
}

// fieldsOf is the inverse of columnsOf: it writes an expression on a table with the fields of metrics.
func fieldsOf(source string, t facts.Table) (string, error) {
	checker := expr.Checker[*field.Field]{Bind: func(e *metric.Expression) error {
		e.Binding = fieldOf(e.Str, t.Bit())
		if e.Binding == nil {
			return expr.Errorf(e.At, "only the facts have %s", e.Str)
		}
		e.Type = e.Binding.Type
		return nil
	}}
	e, err := checker.Parse(source)
	if err != nil {
		return "", fmt.Errorf("a windowed metric can't count this: %w", err)
	}
	return e.Format(func(e *metric.Expression) string { return e.Binding.Name }), nil
}

// fieldOf returns the field of metrics that a column of some tables has, or nil.
func fieldOf(column string, in field.Tables) *field.Field {
	for _, f := range field.All(field.Metrics) {
		if f.Column.Name == column && f.Column.In&in != 0 {
			return f
		}
	}
	return nil
}
