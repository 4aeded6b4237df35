package metric

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/lib/spelling"
)

// ValueForm is a way to write a definition's value.
type ValueForm struct{ Text, Help string }

// ValueForms lists all of them.
var ValueForms = []ValueForm{
	{"count", "The number of events, items or sessions."},
	{"sum(X)", "The sum of a number, an amount or a duration, as in `sum(total)` or `sum(price*quantity)`."},
	{"avg(X)", "Its exact mean."},
	{"min(X), max(X)", "Its least and its greatest value."},
	{"p95(X)", "A percentile, from `p0` to `p100`."},
	{"quantiles(X)", "Its distribution. The value is the median, and each query can choose other percentiles."},
	{"distinct(X)", "The number of different values. `distinct(customer)` counts customer ids, and guests by their " +
		"email hash."},
	{"top(X by count)", "The most frequent values."},
	{"top(X by quantity)", "The values that have the most units, or the most of another whole number."},
	{"count(if CONDITION) / count", "The share of the events that meet a condition."},
	{"quantiles(seconds of session)", "The length of sessions, with `session`. `min`, `max` and `p95` work too."},
}

// spellings has the arguments that aren't expressions, without their spaces, and the fields that they stand for.
var spellings = map[string]string{
	"price*quantity": field.LineAmount, "quantity*price": field.LineAmount, "(price-cost)*quantity": field.Margin,
	"secondssincecreated": "order_age",
}

const sessionLength = "seconds of session"

// value is what a metric computes.
type value struct {
	meaning  string      // canonical; the metric's hash depends on it
	argument *Expression // the number that it adds up or ranks by; nil if it only counts
	entry    *Expression // what distinct and top are of

	number    field.IntegerFunc
	text      field.TextFunc
	isAverage bool // its rows are those of a sum
	isInBase  bool // it is of base_total, so its currency is the base currency
}

// Arguments returns the number that the metric adds up or ranks by, and the value of distinct or top. Either may be
// nil.
func (m *Metric) Arguments() (number, entry *Expression) { return m.argument, m.entry }

// IsInBase reports whether the metric's money is in the base currency, whatever that of its orders.
func (m *Metric) IsInBase() bool { return m.isInBase }

// compileValue sets the metric's kind, unit and value. It returns the condition after `if`, if there is one.
func (m *Metric) compileValue(text string, hasSession bool) (condition *Expression, err error) {
	a, isShare, err := parseAggregate(text)
	if err != nil {
		return nil, err
	}
	if a.If != "" {
		if condition, err = m.source.parse(a.If, a.IfAt); err == nil {
			err = condition.Require(expr.Bool)
		}
		if err != nil {
			return nil, err
		}
	}

	unit := ""
	switch {
	case isShare:
		m.compileShare(condition)
		unit, condition = "ratio", nil
	case a.Function == "count" && a.Argument == "":
		m.Kind, m.meaning = Count, "count"
	case a.Function == "count":
		err = expr.Errorf(a.ArgumentAt, "count takes no field; write count, count(if known(X)) or distinct(X)")
	case a.Function == "distinct" || a.Function == "top":
		err = m.compileEntries(a)
	default:
		unit, err = m.compileNumber(a, hasSession)
	}
	if err != nil {
		return nil, err
	}
	return condition, cmp.Or(m.checkKind(text, hasSession), m.setUnit(text, unit))
}

// parseAggregate splits a value. The only quotient that it accepts is count(if CONDITION) / count.
func parseAggregate(text string) (a expr.Aggregate, isShare bool, err error) {
	over, under, isShare := expr.Cut(text, "/")
	a, ok := expr.ParseAggregate(over)
	if isShare && (a.Function != "count" || a.Argument != "" || a.If == "" || strings.TrimSpace(under) != "count") {
		return a, false, fmt.Errorf("%q is not supported; write avg(X) or count(if CONDITION) / count, "+
			`or divide two metrics under "ratio"`, text)
	}

	functions := append(slices.Clone(expr.AggregateNames), "quantiles", "top")
	if _, isPercentile := expr.Percentile(a.Function); !ok || !isPercentile && !slices.Contains(functions, a.Function) {
		var forms []string
		for _, f := range ValueForms {
			forms = append(forms, f.Text)
		}
		return a, false, fmt.Errorf("%q is not supported; choose from %s%s", text, strings.Join(forms, ", "),
			spelling.Suggest(a.Function, functions))
	}
	return a, isShare, nil
}

