package scan

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"weir/internal/domain/expr"
	"weir/internal/lib/spelling"
	"weir/views/facts"
	"weir/views/query"
)

// ParseTable returns the table with the given name.
func ParseTable(name string) (facts.Table, error) {
	var names []string
	for _, t := range facts.Tables {
		if t.String() == name {
			return t, nil
		}
		names = append(names, t.String())
	}
	return 0, unknown("table", "table", name, names)
}

// ParseValue parses an aggregate or a ratio of two, such as paid=count(if paid)/count. Without a name, the value is
// named by its text.
func ParseValue(text string) (facts.Value, error) { return parseValue("value", text) }

func parseValue(param, text string) (v facts.Value, err error) {
	if len(text) > 4*expr.MaxBytes {
		return v, invalid(param, "the value is too long: %d bytes (maximum %d)", len(text), 4*expr.MaxBytes)
	}
	v.Name, text = expr.CutName(text)
	over, under, isRatio := expr.Cut(text, "/")
	if v.Aggregate, err = parseAggregate(param, over); err != nil || !isRatio {
		return v, err
	}
	v.Under = new(facts.Aggregate)
	*v.Under, err = parseAggregate(param, under)
	return v, err
}

func parseAggregate(param, text string) (a facts.Aggregate, err error) {
	written, ok := expr.ParseAggregate(text)
	if !ok {
		return a, invalid(param, "invalid value %.64q (examples: count, sum(total), rate=count(if paid)/count)", text)
	}

	a.Function, a.Field = facts.Function(written.Function), written.Argument
	if quantile, ok := expr.Percentile(written.Function); ok {
		a.Function, a.Quantile = facts.Quantile, quantile
	} else if !slices.Contains(expr.AggregateNames, written.Function) {
		return a, unknown(param, "function", written.Function, expr.AggregateNames)
	}

	// Here, and may also join conditions in the short form, unless an or beside it would bind less.
	conditions := []string{written.If}
	if parts := expr.Split(written.If, " and "); slices.ContainsFunc(parts, isShort) &&
		!slices.ContainsFunc(parts, func(part string) bool { return !isShort(part) && isLoose(part) }) {
		conditions = parts
	}
	a.Where, err = ParseWhere(conditions)
	if refusal, ok := query.IsParam(err); ok {
		refusal.Param = param
	}
	return a, err
}

func isShort(condition string) bool {
	first, _, _ := strings.Cut(condition, ",")
	_, ok := expr.ParseShort(first)
	return ok
}

// isLoose reports whether an expression may have an operator that binds less than and.
func isLoose(source string) bool {
	return strings.ContainsAny(source, "?|") || slices.Contains(strings.FieldsFunc(source, func(r rune) bool {
		return !unicode.IsLetter(r)
	}), "or")
}

// unknown returns an error that suggests the closest name, or else lists them all.
func unknown(param, what, name string, known []string) error {
	hint := spelling.Suggest(name[:min(len(name), 64)], known)
	return invalid(param, "unknown %s %.64q%s", what, name, cmp.Or(hint, "; use one of "+strings.Join(known, ", ")))
}
