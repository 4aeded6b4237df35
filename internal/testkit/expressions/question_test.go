package expressions

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"

	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/figures"
)

// question is a random aggregate of some rows.
type question struct {
	name string
	source
	inFacts bool // it is also asked of the facts
	byDay   bool
	where   *term
	labels  []label
	value   aggregate
	having  *term // only the facts apply it

	expressions int // how many were written for it
}

type label struct {
	name string
	term
	isPlain bool
}

type aggregate struct {
	term
	function string
	count    string // SQL for the rows that it takes
	entry    *term  // of a top list, whose values are compared like those of a last label
}

func newQuestion(random *rand.Rand, name string) *question {
	q := &question{name: name, source: pick(random, sources...), inFacts: random.IntN(4) > 0,
		byDay: random.IntN(3) == 0}
	w := writer{Rand: random}
	for _, f := range q.fields {
		if f.column != "" || !q.inFacts {
			w.leaves = append(w.leaves, f.term())
		}
	}

	if w.IntN(3) > 0 {
		q.where = new(q.write(w, condition))
	}
	for i := range w.IntN(3) {
		if w.IntN(2) == 0 {
			q.labels = append(q.labels, label{name: fmt.Sprint("l", i),
				term: q.write(w, w.oneOf(text, condition, number))})
		} else {
			q.addLabel(pick(random, q.source.labels...))
		}
	}
	switch {
	case q.onlyCounts:
		q.value = q.aggregate(w, "count")
	case w.IntN(12) == 0:
		q.value = q.top(w)
	default:
		q.value = q.aggregate(w, pick(random, functions...))
	}
	if q.value.kind == money || w.IntN(6) == 0 {
		q.addLabel("currency")
	}
	if q.inFacts = q.inFacts && !q.onlyCounts && q.value.entry == nil; q.inFacts && w.IntN(3) == 0 {
		q.addHaving(w)
	}
	return q
}

func (q *question) write(w writer, k kind) term {
	q.expressions++
	return w.write(k, w.IntN(4))
}

func (q *question) hasLabel(name string) bool {
	return slices.ContainsFunc(q.labels, func(l label) bool { return l.name == name })
}

func (q *question) addLabel(name string) {
	if !q.hasLabel(name) {
		f := q.fields[slices.IndexFunc(q.fields, func(f field) bool { return f.name == name })]
		q.labels = append(q.labels, label{name, f.term(), true})
	}
}

// whole returns SQL for what an aggregate takes of a value: minor units, milliseconds, or a number with 4 decimals. It
// also returns what those integers must be divided by.
func whole(t term) (sql, scale string) {
	if scale = "1"; t.kind == number {
		scale = "10000"
	}
	return fmt.Sprintf("round(%s * %s)::hugeint", t.sql, scale), scale
}

var functions = []string{"count", "share", "sum", "sum", "avg", "min", "max", "p50", "p90", "distinct"}

func (q *question) aggregate(w writer, function string) aggregate {
	only, filter := constant(condition, "", ""), "true"
	if function == "share" || w.IntN(3) == 0 {
		only = q.write(w, condition)
		only.metric, only.facts, filter = " if "+only.metric, " if "+only.facts, only.sql
	}
	rows := "count(*) filter (" + filter + ")"
	made := func(k kind, format, sql, count string, of term) aggregate {
		t := combine(k, atom, format, "%s%s", of, only)
		t.sql = "(" + sql + ")::double"
		return aggregate{term: t, function: function, count: count}
	}

	switch {
	case function == "share":
		share := made(number, "count(%s%s) / count", rows+" / nullif(count(*), 0)", "count(*)", term{})
		share.binds = product
		return share
	case function == "count" && only.metric == "":
		return made(number, "count%s%s", rows, rows, term{})
	case function == "count":
		return made(number, "count(%s%s)", rows, rows, term{})
	case function == "distinct":
		of := q.write(w, w.oneOf(text, number, condition))
		x := fmt.Sprintf("%s) filter (%s)", labelSQL(of), filter)
		return made(number, "distinct(%s%s)", "count(distinct "+x, "count("+x, of)
	}

	of := q.write(w, w.oneOf(number, money, money, duration, duration))
	x, scale := whole(of)
	call := func(name string) string { return fmt.Sprintf("%s(%s) filter (%s)", name, x, filter) }
	sql := call(function)
	switch function {
	case "sum":
		sql = fmt.Sprintf("if(%s = 0, 0, %s)", rows, sql)
	case "avg":
		sql = fmt.Sprintf("%s::double / %s", call("sum"), call("count"))
	case "p50", "p90": // the least value that has at least that share at or below it
		sql = fmt.Sprintf("list_sort(%s, 'asc', 'nulls last')[(%s * %s + 99) // 100]", call("list"), call("count"),
			function[1:])
	}
	return made(of.kind, function+"(%s%s)", "("+sql+")::double / "+scale, call("count"), of)
}

// top returns a top list that has so few values that it is exact. It ignores what has no value or no weight.
func (q *question) top(w writer) aggregate {
	entry, weight := pick(w.Rand, w.write(text, 0), q.write(w, condition)), constant(number, "count", "1")
	if w.IntN(2) == 0 {
		weight = combine(number, choice, "%s ? 3 : 0", "if(%s, 3, 0)", q.write(w, condition).atLeast(or))
	}
	list := combine(number, atom, "top(%s by %s)", "%s%s", entry, weight)
	list.sql = fmt.Sprintf("sum(if(%s is null, 0, %s))::double", entry.sql, weight.sql)
	return aggregate{term: list, function: "top", count: list.sql, entry: &entry}
}

