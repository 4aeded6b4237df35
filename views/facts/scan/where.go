package scan

import (
	"slices"

	"weir/internal/domain/field"
	"weir/views/facts"
	"weir/views/query"
)

// ParseWhere parses the parameter where: conditions in the short form, such as country:DE or total>=100, and
// expressions. Commas separate them. In the short form, values are percent-encoded, and several values for one field
// are alternatives. Errors are *query.ParamError.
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
		case len(where) == maxConditions:
			return nil, errManyConditions
		default:
			where = append(where, c)
		}
	}
	return where, nil
}

func parseCondition(text string) (facts.Condition, error) {
	short, isShort, err := query.ParseCondition(text)
	if !isShort {
		return facts.Condition{Field: text, Operator: facts.Holds, Values: []string{"true"}}, err
	}
	return facts.Condition{Field: short.Field, Operator: facts.Operator(short.Operator), Values: []string{short.Value}},
		err
}
