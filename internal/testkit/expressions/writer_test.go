package expressions

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// term is one expression in three spellings.
type term struct {
	kind          kind
	metric, facts string
	sql           string   // NULL is unknown; of conditions, only a field can be that
	binds         strength // of its outermost operator
	name          string   // if it is only a field
}

// strength is how tightly an operator binds. Terms have only the brackets that they need, as people write them.
type strength int

const (
	choice strength = iota
	or
	and
	comparison
	addition
	negation
	product
	atom
)

// combine fills operands into a format of weir's language, and one of SQL.
func combine(k kind, binds strength, format, sql string, operands ...term) term {
	var inMetric, inFacts, inSQL []any
	for _, o := range operands {
		inMetric, inFacts, inSQL = append(inMetric, o.metric), append(inFacts, o.facts), append(inSQL, o.sql)
	}
	return term{kind: k, binds: binds, metric: fmt.Sprintf(format, inMetric...), facts: fmt.Sprintf(format, inFacts...),
		sql: "(" + fmt.Sprintf(sql, inSQL...) + ")"}
}

// atLeast puts a term in brackets if it binds less.
func (t term) atLeast(binds strength) term {
	if t.binds < binds {
		t.metric, t.facts, t.binds = "("+t.metric+")", "("+t.facts+")", atom
	}
	return t
}

// decided makes an unknown flag false.
func (t term) decided() term {
	t.sql = "coalesce(" + t.sql + ", false)"
	return t
}

func constant(k kind, written, sql string) term {
	return term{kind: k, metric: written, facts: written, sql: sql, binds: atom}
}

func (f field) term() term {
	return term{kind: f.kind, metric: f.name, facts: f.column, sql: strconv.Quote(f.name), binds: atom, name: f.name}
}

// writer writes random expressions.
type writer struct {
	*rand.Rand
	leaves []term // fields or, for having, aggregates
}

func (w writer) leavesOf(k kind) []term {
	return slices.DeleteFunc(slices.Clone(w.leaves), func(t term) bool { return t.kind != k })
}

// has reports whether the writer can write something of a kind.
func (w writer) has(k kind) bool { return len(w.leavesOf(k)) > 0 || k == duration && w.has(moment) }

// oneOf picks a kind that the writer has.
func (w writer) oneOf(kinds ...kind) kind {
	return pick(w.Rand, slices.DeleteFunc(kinds, func(k kind) bool { return !w.has(k) })...)
}

// write returns an expression that isn't a literal.
func (w writer) write(k kind, depth int) term {
	leaves := w.leavesOf(k)
	switch {
	case len(leaves) > 0 && (depth <= 0 || w.IntN(5) == 0):
		return pick(w.Rand, leaves...)
	case depth > 0 && w.IntN(7) == 0:
		return w.choose(k, depth-1)
	case k == condition:
		return w.condition(depth - 1)
	case k == text && w.IntN(2) == 0:
		return combine(text, atom, "lower(%s)", "lower(%s)", w.write(text, depth-1))
	case k == text:
		return binary(text, addition, "+", "%s || %s", w.write(text, depth-1), w.operand(text, depth-1))
	case k == moment:
		return arithmetic(moment, pick(w.Rand, "+", "-"), w.write(moment, depth-1), w.operand(duration, depth-1))
	case k == duration && w.has(moment) && (depth <= 0 || w.IntN(2) == 0):
		return arithmetic(duration, "-", w.write(moment, depth-2), w.write(moment, depth-2))
	}
	return w.quantity(k, depth-1)
}

// operand returns an expression or a literal.
func (w writer) operand(k kind, depth int) term {
	if k == moment || w.IntN(2) == 0 {
		return w.write(k, depth)
	}
	return w.literal(k, "")
}

// literal returns a constant. A string is often a value of the named field.
func (w writer) literal(k kind, name string) term {
	switch k {
	case number:
		n := pick(w.Rand, "0", "1", "2", "3", "7", "12", "0.1", "0.5", "2.5", "1.19", "-1", "-1.5")
		return constant(k, n, "("+n+")::double")
	case money:
		n := pick(w.Rand, "0", "5", "10", "20", "50", "100", "19.99", "0.5", "49.995", "-5")
		return constant(k, n, "("+n+" * minor_units(currency))::double")
	case duration:
		d := pick(w.Rand, "0s", "1001ms", "30m", "1h", "1h30m", "2h", "24h", "-1h")
		return constant(k, d, fmt.Sprintf("(%d)::double", must(time.ParseDuration(d)).Milliseconds()))
	case moment:
		at := opening.Add(time.Duration(w.IntN(10)) * 12 * time.Hour)
		layout := map[bool]string{true: time.DateOnly, false: time.RFC3339}[at.Hour() == 0]
		return constant(k, strconv.Quote(at.Format(layout)), fmt.Sprint(at.UnixMilli()))
	case condition:
		b := pick(w.Rand, "true", "false")
		return constant(k, b, b)
	}

	values := words[name]
	if values == nil {
		values = []string{"web", "de", "DE", "e", "café", "SAVE", "north", "-", "it's", "a, b", `"x" or (y`}
	}
	word := pick(w.Rand, values...)
	return constant(k, strconv.Quote(word), "'"+strings.ReplaceAll(word, "'", "''")+"'")
}

