package facts

import (
	"math"
	"slices"
	"strconv"

	"weir/internal/domain/expr"
	"weir/internal/domain/rule"
	"weir/internal/event"
)

// ownDecimals is the precision of custom numbers.
const ownDecimals = expr.Decimals

// computed lists the fields that queries work out themselves.
var computed = []string{"hour_of_day", "weekday", "month", "customer_type", "first_order_month",
	"months_since_first_order"}

// ColumnOf returns the column for a field of metrics. Both have the same name, except that a custom field gets the
// prefix own_ if the tables need its name.
func ColumnOf(field string) string {
	if event.AttributeOf(field) == nil {
		return field
	}
	l := newFieldTable()
	builtIn := slices.Concat(l.ofOrder(), l.states(), l.ofTable(Orders), l.ofTable(Items), l.ofTable(Events))
	isSame := func(d definition) bool { return d.Name == field }
	if slices.Contains(computed, field) || slices.ContainsFunc(builtIn, isSame) {
		for event.AttributeOf(field) != nil {
			field = "own_" + field
		}
	}
	return field
}

func ownColumns() (all []definition) {
	for _, a := range event.Attributes() {
		d := text(ColumnOf(a.Name), a.Help, func(r *row) string { return r.Order.Attribute(a.Name) })
		switch a.Type {
		case event.AttributeBool:
			d = d.asFlag()
		case event.AttributeNumber:
			d = integer(d.Name, Number, a.Help, func(r *row) int64 { return scaled(r.Order.Attribute(a.Name)) })
			d.Decimals = ownDecimals
		}
		d.Personal = rule.IsPersonalField(a.Name) && (a.Name != "card_brand" || !a.IsLookedUp())
		all = append(all, d)
	}
	return all
}

// scaled parses a custom number. It returns Missing if there is none, or if it is too large.
func scaled(number string) int64 {
	if number == "" {
		return Missing
	}
	n, err := strconv.ParseFloat(number, 64)
	n = math.Round(n * math.Pow10(ownDecimals))
	return known(int64(n), err == nil && math.Abs(n) < math.MaxInt64)
}
