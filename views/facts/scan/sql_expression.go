package scan

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"weir/internal/domain/expr"
	"weir/views/facts"
)

// sqlWriter writes an expression as SQL that does what expr.Filter does. An unknown number is NaN, and an unknown
// string is NULL, so that both spread by themselves, and no operand has to be written twice. A condition is never NULL.
type sqlWriter[B any] struct {
	*statement
	numberOf, textOf func(B) string // a flag is a string
	exponent         func() string  // of the currency, or -1
}

// rows returns the writer for expressions on the frame's columns.
func (s *statement) rows() sqlWriter[*column] {
	return sqlWriter[*column]{statement: s,
		numberOf: func(c *column) string {
			return s.format("if(%s > %d AND %[1]s < %[3]d, toFloat64(%[1]s) / %[4]s, nan)", c, -c.bound(), c.bound(),
				float(math.Pow10(c.Decimals)))
		},
		textOf: func(c *column) string {
			if c.names != nil {
				return s.format("if(%s, %s, NULL)", known(c).sql, c.names.sql(s, s.format("%s", c)))
			}
			return s.format("nullIf(toString(%s), '')", c)
		},
		exponent: func() string { return s.alias(s.exponentOf(s.format("%s", s.stored(facts.Currency)))) },
	}
}

// exponentOf returns the number of decimals of a currency, or -1.
func (s *statement) exponentOf(currency string) string {
	if s.currencyCodes == "" {
		codes, _ := exponents()
		s.currencyCodes = s.texts(codes...)
	}
	_, decimals := exponents()
	return fmt.Sprintf("transform(upper(toString(%s)), %s, [%s]::Array(Int64), toInt64(-1))", currency, s.currencyCodes,
		integers(decimals))
}

// float writes a number by its bits, because ClickHouse may parse a decimal one to a neighbouring value.
func float(n float64) string {
	if n == math.Trunc(n) && math.Abs(n) < expr.MaxInteger {
		return "toFloat64(" + strconv.FormatInt(int64(n), 10) + ")"
	}
	return fmt.Sprintf("reinterpretAsFloat64(toUInt64(%d))", math.Float64bits(n))
}

func (w sqlWriter[B]) number(e *expr.Node[B]) string {
	switch e.Op {
	case expr.OpField:
		return w.numberOf(e.Binding)
	case expr.OpLiteral:
		if e.Type != expr.Money {
			return float(e.Num)
		}
		choices := []string{"nan"}
		for _, minor := range e.MinorUnits() {
			choices = append(choices, float(minor))
		}
		return fmt.Sprintf("[%s][%s + 2]", strings.Join(choices, ", "), w.exponent())
	case expr.OpNegate:
		return "negate(" + w.number(e.Kids[0]) + ")"
	case expr.OpChoice:
		return fmt.Sprintf("if(%s, %s, %s)", w.condition(e.Kids[0]), w.number(e.Kids[1]), w.number(e.Kids[2]))
	case expr.OpCall:
		return fmt.Sprintf(numberFunctions[e.Sign], w.number(e.Kids[0]))
	}

	l, r := w.number(e.Kids[0]), w.number(e.Kids[1])
	if e.Sign == "%" { // round takes a half to the even number
		return fmt.Sprintf("ifNotFinite(round(%s * %[3]s) %% round(%[2]s * %[3]s) / %[3]s, nan)", l, r,
			float(math.Pow10(expr.Decimals)))
	}
	return fmt.Sprintf("ifNotFinite(%s %s %s, nan)", l, e.Sign, r)
}

var numberFunctions = map[string]string{
	"abs":     "abs(%s)",
	"hour":    "((floor(%s / 3600000) %% 24 + 24) %% 24)",
	"weekday": "((floor(%s / 86400000) %% 7 + 10) %% 7 + 1)", // 1970 began on a Thursday
}

// integer is the SQL for expr.Filter.Integer, with facts.Missing for an unknown value.
func (w sqlWriter[B]) integer(e *expr.Node[B], scale float64) string {
	n := w.alias(w.number(e))
	whole := w.alias(fmt.Sprintf("floor(abs(%s) * %s + 0.5)", n, float(scale)))
	return fmt.Sprintf("if(%s < %s, toInt64(least(ifNotFinite(%[1]s, 0), %[2]s)) * if(%[3]s < 0, -1, 1), "+
		"toInt64(%[4]d))",
		whole, float(expr.MaxInteger), n, int64(facts.Missing))
}