func binary(k kind, binds strength, operator, sql string, l, r term) term {
	return combine(k, binds, "%s "+strings.ReplaceAll(operator, "%", "%%")+" %s", sql, l.atLeast(binds),
		r.atLeast(binds+1))
}

func arithmetic(k kind, operator string, l, r term) term {
	switch operator {
	case "+", "-":
		return binary(k, addition, operator, "%s "+operator+" %s", l, r)
	case "*":
		return binary(k, product, operator, "%s * %s", l, r)
	case "/":
		return binary(k, product, operator, "%s / nullif(%s, 0)", l, r)
	}
	return binary(k, product, operator, "fixed(%s) %% nullif(fixed(%s), 0) / 10000", l, r)
}

// quantity returns a number, an amount or a duration.
func (w writer) quantity(k kind, depth int) term {
	switch n := w.IntN(12); {
	case n == 0:
		return combine(k, atom, "abs(%s)", "abs(%s)", w.write(k, depth))
	case n == 1:
		return combine(k, product, "-%s", "-%s", w.write(k, depth).atLeast(atom))
	case n == 2:
		return arithmetic(k, "*", w.operand(number, depth), w.write(k, depth))
	case n == 3:
		return arithmetic(k, pick(w.Rand, "+", "-"), w.literal(k, ""), w.write(k, depth))
	case n < 6:
		return arithmetic(k, pick(w.Rand, "*", "/"), w.write(k, depth), w.operand(number, depth))
	case n < 8 || k != number:
		return arithmetic(k, pick(w.Rand, "+", "-"), w.write(k, depth), w.operand(k, depth))
	case n == 8:
		return arithmetic(k, "%", w.write(k, depth), w.operand(k, depth))
	case n == 9 && w.has(moment):
		f := pick(w.Rand, [2]string{"hour", "hour"}, [2]string{"weekday", "isodow"})
		return combine(k, atom, f[0]+"(%s)", f[1]+"(as_time(%s))::double", w.write(moment, depth))
	}
	of := w.oneOf(number, money, duration)
	return arithmetic(k, "/", w.write(of, depth), w.write(of, depth))
}

func (w writer) choose(k kind, depth int) term {
	a, b := w.operand(k, depth), w.operand(k, depth)
	switch k {
	case money: // two literals would make a number
		a = w.write(k, depth)
	case condition:
		a, b = a.decided(), b.decided()
	}
	if w.IntN(2) == 0 {
		a, b = b, a
	}
	return combine(k, choice, "%s ? %s : %s", "case when %s then %s else %s end", w.write(condition, depth).atLeast(or),
		a.atLeast(or), b)
}

func (w writer) condition(depth int) term {
	part := func() term { return w.write(condition, depth).decided() }
	switch n := w.IntN(12); {
	case depth < 0 || n < 5:
		return w.compare(depth)
	case n < 7:
		return binary(condition, and, pick(w.Rand, "and", "and", "&&"), "%s and %s", part(), part())
	case n < 9:
		return binary(condition, or, pick(w.Rand, "or", "or", "||"), "%s or %s", part(), part())
	case n < 10:
		return combine(condition, negation, pick(w.Rand, "not %s", "!%s"), "not %s", part().atLeast(atom))
	case n < 11:
		return combine(condition, atom, "known(%s)", "%s is not null",
			w.write(w.oneOf(number, money, duration, moment, text, condition), depth))
	}

	l := w.write(w.oneOf(number, text, text), depth).atLeast(addition)
	a, b := w.literal(l.kind, l.name), w.literal(l.kind, l.name)
	not := pick(w.Rand, "", "not ")
	return combine(condition, comparison, "%s "+not+"in [%s, %s]", not+"coalesce(%s in (%s, %s), false)", l, a, b)
}

// compare returns a comparison. One with an unknown value is false, and != is the opposite of ==.
func (w writer) compare(depth int) term {
	k := w.oneOf(number, number, money, money, duration, duration, moment, text, text, condition)
	l := w.write(k, depth)
	r := w.literal(k, l.name)
	if w.IntN(3) == 0 {
		r = w.write(k, depth)
	}

	operator := pick(w.Rand, "==", "!=", "<", "<=", ">", ">=")
	switch k {
	case condition:
		operator = pick(w.Rand, "==", "!=")
	case text:
		operator = pick(w.Rand, "==", "==", "!=", "!=", "contains", "startsWith", "endsWith", "matches")
	}
	if operator == "matches" {
		pattern := pick(w.Rand, "^[a-z]+$", "[0-9]{2}", "^.{3,4}$", "(?i)^s|é", "e.")
		r = constant(text, strconv.Quote(pattern), "'"+pattern+"'")
	} else if w.IntN(6) == 0 {
		l, r = r, l
	}

	sql, isSpecial := comparisons[operator]
	if !isSpecial {
		sql = "coalesce(%s " + operator + " %s, false)"
	}
	return binary(condition, comparison, operator, sql, l.atLeast(addition), r)
}

var comparisons = map[string]string{
	"!=":       "not coalesce(%s = %s, false)",
	"contains": "coalesce(contains(%s, %s), false)", "matches": "coalesce(regexp_matches(%s, %s), false)",
	"startsWith": "coalesce(starts_with(%s, %s), false)", "endsWith": "coalesce(ends_with(%s, %s), false)",
}