// rareQuestions have ties and sizes that random ones hardly ever reach.
func rareQuestions() []*question {
	weight, count := field{number, "weight", "weight"}.term(), constant(number, "count", "count(*)::double")
	remainder := func(name, divisor string) label {
		return label{name: name, term: arithmetic(number, "%", weight, constant(number, divisor, divisor+"::double"))}
	}
	shortest := term{kind: duration, metric: "min(order_age)", facts: "min(since_created)", sql: "min(order_age)"}
	return []*question{
		{name: "remainders", source: orders, inFacts: true, value: aggregate{term: count, count: count.sql},
			labels: []label{remainder("a", "0.1"), remainder("b", "0.7"), remainder("c", "2")}},
		{name: "serials", source: orders, inFacts: true, value: aggregate{term: count, count: count.sql},
			where:  new(constant(condition, "serial - 1772000000000 > 50", "serial > 1772000000050")),
			labels: []label{{name: "a", term: constant(number, "serial % 10", "(serial % 10)")}}},
		{name: "milliseconds", source: events("payment.captured", "method", nil), inFacts: true, byDay: true,
			value:  aggregate{term: shortest, function: "min", count: "count(order_age)"},
			having: new(constant(condition, "v == 1001ms", "min(order_age) = 1001"))},
	}
}

// addHaving writes a condition on the value, by its name, and on further aggregates.
func (q *question) addHaving(w writer) {
	groups := writer{w.Rand, []term{constant(number, "count", "count(*)::double"),
		constant(q.value.kind, "v", q.value.sql)}}
	if other := q.aggregate(w, pick(w.Rand, functions...)); other.kind != money || q.hasLabel("currency") {
		groups.leaves = append(groups.leaves, other.term)
	}
	if w.IntN(3) == 0 {
		at := w.write(moment, 0)
		groups.leaves = append(groups.leaves, combine(moment, atom, "max(%s)", "max(%s)", at))
	}
	q.expressions++
	q.having = new(groups.write(condition, 1+w.IntN(2)))
}

// labelSQL writes a value as a label has it.
func labelSQL(t term) string {
	if t.kind != number {
		return t.sql + "::text"
	}
	x, _ := whole(t)
	return fmt.Sprintf("rtrim(rtrim((%s::decimal(30, 0) * 0.0001)::text, '0'), '.')", x)
}

// sql selects each group's key, value and count, and whether it passes having.
func (q *question) sql() string {
	var keys []string
	if q.byDay {
		keys = append(keys, `strftime(as_time("at"), '%Y-%m-%d')`)
	}
	for _, l := range q.labels {
		keys = append(keys, "coalesce("+labelSQL(l.term)+", '(none)')")
	}
	if q.value.entry != nil {
		keys = append(keys, "coalesce("+labelSQL(*q.value.entry)+", '(none)')")
	}

	where, having, key, groups := "true", "true", "''", "()"
	if q.where != nil {
		where = q.where.sql
	}
	if q.having != nil {
		having = q.having.sql
	}
	if len(keys) > 0 {
		key, groups = "group_key", "group_key"
	}
	if q.hasLabel("currency") {
		groups += ", currency"
	}
	return fmt.Sprintf("select %s, %s, %s, %s from (select *, concat_ws('|', %s) group_key from shop "+
		"where source = '%s' and %s) group by %s", key, q.value.sql, q.value.count, having,
		strings.Join(append(keys, "null"), ", "), q.source.name, where, groups)
}

// comparesWithWord matches a where such as channel == region, in which a metric takes the second name for a string.
var comparesWithWord = regexp.MustCompile(`^\w+ [=!]= [-!]?[a-z][\w.]*$`)

// definition returns the question as a metric.
func (q *question) definition() object {
	labels := []any{}
	for _, l := range q.labels {
		if l.isPlain {
			labels = append(labels, l.name)
		} else {
			labels = append(labels, object{l.name: l.metric})
		}
	}
	d := object{"name": q.name, "on": q.on, "each": q.each, "value": q.value.metric, "labels": labels,
		"windows": []object{{"every": "1d", "keep": "5y"}}}
	if q.where != nil {
		if d["where"] = q.where.metric; comparesWithWord.MatchString(q.where.metric) {
			d["where"] = "(" + q.where.metric + ")"
		}
	}
	return d
}

// parameters returns the question as a request to the facts has it.
func (q *question) parameters() (where, by []string, value, having string) {
	if where = []string{"created:true," + q.source.where}; q.where != nil {
		where = append(where, q.where.facts)
	}
	for _, l := range q.labels {
		if l.isPlain {
			by = append(by, l.name)
		} else {
			by = append(by, l.name+"="+l.facts)
		}
	}
	if q.having != nil {
		having = q.having.facts
	}
	return where, by, "v=" + q.value.facts, having
}

// query parses those parameters as the API does.
func (q *question) query() (parsed facts.Query, err error) {
	where, by, value, having := q.parameters()
	parsed = facts.Query{Table: q.table, By: figures.Names([]string{strings.Join(by, ",")}),
		Values: make([]facts.Value, 1)}
	if q.byDay {
		parsed.Window = "day"
	}
	if parsed.Where, err = scan.ParseWhere(where); err != nil {
		return parsed, err
	}
	if parsed.Values[0], err = scan.ParseValue(value); err != nil || having == "" {
		return parsed, err
	}
	return parsed, scan.AddHaving(&parsed, having)
}