func (w sqlWriter[B]) string(e *expr.Node[B]) string {
	switch e.Op {
	case expr.OpField:
		return w.textOf(e.Binding)
	case expr.OpLiteral:
		return w.text(e.Str)
	case expr.OpChoice:
		return fmt.Sprintf("if(%s, %s, %s)", w.condition(e.Kids[0]), w.string(e.Kids[1]), w.string(e.Kids[2]))
	case expr.OpCall: // ClickHouse and Go disagree on two letters
		return "lowerUTF8(replaceAll(replaceAll(" + w.string(e.Kids[0]) + ", 'İ', 'i'), 'Σ', 'σ'))"
	}
	return fmt.Sprintf("concat(%s, %s)", w.string(e.Kids[0]), w.string(e.Kids[1]))
}

// label is the SQL for expr.Filter.Label.
func (w sqlWriter[B]) label(e *expr.Node[B]) string {
	if e.Type == expr.Bool {
		return "if(" + w.condition(e) + ", 'true', 'false')"
	}
	return "ifNull(" + w.string(e) + ", '')"
}

func (w sqlWriter[B]) condition(e *expr.Node[B]) string {
	switch e.Op {
	case expr.OpLiteral:
		return strconv.Itoa(bit(e.Flag))
	case expr.OpAnd:
		return "(" + w.condition(e.Kids[0]) + " AND " + w.condition(e.Kids[1]) + ")"
	case expr.OpOr:
		return "(" + w.condition(e.Kids[0]) + " OR " + w.condition(e.Kids[1]) + ")"
	case expr.OpNot:
		return "not(" + w.condition(e.Kids[0]) + ")"
	case expr.OpChoice:
		return fmt.Sprintf("if(%s, %s, %s)", w.condition(e.Kids[0]), w.condition(e.Kids[1]), w.condition(e.Kids[2]))
	case expr.OpField:
		return "ifNull(" + w.comparand(e) + ", 0)"
	case expr.OpCall: // known
		if k := e.Kids[0]; k.Type == expr.Text || k.Type == expr.Bool {
			return "isNotNull(" + w.comparand(k) + ")"
		}
		return "isFinite(" + w.number(e.Kids[0]) + ")"
	}

	test := "ifNull(" + w.comparison(e) + ", 0)"
	if e.Sign == "!=" {
		return "not(" + test + ")"
	}
	return test
}

// comparand returns an operand of any type, which may be unknown.
func (w sqlWriter[B]) comparand(e *expr.Node[B]) string {
	switch {
	case e.Type == expr.Text:
		return w.string(e)
	case e.Type != expr.Bool:
		return w.number(e)
	case e.Op == expr.OpField:
		return "(" + w.textOf(e.Binding) + " = 'true')"
	}
	return w.condition(e)
}

var comparisons = map[string]string{
	"==": "%s = %s", "!=": "%s = %s", "<": "%s < %s", "<=": "%s <= %s", ">": "%s > %s", ">=": "%s >= %s",
	"contains": "position(%s, %s) > 0", "startsWith": "startsWith(%s, %s)", "endsWith": "endsWith(%s, %s)",
}

// comparison returns a comparison, which is NULL or false if an operand is unknown. For !=, it returns the opposite.
func (w sqlWriter[B]) comparison(e *expr.Node[B]) string {
	l, r := w.comparand(e.Kids[0]), e.Kids[1]
	switch {
	case e.Pattern != nil: // as in Go, a dot doesn't match a line break
		return fmt.Sprintf("match(%s, %s)", l, w.text("(?-s)"+r.Str))
	case e.Op == expr.OpCompare:
		return fmt.Sprintf(comparisons[e.Sign], l, w.comparand(r))
	}

	var texts, numbers []string
	for _, entry := range r.Kids {
		texts, numbers = append(texts, entry.Str), append(numbers, float(entry.Num))
	}
	if r.Type == expr.Text {
		return fmt.Sprintf("has(%s, %s)", w.texts(texts...), l)
	}
	return fmt.Sprintf("has([%s], %s + 0)", strings.Join(numbers, ", "), l) // adding turns -0 into 0
}
