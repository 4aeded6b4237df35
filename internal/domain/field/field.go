package field

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"weir/internal/domain/expr"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// Reader says who may name a field.
type Reader uint8

// The readers. Metrics can't read what an erasure removes, because they must be able to take an event back. Rules can't
// read what later events change, because their result would depend on the order of arrival.
const (
	Rules Reader = 1 << iota
	Metrics

	both = Rules | Metrics
)

// Scope says what a field describes. If a metric has two fields of one name, the later scope hides the earlier.
type Scope uint8

// The scopes.
const (
	OfOrder Scope = iota
	OfEvent
	OfItem
)

// Tables is a set of the tables of facts.
type Tables uint8

// The tables, in the order of facts.Table.
const (
	InOrders Tables = 1 << iota
	InItems
	InEvents

	everywhere = InOrders | InItems | InEvents
)

// The functions that read a field. The item is nil unless a line is being counted or compared.
type (
	// TextFunc returns a string, which is "" if it is unknown.
	TextFunc = func(f *Facts, item *table.Item) string
	// IntegerFunc returns minor units, milliseconds, a whole number, or 1 for true, and whether that is known.
	IntegerFunc = func(f *Facts, item *table.Item) (int64, bool)
	// FractionFunc returns a number that needn't be whole.
	FractionFunc = func(f *Facts, item *table.Item) (float64, bool)
)

// Field is a row of the table.
type Field struct {
	Name, Help string
	Type       expr.Type
	For        Reader
	Scope      Scope
	On         Streams

	// Exactly one of these is set.
	Text     TextFunc
	Integer  IntegerFunc
	Fraction FractionFunc

	// Input is the field of events that it is, if that has another name. Its privacy and the spelling of its constants
	// come from there. From is what events must have for it, if it is computed from more than that.
	Input, From string
	// IsUnreserved marks a name that users had already been free to use, so that their feature or custom field takes
	// precedence. A new field that built-in rules read therefore needs a name with a dot.
	IsUnreserved bool
	IsCustom     bool

	// The next keys are for rules.

	Alias     TextFunc // another name of the same thing, which also matches constants and lists
	Otherwise string   // the value of a string that is missing, except for known()
	Entity    string   // the kind of the entries of stored lists that it matches

	// The rest is for metrics and facts.

	// Label is its number in the stored rows of metrics, so it never changes. Only a field with one is a plain label.
	Label uint8
	// FixedOn says on which streams the orders group retracts an event whenever the field changes. On the others, a
	// metric that reads it makes that group compare it after each event.
	FixedOn  Streams
	Only     event.Type // if set, the only type of event that has it
	OfSeller bool       // a field of lines that also has a value for all lines of one seller
	NotLines bool       // it would be mistaken for the line's own, so a metric with each can't read it
	Column   Column
}

// Column is where the facts have a field.
type Column struct {
	In             Tables
	Name           string // if it differs from the field's
	Title, Details string // for lists of fields, and what the manual adds
}

// The table.
var (
	all       = complete(slices.Concat(orderFields, stateFields, eventFields, personFields, itemFields))
	ruleNames = indexForRules()
)

// lastReservedLabel is the number of the last label that is older than custom fields.
const lastReservedLabel = 17

// complete fills in what follows from the other keys of each row.
func complete(rows []Field) (fields []*Field) {
	for _, f := range rows {
		if f.Text != nil {
			f.Type = expr.Text
		}
		if f.For == Metrics {
			f.IsUnreserved = f.Label == 0 || f.Label > lastReservedLabel
		}
		if f.Label != 0 {
			f.FixedOn = Anything | Funnel
		}
		f.Input = cmp.Or(f.Input, f.Name)
		f.Column.Name = cmp.Or(f.Column.Name, f.Name)
		fields = append(fields, &f)
	}
	return fields
}

func indexForRules() map[string]*Field {
	byName := map[string]*Field{}
	for _, f := range all {
		if f.For&Rules != 0 {
			byName[f.Name] = f
		}
	}
	return byName
}

// named returns a copy of a row under another name, which has no column or label of its own.
func (f Field) named(name, help string) Field {
	f.Input, f.Name, f.Help = cmp.Or(f.Input, f.Name), name, help
	f.Label, f.Column.Title = 0, ""
	return f
}

// only returns a copy of a row for one reader.
func (f Field) only(r Reader) Field {
	f.For = r
	return f
}

// BuiltIn returns the fields that a reader has, apart from custom ones. The caller must not change them.
func BuiltIn(r Reader) []*Field {
	return slices.DeleteFunc(slices.Clone(all), func(f *Field) bool { return f.For&r == 0 })
}

// All returns a reader's fields with the custom ones, and without those that a custom field replaces.
func All(r Reader) []*Field {
	fields := slices.DeleteFunc(BuiltIn(r), (*Field).IsShadowed)
	for _, a := range event.Attributes() {
		fields = append(fields, custom(a))
	}
	return fields
}

// IsShadowed reports whether a custom field has taken the field's name.
func (f *Field) IsShadowed() bool { return f.IsUnreserved && event.AttributeOf(f.Name) != nil }

