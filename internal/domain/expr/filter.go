package expr

import (
	"math"
	"strconv"
)

// None is how labels and the short forms of conditions write an unknown value.
const None = "(none)"

// Filter compiles the expressions of metrics and questions. Their conditions are never unknown: a comparison with an
// unknown value is false, and != is the opposite of ==. So a condition and its negation always cover all rows.
type Filter[B, F any] struct {
	NumberField func(B) NumberFunc[F]
	TextField   func(B) func(F) string // "" is unknown
	// Exponent binds the number of decimals of the frame's currency, and whether that is known.
	Exponent func() func(F) (int, bool)
}

// Number implements Compiler.
func (c Filter[B, F]) Number(e *Node[B]) NumberFunc[F] {
	switch {
	case e.Op == OpField:
		return c.NumberField(e.Binding)
	case e.IsLiteral() && e.Type == Money:
		minor, exponent := e.MinorUnits(), c.Exponent()
		return func(f F) (float64, bool) {
			decimals, ok := exponent(f)
			return minor[decimals], ok
		}
	case e.Sign == "%":
		return remainder(c.Number(e.Kids[0]), c.Number(e.Kids[1]))
	}
	return CompileNumber[B, F](c, e)
}

// remainder works on whole numbers of the last decimal. Of floats, 1.5 % 0.1 is 0.1 in Go, but 0 in ClickHouse.
func remainder[F any](l, r NumberFunc[F]) NumberFunc[F] {
	scale := math.Pow10(Decimals)
	return func(f F) (float64, bool) {
		a, hasA := l(f)
		b, hasB := r(f)
		n := math.Mod(math.RoundToEven(a*scale), math.RoundToEven(b*scale)) / scale
		return n, hasA && hasB && !math.IsNaN(n)
	}
}

// Text implements Compiler.
func (c Filter[B, F]) Text(e *Node[B]) TextFunc[F] {
	if e.Op != OpField {
		return CompileText[B, F](c, e)
	}
	get := c.TextField(e.Binding)
	return func(f F) (string, bool) {
		s := get(f)
		return s, s != ""
	}
}

// Condition implements Compiler.
func (c Filter[B, F]) Condition(e *Node[B]) ConditionFunc[F] {
	if e.Op != OpField && e.Op != OpCompare && e.Op != OpIn && e.Op != OpCall {
		return CompileCondition[B, F](c, e)
	}

	test, otherwise := CompileCondition[B, F](comparands[B, F]{c}, e), TruthOf(e.Sign == "!=")
	return func(f F) Truth {
		if t := test(f); t != Unknown {
			return t
		}
		return otherwise
	}
}

// comparands is a Filter for the operands of a comparison or of known(), which see that a flag is unknown.
type comparands[B, F any] struct{ Filter[B, F] }

func (c comparands[B, F]) Condition(e *Node[B]) ConditionFunc[F] {
	if e.Op == OpField {
		return CompileCondition[B, F](c.Filter, e)
	}
	return c.Filter.Condition(e)
}

// Label compiles a string or a condition. An unknown string is "".
func (c Filter[B, F]) Label(e *Node[B]) func(F) string {
	if e.Type == Bool {
		holds := c.Condition(e)
		return func(f F) string { return strconv.FormatBool(holds(f) == True) }
	}

	text := c.Text(e)
	return func(f F) string {
		if s, ok := text(f); ok {
			return s
		}
		return ""
	}
}

// MaxInteger bounds the results of Integer. From there on, a float64 no longer has every whole number.
const MaxInteger = 1 << 53

// Integer compiles a number that is multiplied by a scale, and rounded half away from zero. Aggregates take these
// integers, so that they don't depend on the order of their rows, and can take a row back exactly.
func (c Filter[B, F]) Integer(e *Node[B], scale float64) func(F) (int64, bool) {
	number := c.Number(e)
	return func(f F) (int64, bool) {
		n, ok := number(f)
		whole := math.Floor(float64(math.Abs(n)*scale) + 0.5) // SQL has the same formula; the conversion forbids an FMA
		return int64(math.Copysign(whole, n)), ok && whole < MaxInteger
	}
}

// Normalize is a Checker's Verify for a Filter. It passes each string that a field is tested against to a function,
// which returns it as events have it.
func Normalize[B any](e *Node[B], constant func(field B, text string) (string, error)) error {
	q, ok := e.Equality()
	if !ok || e.Op == OpNot || e.Op == OpCall {
		return nil
	}

	for literal := range e.All {
		if !literal.IsLiteral() {
			continue
		}
		if literal.Str == "" || literal.Str == None {
			return Errorf(literal.At, "a missing value never equals %q; write not known(%s)", literal.Str, q.Field.Str)
		}
		text, err := constant(q.Field.Binding, literal.Str)
		if err != nil {
			return Errorf(literal.At, "%v", err)
		}
		literal.Str = text
	}
	return nil
}
