package query

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/metric"
)

// ParseCondition parses one result of field.SplitWhere. It decodes the value of the short form, and checks the syntax
// of an expression. Errors are *ParamError.
func ParseCondition(text string) (c expr.Short, isShort bool, err error) {
	c, isShort = expr.ParseShort(text)
	switch {
	case text == expr.TooMany:
		return c, false, wrong("where", "at most %d expressions of %d bytes are allowed", expr.MaxExpressions,
			expr.MaxBytes)
	case !isShort:
		if err := expr.CheckSyntax(text); err != nil {
			return c, false, wrong("where", "invalid condition: %v (examples: country:DE, total >= 100 and not paid)",
				expr.Located(text, err))
		}
		return c, false, nil
	}

	value, err := url.PathUnescape(c.Value)
	if err != nil {
		return c, true, wrong("where", "%.64q contains an invalid percent escape; write %% as %%25", text)
	}
	c.Value = cmp.Or(value, metric.None)
	if err := metric.CheckFilter(c.Field, c.Value); err != nil && strings.HasSuffix(c.Operator, ":") {
		return c, true, wrong("where", "%v", err)
	}
	return c, true, nil
}

// ParseLabels parses the parameter where for the rows of windowed metrics, which can only be selected by the values of
// labels.
func ParseLabels(list []string) (map[string][]string, error) {
	where := map[string][]string{}
	for i, text := range field.SplitWhere(list) {
		c, _, err := ParseCondition(text)
		switch {
		case err != nil:
			return nil, err
		case c.Operator != ":":
			return nil, wrong("where", "%.64q must be label:value, because this metric's rows have only its labels; "+
				"put it into the where of a new metric, or query a table of the facts", text)
		case i == maxWhere:
			return nil, wrong("where", "at most %d conditions are allowed", maxWhere)
		}
		where[c.Field] = append(where[c.Field], c.Value)
	}

	for _, values := range where {
		slices.Sort(values)
	}
	return where, nil
}
