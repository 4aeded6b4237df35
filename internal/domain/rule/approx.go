package rule

import (
	"cmp"
	"math"
	"slices"

	"weir/internal/domain/enrich"
	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// approxName is the name of the function that converts money, as in approx(total, "EUR"). It isn't in `functions`,
// because that would reserve the name, and a custom field may already have it.
const approxName = "approx"

// approx checks a conversion, and replaces its second argument with the exchange rate. The rate is a value of the
// event, so it travels to the entity if the amount is a feature.
func (c *checker) approx(e *node) (*node, error) {
	if len(e.Kids) != 2 || e.Kids[0].Type != Money || !e.Kids[1].IsLiteral() || e.Kids[1].Type != Text {
		return nil, expr.Errorf(e.At, `approx requires an amount of money and a currency, as in approx(total, "EUR")`)
	}
	to, err := event.ParseConstant("currency", e.Kids[1].Str)
	if err != nil {
		return nil, expr.Errorf(e.Kids[1].At, "%v", err)
	}
	rate := &field.Field{Type: Number, On: field.AnyOrder,
		Fraction: func(f *Facts, _ *table.Item) (float64, bool) { return exchangeRate(frameOf(f), to) }}
	e.Kids[1] = &node{Op: expr.OpField, Type: Number, Str: "currency", Sign: to, Text: e.Kids[1].Text, At: e.Kids[1].At,
		Binding: binding{field: rate}}
	e.Op, e.Type, e.Str, e.Binding.kind = opApprox, Number, to, e.Kids[0].Binding.kind
	return e, nil
}

// approx compiles a conversion. It rounds to minor units, so that an amount at a threshold equals that threshold.
func (m *maker) approx(e *node) numFn {
	amount, rate, unit := m.Number(e.Kids[0]), m.Number(e.Kids[1]), minorPerMajor(e.Str)
	return func(f *frame) (float64, bool) {
		minor, ok := amount(f)
		if !ok {
			return 0, false
		}
		factor, ok := rate(f)
		return math.Round(minor*factor) / unit, ok
	}
}

func minorPerMajor(currency string) float64 {
	digits, _ := event.Exponent(currency)
	return math.Pow10(digits)
}

// cachedRate is the last result of exchangeRate, with its arguments.
type cachedRate struct {
	order    *table.Order
	from, to string
	rate     float64
	isKnown  bool
}

// rateTo returns exchangeRate's result, and keeps it, because dozens of conditions convert each event's amount.
func (f *frame) rateTo(to string) (rate float64, known bool) {
	c := &f.lastRate
	if c.to != to || c.from != f.currency || c.order != f.facts.Order {
		*c = cachedRate{order: f.facts.Order, from: f.currency, to: to}
		c.rate, c.isKnown = exchangeRate(f, to)
	}
	return c.rate, c.isKnown
}

// exchangeRate returns the value of one minor unit of the event's currency, in minor units of another.
func exchangeRate(f *frame, to string) (rate float64, known bool) {
	if f.currency == to {
		return 1, true
	}
	if rate, known = configuredRate(f.facts.Order, f.currency, to); known {
		return rate, true
	}
	from := enrich.PerEuro(f.currency) * math.Pow10(f.digits)
	if from == 0 {
		return 0, false
	}
	return enrich.PerEuro(to) * minorPerMajor(to) / from, true
}

// minBaseTotal is the smallest base_total, in minor units, whose rounding leaves a usable rate.
const minBaseTotal = 100

// configuredRate returns the rate at which the order's first total became its base_total.
func configuredRate(o *table.Order, from, to string) (rate float64, known bool) {
	i := slices.IndexFunc(o.Entries, func(e *table.Entry) bool {
		return statesTotal(e, from) && e.AmountMinor > 0
	})
	if i < 0 || o.Entries[i].Attribute(enrich.BaseCurrency) != to {
		return 0, false
	}
	base, ok := event.ParseAmountValue(o.Entries[i].Attribute(enrich.BaseTotal), to)
	return float64(base) / float64(o.Entries[i].AmountMinor), ok && base >= minBaseTotal
}

// approxCurrency returns the currency of a number that is a converted amount, or "" for any other expression.
func approxCurrency(e *node) string {
	switch e.Op {
	case opApprox:
		return e.Str
	case opReading:
		if value := e.Binding.reading.series.value; value != nil && e.Binding.reading.Agg != Count &&
			e.Binding.reading.Agg != Distinct {
			return approxCurrency(value)
		}
	case expr.OpNegate, expr.OpCall:
		return approxCurrency(e.Kids[0])
	case expr.OpArith:
		l, r := approxCurrency(e.Kids[0]), approxCurrency(e.Kids[1])
		if isRatio := e.Sign == "/" && r != ""; !isRatio && e.Type == Number {
			return cmp.Or(l, r)
		}
	}
	return ""
}
