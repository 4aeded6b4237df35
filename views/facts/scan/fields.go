package scan

import (
	"slices"
	"time"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/views/facts"
)

// The computed fields.
const (
	hourOfDay        = "hour_of_day"
	weekday          = "weekday"
	month            = "month"
	customerType     = "customer_type"
	firstOrderMonth  = "first_order_month"
	monthsSinceFirst = "months_since_first_order"
)

var computedFields = []facts.Column{
	{Name: hourOfDay, Kind: facts.Number, Help: "hour of the day, from 0 to 23"},
	{Name: weekday, Kind: facts.Text, Help: "day of the week, such as Monday"},
	{Name: month, Kind: facts.Text, Help: "calendar month, such as 2026-01"},
	{Name: customerType, Kind: facts.Text, Help: "new up to a customer's first purchase, and returning after it",
		Details: "The first is the oldest order in the facts that isn't a `failed_try`, so an import can change it."},
	{Name: firstOrderMonth, Kind: facts.Text, Help: "month of the customer's first order"},
	{Name: monthsSinceFirst, Kind: facts.Number, Help: "calendar months from the customer's first order to this one"},
}

// Fields returns a table's stored and computed fields. A shop's own field hides a computed one of the same name.
func Fields(schema *facts.Schema, t facts.Table) []facts.Column {
	fields := slices.Clone(schema.Columns[t])
	for _, c := range computedFields {
		if schema.Index(t, c.Name) < 0 {
			fields = append(fields, c)
		}
	}
	if c, ok := baseProductOf(schema, t); ok {
		fields = append(fields, c)
	}
	return fields
}

// HasField reports whether Fields has one with a name.
func HasField(schema *facts.Schema, t facts.Table, name string) bool {
	_, hasBaseProduct := baseProductOf(schema, t)
	return schema.Index(t, name) >= 0 || hasBaseProduct && name == facts.BaseProduct ||
		slices.ContainsFunc(computedFields, func(c facts.Column) bool { return c.Name == name })
}

// DefaultTime returns the column that ranges and windows apply to, unless a query names another.
func DefaultTime(t facts.Table) string {
	if t == facts.Events {
		return "at"
	}
	return facts.CreatedAt
}

// field binds the field or expression that a parameter has.
func (f *frame) field(param, text string) (*column, error) {
	name, source := expr.CutName(text)
	switch schema := f.src.Schema(); {
	case name != source && HasField(schema, f.read.Table, name):
		return nil, invalid(param, "%s is a field; choose another name for %.64q", name, source)
	case expr.IsName(source) && (HasField(schema, f.read.Table, source) ||
		field.ColumnFor(source, f.read.Table.Bit()) == ""):
		return f.named(param, source)
	}
	return f.expression(param, source)
}

// named binds a stored or computed field.
func (f *frame) named(param, name string) (*column, error) {
	schema := f.src.Schema()
	if name == customerField {
		return f.customer(), nil
	}
	if schema.Index(f.read.Table, name) >= 0 {
		return f.stored(name), nil
	}
	if def, ok := baseProductOf(schema, f.read.Table); ok && name == def.Name {
		return f.baseProducts(def), nil
	}
	var names []string
	for _, def := range Fields(schema, f.read.Table) {
		if def.Name == name {
			values, naming := f.compute(name)
			return &column{Column: def, numbers: values.numbers, names: naming, sql: values.sql}, nil
		}
		names = append(names, def.Name)
	}
	for _, t := range facts.Tables {
		if slices.ContainsFunc(Fields(schema, t), func(c facts.Column) bool { return c.Name == name }) {
			return nil, invalid(param, "%s has no field %q; query %s instead", f.read.Table, name, t)
		}
	}
	return nil, unknown(param, "field", name, names)
}

// label binds a field as conditions and groups see it, which for money is in major units.
func (f *frame) label(param, name string) (*column, error) {
	c, err := f.field(param, name)
	if err == nil && c.Kind == facts.Money {
		c = f.major(c)
	}
	return c, err
}

// compute binds a computed field, and returns the names of its values if it is text.
func (f *frame) compute(name string) (*column, *naming) {
	switch name {
	case hourOfDay:
		return f.datePart(f.time(), "hour", 24, time.Time.Hour), nil
	case weekday:
		return f.datePart(f.time(), "day", 7, func(t time.Time) int { return (int(t.Weekday()) + 6) % 7 }),
			listed("Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday")
	case month:
		return f.months(f.time()), monthNames
	case customerType:
		return f.firstOrders().isReturning(), listed("new", "returning")
	case firstOrderMonth:
		return f.months(f.firstOrders().cohortTimes()), monthNames
	}
	first, placed := f.months(f.firstOrders().cohortTimes()), f.months(f.stored(facts.CreatedAt))
	sql := sqlOf("if(%s, %s - %s, %d)", known(first).sql, placed, first, int64(facts.Missing))
	return f.computed(name, facts.Column{}, sql, func(out []int64) {
		from, to := first.numbers(), placed.numbers()
		for _, r := range f.rows {
			if out[r] = facts.Missing; from[r] != facts.Missing {
				out[r] = to[r] - from[r]
			}
		}
	}), nil
}
