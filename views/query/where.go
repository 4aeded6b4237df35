package query

import (
	"cmp"
	"net/url"
	"slices"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/views/facts"
)

// MaxConditions limits the conditions of a question.
const MaxConditions = 512

// ParseWhere parses the parameter where: conditions in the short form, such as country:DE or total>=100, and
// expressions. Commas separate them. In the short form, values are percent-encoded, and several values for one field
// are alternatives. Errors are *ParamError.
func ParseWhere(list []string) (where []facts.Condition, err error) {
	for _, text := range field.SplitWhere(list) {
		c, err := parseCondition(text)
		if err != nil {
			return nil, err
		}

		i := slices.IndexFunc(where, func(other facts.Condition) bool {
			return other.Field == c.Field && other.Operator == c.Operator
		})
		switch {
		case i >= 0 && (c.Operator == facts.Is || c.Operator == facts.IsNot):
			where[i].Values = append(where[i].Values, c.Values...)
		case len(where) == MaxConditions:
			return nil, wrong("where", "at most %d conditions are allowed", MaxConditions)
		default:
			where = append(where, c)
		}
	}
	return where, nil
}

func parseCondition(text string) (c facts.Condition, err error) {
	short, isShort := expr.ParseShort(text)
	switch {
	case text == expr.TooMany:
		return c, wrong("where", "at most %d expressions of %d bytes are allowed", expr.MaxExpressions, expr.MaxBytes)
	case !isShort:
		if err := expr.CheckSyntax(text); err != nil {
			return c, wrong("where", "invalid condition: %v (examples: country:DE, total >= 100 and not paid)",
				expr.Located(text, err))
		}
		return facts.Condition{Field: text, Operator: facts.Holds, Values: []string{"true"}}, nil
	}

	value, err := url.PathUnescape(short.Value)
	if err != nil {
		return c, wrong("where", "%.64q contains an invalid percent escape; write %% as %%25", text)
	}
	c = facts.Condition{Field: short.Field, Operator: facts.Operator(short.Operator),
		Values: []string{cmp.Or(value, metric.None)}}
	if err := metric.CheckFilter(c.Field, c.Values[0]); err != nil &&
		(c.Operator == facts.Is || c.Operator == facts.IsNot) {
		return c, wrong("where", "%v", err)
	}
	return c, nil
}

// ParseLabels is like ParseWhere for the rows of windowed metrics, which can only be selected by the values of labels.
func ParseLabels(list []string) (map[string][]string, error) {
	conditions, err := ParseWhere(list)
	if err != nil {
		return nil, err
	}

	where, count := map[string][]string{}, 0
	for _, c := range conditions {
		if c.Operator != facts.Is {
			return nil, wrong("where", "the condition on %.64q must be label:value, because this metric's rows have "+
				"only its labels; put it into the where of a new metric, or query a table of the facts", c.Field)
		}
		count += len(c.Values)
		if count > maxWhere {
			return nil, wrong("where", "at most %d conditions are allowed", maxWhere)
		}
		where[c.Field] = slices.Sorted(slices.Values(c.Values))
	}
	return where, nil
}
