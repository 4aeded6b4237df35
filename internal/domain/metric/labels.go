package metric

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// Labels are the labels of a definition. One that is computed is written as name=expression.
type Labels []string

// UnmarshalYAML also takes {name: expression} for a computed label.
func (l *Labels) UnmarshalYAML(node ast.Node) error {
	var entries []any
	if err := yaml.NodeToValue(node, &entries); err != nil {
		return err
	}

	*l = make(Labels, len(entries))
	for i, entry := range entries {
		computed, isMap := entry.(map[string]any)
		if !isMap {
			(*l)[i] = fmt.Sprint(entry)
		} else if len(computed) != 1 {
			return errors.New("write each computed label as {name: expression}, with quotes around an expression " +
				"that has commas, colons or brackets")
		}
		for name, source := range computed {
			(*l)[i] = fmt.Sprint(name, "=", source)
		}
	}
	return nil
}

// find returns how the label with a name is written, or else that name.
func (l Labels) find(name string) string {
	for _, written := range l {
		if own, _ := expr.CutName(written); own == name {
			return written
		}
	}
	return name
}

const currencyLabel = "currency"

// ErrNeedsCurrency is the mistake of a metric of money without that label.
var ErrNeedsCurrency = errors.New("sums of money require the currency label, so that currencies are never mixed")

func (m *Metric) compileLabels(labels Labels) error {
	if len(labels) > maxLabels {
		return fmt.Errorf("too many labels: %d (maximum %d)", len(labels), maxLabels)
	}
	for _, written := range labels {
		name, source := expr.CutName(written)
		get, err := m.compileLabel(name, source)
		if err != nil {
			return err
		}
		if slices.Contains(m.Labels, name) {
			return fmt.Errorf("duplicate label %s", name)
		}
		m.Labels, m.labels = append(m.Labels, name), append(m.labels, get)
	}

	if m.Unit == Money && !slices.Contains(m.Labels, currencyLabel) {
		return ErrNeedsCurrency
	}
	return nil
}

func (m *Metric) compileLabel(name, source string) (field.TextFunc, error) {
	own := m.source.field(name)
	switch isPlain := name == source; {
	case isPlain && name == currencyLabel && own != nil && m.currency() != "":
		return currencies[m.currency()], nil
	case isPlain && expr.IsName(name) && (own == nil || isLabel(own)):
		f, err := m.source.label(name)
		if err != nil {
			return nil, err
		}
		m.reads = append(m.reads, f)
		return f.Labelled(), nil
	case isPlain && !validName(name) && (own != nil || !expr.IsName(name)):
		return nil, fmt.Errorf("%q needs a name; write NAME=%s", name, name)
	case !isPlain && (!validName(name) || isTaken(name)):
		return nil, fmt.Errorf("%q can't name a computed label; use lowercase letters, digits and _, "+
			"and a name that no field has", name)
	}

	e, err := m.source.parse(source, 0)
	if err == nil && e.Op == expr.OpField { // erasures and masks find personal labels by their names
		err = checkPersonal(e)
	}
	var get field.TextFunc
	if err == nil {
		get, err = labelOf(e)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, expr.Located(source, err))
	}
	m.computed = append(m.computed, computedLabel{name, e})
	return get, nil
}

// isTaken reports whether masks, erasures or the API give a label's name a meaning of their own.
func isTaken(name string) bool {
	isField := func(f *field.Field) bool { return f.Name == name && (isLabel(f) || name == field.Customer) }
	return slices.ContainsFunc(field.All(field.Metrics), isField) || IsPersonalLabel(name)
}

// IsPersonalLabel reports whether the values of a label or column are personal data. Labels leave out the object that
// their field is in, so bin is card.bin, unless a custom field has that name.
func IsPersonalLabel(name string) bool {
	for _, object := range []string{"", "client.", "card."} {
		if privacy := event.PrivacyOf(object + name); privacy != event.Unknown {
			return privacy == event.Personal
		}
	}
	return false
}

// computedLabel is a label that isn't stored under a field's name.
type computedLabel struct {
	name       string
	expression *Expression
}

// HasComputedLabels reports whether a label of the metric is an expression, or a field that isn't a plain label.
func (m *Metric) HasComputedLabels() bool { return len(m.computed) > 0 }

// computedText returns the canonical text of the computed labels, in any order.
func (m *Metric) computedText() string {
	var all []string
	for _, c := range m.computed {
		all = append(all, "|"+c.name+"="+c.expression.String())
	}
	slices.Sort(all)
	return strings.Join(all, "")
}

// currencies has the other ways to read the label currency.
var currencies = map[string]field.TextFunc{
	"base":  func(f *Facts, _ *table.Item) string { return f.Order.Attribute(field.BaseCurrency) },
	"money": func(f *Facts, _ *table.Item) string { return f.MetricCurrency() },
}

// currency returns the key in currencies for the metric's money, or "". A payment may lack a currency, and still have
// its order's total.
func (m *Metric) currency() string {
	switch {
	case m.isInBase:
		return "base"
	case m.Unit == Money && m.source.stream() == field.Payments && m.meaning != "sum(amount)":
		return "money"
	}
	return ""
}
