package rule

import (
	"cmp"
	"maps"

	"weir/internal/domain/expr"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// aliases maps field names in the rule language to the event fields they refer to.
var aliases = map[string]string{"ip": "client.ip", "order_country": "country"}

// valuesOf returns the event field that the expression's values come from, or "" if there isn't one.
func valuesOf(e *node) string {
	switch {
	case e.Op == expr.OpField:
		return cmp.Or(aliases[e.Str], e.Str)
	case e.Op == opReading && e.Binding.reading.Agg == Last:
		return valuesOf(e.Binding.reading.series.value)
	}
	return ""
}

// constant normalizes a string literal for the field it is compared with, so that "de" in a rule matches DE in an
// event.
func (c *checker) constant(of, literal *node) error {
	field := valuesOf(of)
	if field == "" || !literal.IsLiteral() || literal.Type != Text {
		return nil
	}
	text, err := event.ParseConstant(field, literal.Str)
	switch {
	case err == nil:
		literal.Str = text
	case !c.accepted:
		return expr.Errorf(literal.At, "%v", err)
	}
	return nil
}

// emailHashOf returns the hash of a constant that is compared with an email field, or "" if it isn't an address. Events
// may have either, since a shop's own email_hash can be a plain address.
func emailHashOf(of *node, constant string) string {
	address := event.Unpaste(constant)
	if listKind(valuesOf(of)) != "email" || event.DomainOf(address) == "" {
		return ""
	}
	return event.HashEmail(address)
}

// equality returns the test for whether the sides of a comparison of strings are equal.
func equality(e *node) func(a, b string) bool {
	of, literal := e.Kids[0], e.Kids[1]
	if of.IsLiteral() {
		of, literal = literal, of
	}
	hash := emailHashOf(of, literal.Str)
	if hash == "" || !literal.IsLiteral() {
		return func(a, b string) bool { return a == b }
	}
	if e.Binding.kind != "" {
		hash = table.UnpackText(table.PackText(hash))
	}
	return func(a, b string) bool { return a == b || a == hash || b == hash }
}

// formedList is the cache key for a list that has been normalized for a field.
type formedList struct {
	*list
	field string
}

// constants normalizes a list's entries to match the field that is checked against the list. The original spellings
// still match.
func (c *checker) constants(of, in *node) error {
	key := formedList{in.Binding.list, valuesOf(of)}
	if key.field == "" || in.Type != Text {
		return nil
	}
	if known := c.b.formed[key]; known != nil {
		in.Binding.list = known
		return nil
	}
	formed := *in.Binding.list
	formed.texts, formed.field = maps.Clone(formed.texts), key.field
	in.Binding.list, c.b.formed[key] = &formed, &formed
	wrong := 0
	for i, text := range formed.written {
		if text == "" {
			continue
		}
		value, err := event.ParseConstant(key.field, text)
		switch def := formed.def; {
		case err == nil:
			formed.also(value, formed.texts[text])
			formed.also(emailHashOf(of, value), formed.texts[text])
		case def == nil && !c.accepted:
			return expr.Errorf(in.At, "%v", err)
		case def != nil && !def.at.accepted && wrong < maxWrongEntries:
			wrong++
			c.b.problems = append(c.b.problems, def.entryProblem(i, err))
		}
	}
	return nil
}

// maxWrongEntries limits how many invalid entries are reported per list.
const maxWrongEntries = 20