// compileShare makes the metric the average of 1 where a condition holds, and 0 elsewhere.
func (m *Metric) compileShare(condition *Expression) {
	m.argument = &Expression{Op: expr.OpChoice, Type: expr.Number,
		Kids: []*Expression{condition, {Type: expr.Number, Num: 1}, {Type: expr.Number}}}
	m.Kind, m.isAverage, m.number = Sum, true, integerOf(m.argument)
	m.meaning = "avg(" + m.argument.String() + ")"
}

// compileEntries compiles distinct(X) or top(X by WEIGHT).
func (m *Metric) compileEntries(a expr.Aggregate) (err error) {
	of, weight, hasWeight := expr.Cut(a.Argument, " by ")
	if hasWeight != (a.Function == "top") {
		return errors.New("this is not supported; write distinct(X), top(X by count) or top(X by quantity)")
	}
	if m.entry, err = m.source.parse(of, a.ArgumentAt); err != nil {
		return err
	}
	if m.text, err = labelOf(m.entry); err != nil {
		return err
	}

	m.Kind, m.Of = Distinct, m.entry.String()
	m.meaning = "distinct(" + m.Of + ")"
	if m.countsCustomers() {
		m.meaning = "distinct(customer_id)" // a metric keeps its history when it starts to include guests
	}
	if a.Function == "distinct" {
		return nil
	}
	if m.countsCustomers() { // an erasure wouldn't find a guest's entries
		return personalInExpression(m.entry)
	}

	m.Kind, m.meaning = Top, "top("+m.Of+" by count)"
	if strings.TrimSpace(weight) == "count" {
		m.number = func(*Facts, *table.Item) (int64, bool) { return 1, true }
		return nil
	}
	if m.argument, err = m.source.parse(weight, a.ArgumentAt+utf8.RuneCountInString(of+" by ")); err != nil {
		return err
	}
	if m.argument.Type != expr.Number || !isWhole(m.argument) {
		return fmt.Errorf("top ranks by count or by a whole number; to rank by %s, write sum(%[1]s) with the label "+
			"%s, and query each window with top", strings.TrimSpace(weight), m.Of)
	}
	m.number, m.meaning = integerOf(m.argument), "top("+m.Of+" by "+m.argument.String()+")"
	return nil
}

func (m *Metric) countsCustomers() bool {
	return m.entry != nil && m.entry.Op == expr.OpField && m.entry.Str == field.Customer && !m.entry.Binding.IsCustom
}

// compileNumber compiles the functions of a number, and returns their unit.
func (m *Metric) compileNumber(a expr.Aggregate, hasSession bool) (unit string, err error) {
	m.Kind, m.isAverage = Quantiles, a.Function == "avg"
	switch quantile, isPercentile := expr.Percentile(a.Function); {
	case a.Function == "sum" || m.isAverage:
		m.Kind = Sum
	case a.Function == "max":
		m.Quantile = new(1.0)
	case a.Function == "min" || isPercentile:
		m.Quantile = &quantile
	}

	m.meaning = a.Function + "(" + a.Argument + ")"
	if isLength := a.Argument == sessionLength; isLength || hasSession {
		m.Decimals = secondDecimals
		if isLength != hasSession || m.Kind != Quantiles {
			return "", fmt.Errorf("%s is not supported here; sessions have count and quantiles(%s), which needs "+
				"\"session\"",
				m.meaning, sessionLength)
		}
		return Seconds, nil
	}

	spelled := spellings[strings.ReplaceAll(a.Argument, " ", "")]
	if m.argument, err = m.source.parse(cmp.Or(spelled, a.Argument), a.ArgumentAt); err != nil {
		return "", respell(spelled, a, err)
	}
	e := m.argument
	if spelled == "" {
		m.meaning = a.Function + "(" + e.String() + ")"
	}
	m.isInBase = e.Op == expr.OpField && e.Str == field.BaseTotal
	if !e.Type.Adds() && !m.isInBase {
		return "", expr.Errorf(a.ArgumentAt, "%s requires a number, amount or duration, but %s is %s", a.Function,
			e.Text, e.Type)
	}

	m.number, m.Decimals = integerOf(e), decimalsOf(e)
	switch {
	case m.isInBase:
		m.number, m.Decimals = baseTotal, 0
		return Money, m.checkRepeats(a)
	case m.meaning == "sum(amount)" && m.source.stream() == field.Payments: // one without an amount still counts
		amount := m.number
		m.number = func(f *Facts, item *table.Item) (int64, bool) {
			minor, _ := amount(f, item)
			return minor, true
		}
	}
	return map[expr.Type]string{expr.Money: Money, expr.Duration: Seconds}[e.Type], m.checkRepeats(a)
}

