package orderlist

import (
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"
	"unicode/utf8"

	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/domain/outcome"
	"weir/views/facts"
)

func allOf(conditions ...string) string {
	return "(" + strings.Join(append(conditions, "1"), " AND ") + ")"
}
func anyOf(conditions ...string) string {
	return "(" + strings.Join(append(conditions, "0"), " OR ") + ")"
}

// matches returns the SQL equivalent of blockFilter.passes.
func (s *statement) matches(f *Filter) string {
	all := []string{"NOT " + s.lacks(bitsColumn), within(s.column(facts.CreatedAt), f.created),
		s.hasBits(f.states, f.states)}
	if f.statuses != 0 {
		all = append(all, "NOT "+s.hasBits(f.statuses, 0))
	}
	if f.searches() {
		all = append(all, s.isFound(f))
	}
	if f.outcomes != nil {
		all = append(all, s.hasOutcome(f))
	}
	for _, either := range f.all {
		var clauses []string
		for _, c := range either {
			clauses = append(clauses,
				allOf(s.hasOne(c, field.OfOrder), s.hasOne(c, field.OfItem), s.hasOne(c, field.OfEvent)))
		}
		all = append(all, anyOf(clauses...))
	}
	return allOf(all...)
}

func within(time string, p period) string {
	return fmt.Sprintf("(%s >= %d AND %[1]s < %[3]d)", time, p.from, p.to)
}

func (s *statement) hasBits(mask, bits uint32) string {
	return fmt.Sprintf("(bitAnd(%s, %d) = %d)", s.column(bitsColumn), mask, bits)
}

func (s *statement) isFound(f *Filter) string {
	var ways []string
	contains := func(column, part string) {
		if part != "" {
			ways = append(ways, fmt.Sprintf("position(%s, %s) > 0", s.column(column), s.text(part)))
		}
	}
	if contains(facts.OrderID, f.partOfID); facts.IsBuiltIn(facts.OrderNumber) {
		contains(facts.OrderNumber, f.partOfNumber())
	}
	if f.customer != "" {
		ways = append(ways, s.column("customer_id")+" = "+s.text(f.customer))
	}
	return anyOf(ways...)
}

// hasOutcome asks outcomeOf how old each kind of order must be to count as good, so that only outcomeOf has the rule.
func (s *statement) hasOutcome(f *Filter) string {
	age, good := s.column(ageColumn), []string{s.hasBits(isGood, isGood)}
	for _, bits := range []uint32{0, isImported, isApproved, isImported | isApproved} {
		latest := sort.Search(math.MaxUint32, func(second int) bool {
			return outcomeOf(bits, uint32(second+1), &f.maturity) != outcome.Good
		})
		good = append(good, allOf(s.hasBits(isImported|isApproved, bits), "NOT "+s.lacks(ageColumn),
			fmt.Sprintf("intDiv(%s, 1000) + %s <= %d", s.column(facts.CreatedAt), age, latest)))
	}
	var kinds []string
	for _, kind := range f.outcomes {
		kinds = append(kinds, string(kind))
	}
	return fmt.Sprintf("has(%s, multiIf(%s, '%s', %s, '%s', '%s'))", s.texts(kinds...), s.hasBits(isFraud, isFraud),
		outcome.Fraud, anyOf(good...), outcome.Good, outcome.Pending)
}

// hasOne returns the condition that the order itself, or one item or event, passes all of a clause's tests for it.
func (s *statement) hasOne(c clause, scope field.Scope) string {
	var ofOrder, ofElement, elements, lists []string
	element := func(column string) string {
		elements = append(elements, fmt.Sprint("v", len(elements)))
		lists = append(lists, fmt.Sprintf("arrayPopBack(splitByChar('%s', %s))", separator, s.column(column)))
		return elements[len(elements)-1]
	}
	for _, t := range c.tests {
		if t.Scope != scope {
			continue
		}
		not := map[bool]string{true: "NOT "}[t.Negate]
		if name, isList := s.columns.columnOf(t.Name, t.Scope); isList {
			values := make([]string, len(t.Values))
			for i, v := range t.Values {
				values[i] = listValue(v)
			}
			ofElement = append(ofElement, fmt.Sprintf("%shas(%s, %s)", not, s.texts(values...), element(name)))
		} else {
			ofOrder = append(ofOrder, not+s.hasLabel(s.column(name), t.Values))
		}
	}
	if lists == nil {
		return allOf(ofOrder...)
	}
	if scope == field.OfEvent && c.during != always {
		at := fmt.Sprintf("1000 * (intDiv(%s, 1000) + toInt64OrZero(%s))", s.column(facts.CreatedAt),
			element(timesColumn))
		ofElement = append(ofElement, within(at, c.during))
	}
	return allOf(append(ofOrder, fmt.Sprintf("arrayExists((%s) -> %s, %s)", strings.Join(elements, ", "),
		allOf(ofElement...), strings.Join(lists, ", ")))...)
}

// hasLabel compares a plain column with the values of a label, which spells empty and long texts differently.
func (s *statement) hasLabel(column string, values []string) string {
	const hashBytes = len("~0123456789abcdef")
	list := s.texts(values...)
	ways := []string{fmt.Sprintf("has(%s, if(%s = '', '%s', toString(%[2]s)))", list, column, metric.None)}
	if slices.ContainsFunc(values, func(v string) bool { return len(v) >= metric.MaxLabelBytes-utf8.UTFMax }) {
		ways = append(ways, fmt.Sprintf(`length(%[1]s) > %[2]d AND arrayExists(v ->
			v = concat(left(%[1]s, length(v) - %[3]d), '~', leftPad(lower(hex(xxHash64(%[1]s))), 16, '0')), %[4]s)`,
			column, metric.MaxLabelBytes, hashBytes, list))
	}
	return anyOf(ways...)
}
