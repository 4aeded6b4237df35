package scan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"weir/internal/domain/metric"
	"weir/internal/domain/metric/sketch"
	"weir/views/facts"
)

// aggregation writes a plan as nested queries. The innermost aggregates the rows into a0, a1 and so on. If the plan
// needs a sum for each order, it does so by group and order, and a second query merges those.
type aggregation struct {
	*statement
	sketches      bool // quantiles are estimated
	byOrder       bool
	inner, merged []string // for each aggregate, what those two queries compute
}

// call adds an aggregate function of the rows that pass a condition, and returns its name.
func (a *aggregation) call(function, arguments, where string) string {
	name, parameters := function, ""
	if i := strings.IndexByte(function, '('); i >= 0 {
		name, parameters = function[:i], function[i:]
	}
	arguments = strings.TrimPrefix(arguments+", "+where, ", ")
	if !a.byOrder {
		return a.add(fmt.Sprintf("%sIf%s(%s)", name, parameters, arguments), "")
	}
	return a.add(fmt.Sprintf("%sIfState%s(%s)", name, parameters, arguments), name+"IfMerge"+parameters+"(%s)")
}

// add adds an aggregate, with the format of the function that merges its values for each order.
func (a *aggregation) add(inner, merge string) string {
	if !slices.Contains(a.inner, inner) {
		a.inner, a.merged = append(a.inner, inner), append(a.merged, merge)
	}
	return fmt.Sprint("a", slices.Index(a.inner, inner))
}

// value returns what the input's accumulator would, as a Float64.
func (a *aggregation) value(in *input, of facts.Aggregate) string {
	where, x := a.all(in.filters), "1"
	if in.of != nil {
		x = a.format("%s", in.of)
	}
	count := func() string { return a.call("count", "", where) }
	ifAny := func(value string) string { return fmt.Sprintf("if(%s = 0, nan, toFloat64(%s))", count(), value) }
	switch f := of.Function; {
	case f == facts.Sum || f == facts.Average:
		return a.sum(in, f, where)
	case f == facts.Count || in.of == nil && a.read.Table == facts.Orders:
		return "toFloat64(" + count() + ")"
	case f == facts.Squares && a.byOrder:
		return a.add(fmt.Sprintf("sumIf(toFloat64(%s), %s)", x, where), "sum(%s * %[1]s)")
	case f == facts.Squares:
		return a.call("sum", fmt.Sprintf("toFloat64(%s) * toFloat64(%[1]s)", x), where)
	case f == facts.Distinct && in.of == nil:
		return "toFloat64(" + a.call("uniqExact", a.db.OrderKey(), where) + ")"
	case f == facts.Distinct:
		return "toFloat64(" + a.call("uniqExact", x, where) + ")"
	case f == facts.Min:
		return ifAny(a.call("min", x, where))
	case f == facts.Max:
		return ifAny(a.call("max", x, where))
	}
	level := strconv.FormatFloat(of.Quantile, 'e', -1, 64)
	if a.sketches {
		return ifAny(fmt.Sprintf("least(greatest(%s, toFloat64(%s)), toFloat64(%s))",
			a.call("quantileDD(0.005, "+level+")", "toFloat64("+x+")", where), a.call("min", x, where),
			a.call("max", x, where)))
	}
	// None of ClickHouse's exact quantiles picks the same value as sketch.Rank.
	return ifAny(fmt.Sprintf("arraySort(%s)[toInt64(greatest(1., ceil(%s * %s * %v)))]",
		a.call("groupArray", x, where), level, count(), sketch.RankSlack))
}

func (a *aggregation) sum(in *input, f facts.Function, where string) string {
	counted := a.format("%s AND %s", where, known(in.of).sql)
	var sum string
	if in.byDay {
		counted += a.format(" AND %s", known(a.rates.rateIDs).sql)
		sum = a.convertedSum(in.of, counted)
	} else {
		sum = a.call("sum", a.format("toInt128(%s)", in.of), counted)
	}
	count := a.call("count", "", counted)
	if f == facts.Average {
		return quotient("toFloat64("+sum+")", count)
	}
	return fmt.Sprintf("if(%s = 0 AND %s > 0, nan, toFloat64(%s))", count, a.call("count", "", where), sum)
}