// respell gives an error about a spelled argument the user's words.
func respell(spelled string, a expr.Aggregate, err error) error {
	if wrong, ok := err.(*expr.Error); ok && spelled != "" {
		wrong.Message = strings.Replace(wrong.Message, `"`+spelled+`"`, a.Argument, 1)
	}
	return err
}

func baseTotal(f *Facts, _ *table.Item) (int64, bool) {
	text := f.Order.Attribute(field.BaseTotal)
	minor, _ := event.ParseAmountValue(text, f.Order.Attribute(field.BaseCurrency))
	return minor, text != ""
}

// checkRepeats refuses a sum of the order's money that would count it once for each line, payment or parcel.
func (m *Metric) checkRepeats(a expr.Aggregate) error {
	if a.Function != "sum" || m.source.stream() == field.Orders && !m.source.each {
		return nil
	}

	isOfOrder := m.isInBase
	for e := range m.argument.All {
		if e.Op == expr.OpField && e.Type == expr.Money && m.argument.Type == expr.Money {
			if e.Binding.Scope != field.OfOrder {
				return nil
			}
			isOfOrder = true
		}
	}
	if isOfOrder {
		return fmt.Errorf(`%s is only available on order events, without "each", because it would count an order `+
			`several times; use sum(amount), or "on: order.created" with a condition such as "where: paid"`, m.meaning)
	}
	return nil
}

func (m *Metric) checkKind(text string, hasSession bool) error {
	switch {
	case m.source.funnel && m.Kind != Count:
		return errors.New("funnel only supports count, because an order can drop out of a stage")
	case m.source.unanswered && m.Kind != Count:
		return errors.New(unanswered + " only supports count, because the result may still arrive")
	case hasSession && m.Kind != Count && m.Kind != Quantiles:
		return fmt.Errorf("sessions do not support %s; use count or quantiles(%s)", text, sessionLength)
	}
	return nil
}

// setUnit checks the declared unit against the one that follows from the value, which may be "".
func (m *Metric) setUnit(text, unit string) error {
	switch {
	case unit == "" && (m.Unit == Money || m.Unit == Seconds):
		return fmt.Errorf("%s cannot have the unit %s", text, m.Unit)
	case unit != "" && m.Unit != "" && m.Unit != unit:
		return fmt.Errorf("the unit of %s is %s, not %s", text, unit, m.Unit)
	}
	m.Unit = cmp.Or(unit, m.Unit)
	return nil
}

// Scale returns how many of a cell's integers make one of the metric's unit. That of money is the minor unit.
func (m *Metric) Scale() float64 { return math.Pow10(m.Decimals) }

// shown returns the metric as queries see it. An average is then the ratio of its own rows' sum and count, so it is
// merged, converted and cut into days as exactly as those are.
func (m *Metric) shown() *Metric {
	if m == nil || m.average == nil {
		return m
	}
	return m.average
}

// addAverage prepares what shown returns. Call it when the metric is otherwise complete.
func (m *Metric) addAverage() {
	average := *m
	average.Kind = Ratio
	average.Derived = &Derived{Over: []Part{{Metric: m, Sum: true}}, Under: []Part{{Metric: m}}}
	m.average = &average
}

// Rows returns the metric that has the rows under this one's name. That is nil for a ratio of other metrics, and the
// sum for an average.
func (m *Metric) Rows() *Metric {
	switch {
	case m == nil || m.Derived == nil:
		return m
	case m.isAverage:
		return m.Derived.Over[0].Metric
	}
	return nil
}

// IsAverage reports whether the metric's value is the mean of its rows.
func (m *Metric) IsAverage() bool { return m.isAverage }