// OfRules returns the built-in or custom field that rules know by a name, or nil.
func OfRules(name string) *Field {
	f := ruleNames[name]
	if a := event.AttributeOf(name); a != nil && (f == nil || f.IsUnreserved) {
		return custom(*a)
	}
	return f
}

// BuiltInOfRules is like OfRules, but ignores custom fields.
func BuiltInOfRules(name string) *Field { return ruleNames[name] }

// IsReserved reports whether a reader has a field whose name a custom field can't have.
func IsReserved(r Reader, name string) bool {
	return slices.ContainsFunc(all, func(f *Field) bool { return f.Name == name && f.For&r != 0 && !f.IsUnreserved })
}

// LabelName returns the name of the label with a number, or "".
func LabelName(number uint8) string { return labelNames[number] }

var labelNames = func() (names [256]string) {
	for _, f := range all {
		if f.Label != 0 {
			names[f.Label] = f.Name
		}
	}
	return names
}()

// LabelNumber returns the number of a built-in label, or 0 if there is none or a custom field has replaced it.
func LabelNumber(name string) uint8 {
	if f := label(name); f != nil {
		return f.Label
	}
	return 0
}

func label(name string) *Field {
	if i := slices.IndexFunc(all, func(f *Field) bool { return f.Label != 0 && f.Name == name }); i >= 0 &&
		!all[i].IsShadowed() {
		return all[i]
	}
	return nil
}

// InputOf returns the name that a label or column has in events.
func InputOf(name string) string {
	if f := label(name); f != nil {
		return f.Input
	}
	return name
}

// ColumnFor returns the column of a table for a name that metrics know, such as order.first_total, or "".
func ColumnFor(name string, in Tables) string {
	for _, f := range all {
		if f.Name == name && f.For&Metrics != 0 && f.Column.In&in != 0 && !f.IsShadowed() {
			return f.Column.Name
		}
	}
	return ""
}

// Privacy returns what the field can reveal about a person.
func (f *Field) Privacy() event.Privacy { return event.PrivacyOf(f.Input) }

// Needs returns the field or type of events without which the field is unknown.
func (f *Field) Needs() string { return cmp.Or(f.From, f.Input) }

// IsOn reports whether an event has a field of that scope.
func (f *Field) IsOn(t event.Type) bool {
	return f.On&StreamOf(t) != 0 && (f.Only == 0 || f.Only == t)
}

// Number returns the function that reads anything but a string as a float64. Money that one can't hold is unknown.
func (f *Field) Number() FractionFunc {
	get := f.Integer
	if get == nil {
		return f.Fraction
	}
	return func(facts *Facts, item *table.Item) (float64, bool) {
		n, ok := get(facts, item)
		return float64(n), ok && n < expr.MaxInteger && n > -expr.MaxInteger
	}
}

// Labelled returns the function that reads a string or a condition as metrics and facts have it. Free text never
// becomes a label, which keeps it out of all that is made from them.
func (f *Field) Labelled() TextFunc {
	switch {
	case f.IsCustom:
		return func(facts *Facts, _ *table.Item) string { return facts.Order.Attribute(f.Name) }
	case f.Type == expr.Bool:
		return func(facts *Facts, item *table.Item) string {
			n, _ := f.Integer(facts, item)
			return strconv.FormatBool(n != 0)
		}
	case f.Otherwise != "":
		return func(facts *Facts, item *table.Item) string { return cmp.Or(f.Text(facts, item), f.Otherwise) }
	case f.Privacy() == event.FreeText:
		return func(facts *Facts, item *table.Item) string {
			return event.WithoutFreeText(f.Input, f.Text(facts, item))
		}
	}
	return f.Text
}

// Constant returns a string that is compared with a label or column as that has it, so that "de" matches DE. It fails
// if no event can have that value. The name is that of the field in events.
func Constant(input, text string) (string, error) {
	constant, err := event.ParseConstant(input, text)
	if event.IsFreeText(input, constant) {
		return "", fmt.Errorf("%q is free text, which counts as %s; send a code instead", text, event.AnyText)
	}
	return constant, err
}

// SplitWhere returns the conditions of a question one by one, with its tests for equality in the short form.
func SplitWhere(list []string) []string {
	return expr.SplitWhere(list, func(name, text string) (string, bool) {
		constant, err := Constant(InputOf(name), text)
		return constant, err == nil
	})
}

func ofOrder(get func(*table.Order) string) TextFunc {
	return func(f *Facts, _ *table.Item) string { return get(f.Order) }
}

func ofEntry(get func(*table.Entry) string) TextFunc {
	return func(f *Facts, _ *table.Item) string { return get(f.Entry) }
}

func flag(holds func(*Facts) bool) IntegerFunc {
	return func(f *Facts, _ *table.Item) (int64, bool) {
		if holds(f) {
			return 1, true
		}
		return 0, true
	}
}

// moment reads a time that is 0 until it is reached.
func moment(get func(*table.Order) int64) IntegerFunc {
	return func(f *Facts, _ *table.Item) (int64, bool) {
		at := get(f.Order)
		return at, at != 0
	}
}
