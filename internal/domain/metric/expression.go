package metric

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/lib/spelling"
)

// Expression is a checked expression of a metric.
type Expression = expr.Node[*field.Field]

// subject is what an expression is evaluated on. The item is nil unless the metric counts lines.
type subject struct {
	facts *Facts
	item  *table.Item
}

// compiler turns expressions into closures.
var compiler = expr.Filter[*field.Field, subject]{
	NumberField: func(f *field.Field) expr.NumberFunc[subject] {
		get := f.Number()
		if f.IsCustom && f.Type == expr.Number { // the facts keep no more decimals, and both must agree
			scale := math.Pow10(expr.Decimals)
			return func(s subject) (float64, bool) {
				n, ok := get(s.facts, s.item)
				return math.Round(n*scale) / scale, ok
			}
		}
		return func(s subject) (float64, bool) { return get(s.facts, s.item) }
	},
	TextField: func(f *field.Field) func(subject) string {
		get := f.Labelled()
		return func(s subject) string { return get(s.facts, s.item) }
	},
	Exponent: func() func(subject) (int, bool) {
		return func(s subject) (int, bool) { return event.Exponent(s.facts.MetricCurrency()) }
	},
}

// parse checks an expression on the source's fields. It starts at the given rune of its key's text.
func (s source) parse(text string, start int) (*Expression, error) {
	checker := expr.Checker[*field.Field]{Bind: s.bind, Verify: func(e *Expression) error {
		return expr.Normalize(e, func(f *field.Field, text string) (string, error) {
			return field.Constant(f.Input, text)
		})
	}}
	e, err := checker.Parse(text)
	if err == nil && e.Op != expr.OpField {
		err = checkPersonal(e)
	}
	if wrong, ok := err.(*expr.Error); ok {
		wrong.At += start
	}
	return e, err
}

func (s source) bind(e *Expression) error {
	e.Binding = s.field(e.Str)
	if e.Binding != nil {
		e.Type = e.Binding.Type
		return nil
	}

	var names []string
	for _, f := range s.fields() {
		names = append(names, f.Name)
	}
	unknown := &expr.Error{At: e.At, Name: e.Str, Similar: cmp.Or(s.advice(e.Str), spelling.Suggest(e.Str, names))}
	unknown.Message = fmt.Sprintf("%q is not available on %s%s", e.Str, s, cmp.Or(unknown.Similar,
		"; choose from "+strings.Join(names, ", ")+", or declare a custom field in attributes"))
	return unknown
}

// EachItemAdvice ends the error about a line's field in a metric that doesn't count lines.
const EachItemAdvice = `it is computed per item, so use "each: item"`

// advice says how to get at a field that the source doesn't have, or returns "".
func (s source) advice(name string) string {
	perLine, whole := s, s
	perLine.each, perLine.sellers, whole.each = true, false, false
	switch {
	case name == field.BaseTotal:
		return "; it requires exchange rates, so set enrich.rates_file"
	case name == "order_id":
		return "; for a value of each order, write an output of orders, or ask `weir query items --by order_id`"
	case name == "amount":
		return "; it is only available on payment events and on lines, so write total for the order's"
	case s.field("order."+name) != nil:
		return "; write order." + name
	case s.field("item."+name) != nil:
		return "; write item." + name + ", which is for all of the line's units"
	case perLine.field(name) != nil && !s.funnel && !s.event.IsAccount():
		return "; " + EachItemAdvice
	case whole.field(name) != nil:
		return `; it is about the whole order, so remove "each"`
	case field.BuiltInOfRules(name) != nil && field.BuiltInOfRules(name).Privacy() != event.Kept &&
		field.BuiltInOfRules(name).Privacy() != event.Unknown:
		return "; an erasure removes it, so metrics can't read it. Count it with a feature, and alert with a rule"
	}
	return ""
}

// checkPersonal allows a personal field only in a test for equality. An erasure replaces its values, but keeps those
// that such tests name. Anything else could no longer be taken back, and might store a part of the value in a label.
func checkPersonal(e *Expression) error {
	q, isTest := e.Equality()
	switch {
	case isTest && q.Field.Str != field.Customer:
		return nil
	case e.Op == expr.OpField && e.Binding.Privacy() == event.Personal:
		return personalInExpression(e)
	}
	for _, kid := range e.Kids {
		if err := checkPersonal(kid); err != nil {
			return err
		}
	}
	return nil
}

func personalInExpression(e *Expression) error {
	if e.Str == field.Customer {
		return expr.Errorf(e.At, "customer only works in distinct(customer); write customer_id")
	}
	fix := ""
	if e.Binding.IsCustom {
		fix = "; if it isn't, list its values in attributes"
	}
	return expr.Errorf(e.At, "%s is personal, so an expression can only test it with ==, !=, in and known()%s", e.Str,
		fix)
}

// isWhole reports whether a number has no decimals.
func isWhole(e *Expression) bool {
	return e.IsWhole(func(f *field.Field) bool { return f.Fraction == nil })
}

// decimalsOf returns how many decimals of an expression's unit its integers have. Money is in minor units.
func decimalsOf(e *Expression) int {
	switch {
	case e.Type == expr.Duration:
		return secondDecimals
	case !isWhole(e):
		return expr.Decimals
	}
	return 0
}

// secondDecimals makes milliseconds of seconds.
const secondDecimals = 3

// integerOf compiles anything but a string or a condition to what cells hold.
func integerOf(e *Expression) field.IntegerFunc {
	if e.Op == expr.OpField && e.Binding.Integer != nil { // faster, and exact at any size
		return e.Binding.Integer
	}

	scale := 1.0
	if !isWhole(e) {
		scale = math.Pow10(expr.Decimals)
	}
	get := compiler.Integer(e, scale)
	return func(f *Facts, item *table.Item) (int64, bool) { return get(subject{f, item}) }
}

// labelOf compiles an expression to the value of a label, or of an entry of a set or top list.
func labelOf(e *Expression) (field.TextFunc, error) {
	switch {
	case e.Op == expr.OpField && (isLabel(e.Binding) || e.Type == expr.Text):
		return e.Binding.Labelled(), nil
	case e.Type == expr.Text || e.Type == expr.Bool:
		get := compiler.Label(e)
		return func(f *Facts, item *table.Item) string { return get(subject{f, item}) }, nil
	case e.Type != expr.Number:
		return nil, expr.Errorf(e.At, `%s is %s, which has too many values; compare it, as in total > 100 ? "large" : `+
			`"small"`, e.Text, e.Type)
	}

	get, decimals := integerOf(e), decimalsOf(e)
	return func(f *Facts, item *table.Item) string {
		if n, ok := get(f, item); ok {
			return FormatDecimal(n, decimals)
		}
		return ""
	}, nil
}

// FormatDecimal writes an integer that has some decimals, without trailing zeros.
func FormatDecimal(n int64, decimals int) string {
	text := string(event.AppendMajor(nil, n, decimals))
	if decimals == 0 {
		return text
	}
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}