func quotient(over, under string) string {
	return fmt.Sprintf("if((%s) = 0, nan, (%s) / (%[1]s))", under, over)
}

// term does what pass.read does.
func (a *aggregation) term(p *plan, t *term) string {
	value := fmt.Sprintf("%s / %e", a.value(&p.inputs[t.input], t.Aggregate), t.scale)
	if t.rows != nil {
		return fmt.Sprintf("if(%s = 0 AND %s > 0, nan, %[1]s)", value, a.term(p, t.rows))
	}
	return value
}

// uses reports whether any of the plan's values has the function.
func (p *plan) uses(f facts.Function) bool {
	return slices.ContainsFunc(slices.Concat(p.values...), func(t term) bool { return t.Function == f })
}

// groups returns the query for the plan's first groups. A row has the keys, the bits of the values, the number of all
// groups and, if money is converted, the totals for that.
func (a *aggregation) groups(p *plan) (string, error) {
	a.byOrder = p.read.Table != facts.Orders && p.uses(facts.Squares)
	var keys, inner, outer []string
	for i, c := range p.keys {
		keys = append(keys, fmt.Sprint("k", i))
		if c.text != nil {
			inner = append(inner, a.format("toString(if(%s = '%s', '', %[1]s)) AS k%[3]d", c, metric.None, i))
		} else {
			inner = append(inner, a.format("toInt64(%s) AS k%d", c, i))
		}
	}
	for i, terms := range p.values {
		value := a.term(p, &terms[0])
		if len(terms) > 1 {
			value = quotient(value, a.term(p, &terms[1]))
		}
		outer = append(outer, fmt.Sprintf("reinterpretAsInt64(toFloat64(%s) AS v%d)", value, i))
	}
	passes, order := "1", p.ranking.orderBy()
	if h := p.ranking.having; h != nil { // the other groups come last but stay, for the totals of the conversion
		passes = h.sql(p, a.statement)
		order = slices.Insert(order, 0, "not("+passes+")")
	}
	if outer = append(outer, "toInt64(countIf("+passes+") OVER ())"); a.rates != nil {
		outer = append(outer, a.conversionTotals()...)
	}
	merged, prefix := slices.Clone(keys), []string{"a", "s"}[bit(a.byOrder)]
	for i, sql := range a.inner {
		inner = append(inner, fmt.Sprintf("%s AS %s%d", sql, prefix, i))
		merged = append(merged, fmt.Sprintf(a.merged[i], fmt.Sprint("s", i))+fmt.Sprint(" AS a", i))
	}
	sql, err := a.selectRows(inner...)
	if a.byOrder {
		sql = fmt.Sprintf("SELECT %s FROM (%s%s)", strings.Join(merged, ", "), sql,
			clause("GROUP BY", append(slices.Clip(keys), a.db.OrderKey())))
	}
	return fmt.Sprintf("SELECT %s\nFROM (%s%s)%s\nLIMIT %d", strings.Join(slices.Concat(keys, outer), ", "), sql,
		clause("GROUP BY", keys), clause("ORDER BY", order), p.ranking.mostGroups()), err
}

func clause(keyword string, list []string) string {
	if len(list) == 0 {
		return ""
	}
	return "\n" + keyword + " " + strings.Join(list, ", ")
}

// orderBy sorts as compare does.
func (r *ranking) orderBy() (list []string) {
	for _, k := range r.order {
		format, i := "isNaN(v%d), v%[1]d + 0", k.column-len(r.p.keys) // adding turns -0 into 0
		if i < 0 {
			format, i = fmt.Sprintf("k%%d = %d, k%%[1]d", int64(facts.Missing)), k.column
			if r.p.keys[i].text != nil {
				format = "k%d = '', k%[1]d"
			}
		}
		list = append(list, fmt.Sprintf(format, i)+strings.Repeat(" DESC", bit(k.sign < 0)))
	}
	return list
}

// mostGroups returns the query's limit or, if that is lower, a number of groups that add is sure to refuse.
func (r *ranking) mostGroups() int {
	tooMany := r.p.limit/5/groupBytes + 1
	if r.best.limit == 0 {
		return tooMany
	}
	return min(r.best.limit, tooMany)
}
