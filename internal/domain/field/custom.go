package field

import (
	"strconv"

	"weir/internal/domain/expr"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// The custom fields that hold an order's total in the base currency, if there are exchange rates.
const (
	BaseTotal    = "base_total"
	BaseCurrency = "base_currency"
)

// custom returns the row for one of the shop's own fields.
func custom(a event.Attribute) *Field {
	f := &Field{Name: a.Name, Help: a.Help, Input: a.Name, For: both, On: Anything, FixedOn: Anything | Funnel,
		IsCustom: true, Column: Column{In: everywhere, Name: a.Name}}
	text := func(facts *Facts, _ *table.Item) string { return facts.Order.Attribute(a.Name) }

	switch a.Type {
	case event.AttributeNumber:
		f.Type = expr.Number
		f.Fraction = func(facts *Facts, _ *table.Item) (float64, bool) { return event.ParseNumber(text(facts, nil)) }
	case event.AttributeBool:
		f.Type = expr.Bool
		f.Integer = func(facts *Facts, _ *table.Item) (int64, bool) {
			yes, err := strconv.ParseBool(text(facts, nil))
			if yes {
				return 1, true
			}
			return 0, err == nil
		}
	default:
		f.Type, f.Text = expr.Text, text
	}
	return f
}
