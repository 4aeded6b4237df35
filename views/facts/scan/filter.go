package scan

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"weir/internal/domain/metric"
	"weir/views/facts"
)

// filter is a test of rows, in the form that each engine needs.
type filter struct {
	keep func(rows []int32) []int32 // moves the rows that pass to the front, and returns them
	sql  expression                 // nil in filters that only the embedded engine adds
}

var errManyConditions = invalid("where", "at most %d conditions are allowed", maxConditions)

func isEquality(op facts.Operator) bool { return op == facts.Is || op == facts.IsNot }

func isNone(value string) bool { return value == metric.None || value == "" }

func (f *frame) conditions(param string, where []facts.Condition) ([]filter, error) {
	if f.tests += len(where); f.tests > maxConditions {
		return nil, errManyConditions
	}
	filters := make([]filter, len(where))
	for i, cond := range where {
		var c *column
		var err error
		if cond.Operator != facts.Holds {
			c, err = f.tested(param, cond)
		}
		switch {
		case cond.Operator == facts.Holds:
			filters[i], err = f.holds(param, cond.Field)
		case err != nil:
		case !isEquality(cond.Operator) && (len(cond.Values) != 1 || isNone(cond.Values[0])):
			err = invalid(param, "%s%s requires one value; use %[1]s:(none) for unknown values", c.Name, cond.Operator)
		case c.text != nil:
			filters[i], err = textCondition(param, c, cond)
		case isEquality(cond.Operator):
			filters[i], err = f.numberIn(param, c, cond)
		default:
			filters[i], err = f.numberRange(param, c, cond)
		}
		if err != nil {
			return nil, err
		}
	}
	return filters, nil
}

// tested binds the field of a condition.
func (f *frame) tested(param string, cond facts.Condition) (*column, error) {
	if cond.Field == customerField && !namesCustomers(cond) {
		return f.stored(customerField), nil
	}
	return f.label(param, cond.Field)
}

// namesCustomers reports whether a condition asks who the customer is, and not only whether there is one.
func namesCustomers(c facts.Condition) bool {
	return c.Field == customerField && slices.ContainsFunc(c.Values, func(v string) bool { return !isNone(v) })
}

func textCondition(param string, c *column, cond facts.Condition) (filter, error) {
	set := map[string]bool{}
	for _, v := range cond.Values {
		if set[v] = true; isNone(v) {
			set[""] = true
		} else if c.Kind == facts.Flag && v != "true" && v != "false" {
			return filter{}, invalid(param, "invalid value %.64q for %s; use true or false", v, c.Name)
		}
	}
	if want := cond.Operator == facts.Is; isEquality(cond.Operator) {
		return matching(c, textIn(c, set, want), func(s []byte) bool { return set[string(s)] == want }), nil
	}
	bound := []byte(cond.Values[0])
	if cond.Operator == facts.Contains {
		part := fold(bound)
		contains := func(s []byte) bool { return bytes.Contains(fold(s), part) }
		return matching(c, textContains(c, string(part)), contains), nil
	}
	from, to := rangeOf(cond.Operator, 0, 0)
	return matching(c, textRange(c, from, to, cond.Values[0]), func(s []byte) bool {
		order := int64(bytes.Compare(s, bound))
		return len(s) > 0 && order >= from && order <= to
	}), nil
}

// fold returns text in lower case. As in ClickHouse, a run of invalid bytes becomes one replacement character.
func fold(text []byte) []byte {
	if !utf8.Valid(text) {
		text = bytes.ToValidUTF8(text, []byte(string(utf8.RuneError)))
	}
	return bytes.ToLower(text)
}

// matching tests each string of a block's dictionary at most once.
func matching(c *column, sql expression, test func([]byte) bool) filter {
	var verdicts []uint8 // 0 untested, 1 fails, 2 passes
	return filter{sql: sql, keep: func(rows []int32) []int32 {
		v, n := c.text(), 0
		verdicts = extend(verdicts[:0], v.Entries())
		codes, verdicts := v.Codes, verdicts
		for _, r := range rows {
			verdict := &verdicts[codes[r]]
			if *verdict == 0 {
				*verdict = uint8(1 + bit(test(v.Entry(codes[r]))))
			}
			rows[n] = r
			n += int(*verdict >> 1)
		}
		return rows[:n]
	}}
}

func (f *frame) numberIn(param string, c *column, cond facts.Condition) (filter, error) {
	set, want := map[int64]bool{}, cond.Operator == facts.Is
	for _, v := range cond.Values {
		if isNone(v) {
			set[facts.Missing] = true
		} else if floor, ceiling, err := c.parse(param, v, f.zone); err != nil {
			return filter{}, err
		} else if floor == ceiling {
			set[floor] = true
		}
	}
	if !want && len(set) == 1 && set[facts.Missing] {
		return known(c), nil
	}
	return filter{sql: integerIn(c, set, want), keep: func(rows []int32) []int32 {
		in := c.numbers()
		return slices.DeleteFunc(rows, func(r int32) bool { return set[in[r]] != want })
	}}, nil
}

func (f *frame) numberRange(param string, c *column, cond facts.Condition) (filter, error) {
	if cond.Operator == facts.Contains {
		return filter{}, invalid(param, "%s can't be searched with ~; compare it with :, !:, <, <=, > or >=", c.Name)
	}
	floor, ceiling, err := c.parse(param, cond.Values[0], f.zone)
	from, to := rangeOf(cond.Operator, floor, ceiling)
	return between(c, from, to), err
}

// rangeOf returns the first and last integer that pass a comparison with a number between floor and ceiling.
func rangeOf(op facts.Operator, floor, ceiling int64) (from, to int64) {
	switch op {
	case facts.Less:
		return lowest, ceiling - 1
	case facts.AtMost:
		return lowest, floor
	case facts.Greater:
		return floor + 1, highest
	default:
		return ceiling, highest
	}
}

// between keeps the rows in a range that includes both ends.
func between(c *column, from, to int64) filter {
	return filter{sql: sqlOf("%s BETWEEN %d AND %d", c, from, to), keep: func(rows []int32) []int32 {
		in, n := c.numbers(), 0
		for _, r := range rows {
			rows[n] = r
			n += bit(in[r] >= from) & bit(in[r] <= to)
		}
		return rows[:n]
	}}
}

// known keeps the rows that have a value.
func known(c *column) filter {
	if c.text != nil {
		return matching(c, sqlOf("%s != ''", c), func(s []byte) bool { return len(s) > 0 })
	}
	return between(c, lowest, highest)
}

// anyOf keeps the rows that pass all filters of at least one alternative.
func (f *frame) anyOf(alternatives [][]filter) filter {
	var passed []bool
	var subset []int32
	return filter{sql: either(alternatives), keep: func(rows []int32) []int32 {
		passed = extend(passed[:0], f.size)
		for _, filters := range alternatives {
			subset = passing(subset, rows, filters)
			for _, r := range subset {
				passed[r] = true
			}
		}
		return slices.DeleteFunc(rows, func(r int32) bool { return !passed[r] })
	}}
}

// passing returns a copy of the rows that pass all filters, reusing the buffer.
func passing(buffer, rows []int32, filters []filter) []int32 {
	buffer = append(buffer[:0], rows...)
	for _, test := range filters {
		buffer = test.keep(buffer)
	}
	return buffer
}
