package expr

import (
	"math"
	"slices"
	"strings"
)

// Truth is the value of a condition.
type Truth int8

// The truths.
const (
	False   Truth = -1
	Unknown Truth = 0
	True    Truth = 1
)

// TruthOf converts a bool.
func TruthOf(b bool) Truth {
	if b {
		return True
	}
	return False
}

// A compiled expression is a function of a frame, which has the values of its fields.
type (
	// NumberFunc computes anything but a string or a condition, and reports whether it is known.
	NumberFunc[F any] = func(F) (float64, bool)
	// TextFunc computes a string, and reports whether it is known.
	TextFunc[F any] = func(F) (string, bool)
	// ConditionFunc decides a condition.
	ConditionFunc[F any] = func(F) Truth
)

// Compiler compiles fields, amounts of money, and the operations that only its caller has. It passes all other nodes to
// CompileNumber, CompileText or CompileCondition, which call it back for their operands.
type Compiler[B, F any] interface {
	Number(*Node[B]) NumberFunc[F] // also gives 1 or 0 for a field that is a condition
	Text(*Node[B]) TextFunc[F]
	Condition(*Node[B]) ConditionFunc[F]
}

// CompileNumber compiles an operation that gives a number, money, a time or a duration.
func CompileNumber[B, F any](c Compiler[B, F], e *Node[B]) NumberFunc[F] {
	switch e.Op {
	case OpLiteral:
		n := e.Num
		return func(F) (float64, bool) { return n, true }
	case OpNegate:
		return apply(c.Number(e.Kids[0]), func(n float64) float64 { return -n })
	case OpCall:
		return apply(c.Number(e.Kids[0]), Functions[e.Sign].number)
	case OpChoice:
		return choose(c.Condition(e.Kids[0]), c.Number(e.Kids[1]), c.Number(e.Kids[2]))
	}

	l, r, do := c.Number(e.Kids[0]), c.Number(e.Kids[1]), arithmetic[e.Sign]
	return func(f F) (float64, bool) {
		a, ok := l(f)
		if !ok {
			return 0, false
		}
		b, ok := r(f)
		if !ok {
			return 0, false
		}
		n := do(a, b)
		return n, !math.IsNaN(n) && !math.IsInf(n, 0) // a division by zero is unknown
	}
}

var arithmetic = map[string]func(a, b float64) float64{
	"+": func(a, b float64) float64 { return a + b },
	"-": func(a, b float64) float64 { return a - b },
	"*": func(a, b float64) float64 { return a * b },
	"/": func(a, b float64) float64 { return a / b },
	"%": math.Mod,
}

func apply[F, T any](operand func(F) (T, bool), do func(T) T) func(F) (T, bool) {
	return func(f F) (T, bool) {
		value, ok := operand(f)
		return do(value), ok
	}
}

func choose[F, T any](test ConditionFunc[F], a, b func(F) (T, bool)) func(F) (T, bool) {
	return func(f F) (none T, _ bool) {
		switch test(f) {
		case True:
			return a(f)
		case False:
			return b(f)
		}
		return none, false
	}
}

// CompileText compiles an operation that gives a string.
func CompileText[B, F any](c Compiler[B, F], e *Node[B]) TextFunc[F] {
	switch e.Op {
	case OpLiteral:
		s := e.Str
		return func(F) (string, bool) { return s, true }
	case OpCall:
		return apply(c.Text(e.Kids[0]), Functions[e.Sign].text)
	case OpChoice:
		return choose(c.Condition(e.Kids[0]), c.Text(e.Kids[1]), c.Text(e.Kids[2]))
	}

	l, r := c.Text(e.Kids[0]), c.Text(e.Kids[1])
	return func(f F) (string, bool) {
		a, ok := l(f)
		if !ok {
			return "", false
		}
		b, ok := r(f)
		return a + b, ok
	}
}

// CompileCondition compiles a condition, in Kleene's logic.
func CompileCondition[B, F any](c Compiler[B, F], e *Node[B]) ConditionFunc[F] {
	switch e.Op {
	case OpLiteral:
		v := TruthOf(e.Flag)
		return func(F) Truth { return v }
	case OpField:
		return holdsFor(c.Number(e), func(n float64) bool { return n != 0 })
	case OpAnd:
		l, r := c.Condition(e.Kids[0]), c.Condition(e.Kids[1])
		return func(f F) Truth {
			if a := l(f); a != False {
				return min(a, r(f))
			}
			return False
		}
	case OpOr:
		l, r := c.Condition(e.Kids[0]), c.Condition(e.Kids[1])
		return func(f F) Truth {
			if a := l(f); a != True {
				return max(a, r(f))
			}
			return True
		}
	case OpNot:
		k := c.Condition(e.Kids[0])
		return func(f F) Truth { return -k(f) }
	case OpChoice:
		chosen := choose(c.Condition(e.Kids[0]), decided(c.Condition(e.Kids[1])), decided(c.Condition(e.Kids[2])))
		return holdsFor(chosen, func(b bool) bool { return b })
	case OpCompare:
		return compileComparison(c, e)
	case OpIn:
		return compileIn(c, e)
	}
	return compileKnown(c, e.Kids[0])
}

// decided turns a condition into a value that may be unknown.
func decided[F any](condition ConditionFunc[F]) func(F) (bool, bool) {
	return func(f F) (bool, bool) {
		t := condition(f)
		return t == True, t != Unknown
	}
}

func holdsFor[F, T any](operand func(F) (T, bool), test func(T) bool) ConditionFunc[F] {
	return func(f F) Truth {
		if value, ok := operand(f); ok {
			return TruthOf(test(value))
		}
		return Unknown
	}
}

func compileKnown[B, F any](c Compiler[B, F], e *Node[B]) ConditionFunc[F] {
	switch e.Type {
	case Text:
		return isKnown(c.Text(e))
	case Bool:
		return isKnown(decided(c.Condition(e)))
	}
	return isKnown(c.Number(e))
}

func isKnown[F, T any](operand func(F) (T, bool)) ConditionFunc[F] {
	return func(f F) Truth {
		_, ok := operand(f)
		return TruthOf(ok)
	}
}

var numberTests = map[string]func(a, b float64) bool{
	"==": func(a, b float64) bool { return a == b },
	"!=": func(a, b float64) bool { return a != b },
	"<":  func(a, b float64) bool { return a < b },
	"<=": func(a, b float64) bool { return a <= b },
	">":  func(a, b float64) bool { return a > b },
	">=": func(a, b float64) bool { return a >= b },
}

var textTests = map[string]func(a, b string) bool{
	"==":       func(a, b string) bool { return a == b },
	"!=":       func(a, b string) bool { return a != b },
	"contains": strings.Contains, "startsWith": strings.HasPrefix, "endsWith": strings.HasSuffix,
}

func compileComparison[B, F any](c Compiler[B, F], e *Node[B]) ConditionFunc[F] {
	l, r := e.Kids[0], e.Kids[1]
	switch {
	case e.Pattern != nil:
		return holdsFor(c.Text(l), e.Pattern.MatchString)
	case l.Type == Text:
		return Compare(c.Text(l), c.Text(r), textTests[e.Sign])
	case l.Type == Bool:
		wantsSame := e.Sign == "=="
		return Compare(decided(c.Condition(l)), decided(c.Condition(r)), func(a, b bool) bool {
			return (a == b) == wantsSame
		})
	}
	return Compare(c.Number(l), c.Number(r), numberTests[e.Sign])
}

// Compare returns a condition that is unknown as soon as one side is.
func Compare[F, T any](l, r func(F) (T, bool), holds func(a, b T) bool) ConditionFunc[F] {
	return func(f F) Truth {
		a, ok := l(f)
		if !ok {
			return Unknown
		}
		b, ok := r(f)
		if !ok {
			return Unknown
		}
		return TruthOf(holds(a, b))
	}
}

func compileIn[B, F any](c Compiler[B, F], e *Node[B]) ConditionFunc[F] {
	wanted := e.Sign != NotIn
	texts, numbers := map[string]bool{}, []float64{}
	for _, entry := range e.Kids[1].Kids {
		texts[entry.Str] = true
		numbers = append(numbers, entry.Num)
	}

	if e.Kids[0].Type == Text {
		return holdsFor(c.Text(e.Kids[0]), func(s string) bool { return texts[s] == wanted })
	}
	return holdsFor(c.Number(e.Kids[0]), func(n float64) bool { return slices.Contains(numbers, n) == wanted })
}
