package expr

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Type is the type of an expression.
type Type uint8

// The types. Their numbers are part of the identity of stored features.
const (
	NoType   Type = iota
	Number        // float64
	Money         // minor units of the currency at hand, as float64: exact to 2^53
	Text          //
	Bool          //
	Time          // Unix milliseconds
	Duration      // milliseconds
)

func (t Type) String() string {
	return [...]string{"nothing", "a number", "an amount of money", "a string", "a condition", "a time",
		"a duration"}[t]
}

// Name returns the type in one word.
func (t Type) Name() string {
	return [...]string{"", "number", "money", "string", "condition", "time", "duration"}[t]
}

// Adds reports whether values of the type can be added up.
func (t Type) Adds() bool { return t == Number || t == Money || t == Duration }

// Op is what a node does.
type Op uint8

// The operations.
const (
	OpLiteral Op = iota
	OpField
	OpList // only to the right of in
	OpAnd
	OpOr
	OpNot
	OpCompare
	OpIn
	OpArith
	OpNegate
	OpCall
	OpChoice // condition ? a : b
	OpOwn    // the first one that a caller may define
)

// NotIn is the sign of an OpIn that holds for values which aren't on the list.
const NotIn = "not in"

// Node is a checked expression.
type Node[B any] struct {
	Op   Op
	Type Type
	Sign string // the operator, or the name of the function
	Text string // as written
	At   int    // the rune of the source
	Kids []*Node[B]

	Num     float64        // of a literal that is neither a string nor a condition
	Str     string         // of a string, or the name of a field
	Flag    bool           // of a literal condition
	Pattern *regexp.Regexp // of matches
	Binding B              // the caller's own data, such as the field

	decimal decimal // of a number as it was written
}

// decimal is mantissa · 10^−scale.
type decimal struct {
	mantissa int64
	scale    int
}

// IsLiteral reports whether the node is a single constant.
func (e *Node[B]) IsLiteral() bool { return e.Op == OpLiteral }

// IsConstant reports whether the node is made of literals alone. An amount of money can be one: it takes the currency
// of the other operand.
func (e *Node[B]) IsConstant() bool {
	isVariable := func(k *Node[B]) bool { return !k.IsConstant() }
	return e.IsLiteral() || e.Op != OpList && len(e.Kids) > 0 && !slices.ContainsFunc(e.Kids, isVariable)
}

// MinorUnits returns a literal amount of money in the minor units of a currency with 0 to 4 decimals.
func (e *Node[B]) MinorUnits() (byDecimals [5]float64) {
	d := e.decimal
	for digits := range byDecimals {
		if digits >= d.scale {
			byDecimals[digits] = float64(d.mantissa) * math.Pow10(digits-d.scale)
		} else {
			byDecimals[digits] = float64(d.mantissa) / math.Pow10(d.scale-digits)
		}
	}
	return byDecimals
}

// All yields the node and all nodes below it. The node may be nil.
func (e *Node[B]) All(yield func(*Node[B]) bool) { e.visit(yield) }

func (e *Node[B]) visit(yield func(*Node[B]) bool) bool {
	return e == nil || yield(e) && !slices.ContainsFunc(e.Kids, func(k *Node[B]) bool { return !k.visit(yield) })
}

// Conjuncts returns the conditions that `and` joins at the top of a condition.
func (e *Node[B]) Conjuncts() []*Node[B] {
	if e.Op != OpAnd {
		return []*Node[B]{e}
	}
	return append(e.Kids[0].Conjuncts(), e.Kids[1].Conjuncts()...)
}

// Equality is a test of whether a string field has one of some values, or none of them. "" stands for no value.
type Equality[B any] struct {
	Field  *Node[B]
	Values []string
	Negate bool
}

// Equality returns the test that a Filter's condition is, or false if it is something else.
func (e *Node[B]) Equality() (q Equality[B], ok bool) {
	switch {
	case e.Op == OpNot:
		q, ok = e.Kids[0].Equality()
		q.Negate = !q.Negate
		return q, ok
	case e.Op == OpCall && e.Sign == "known":
		q = Equality[B]{e.Kids[0], []string{""}, true}
	case e.Op == OpIn:
		q.Field = e.Kids[0]
		for _, entry := range e.Kids[1].Kids {
			q.Values = append(q.Values, entry.Str)
		}
	case e.Op == OpCompare && (e.Sign == "==" || e.Sign == "!="):
		of, literal := e.Kids[0], e.Kids[1]
		if of.IsLiteral() {
			of, literal = literal, of
		}
		if !literal.IsLiteral() {
			return q, false
		}
		q = Equality[B]{of, []string{literal.Str}, e.Sign == "!="}
	default:
		return q, false
	}
	return q, q.Field.Op == OpField && q.Field.Type == Text
}

// Decimals is how many decimals metrics and questions keep of a number that needn't be whole.
const Decimals = 4

// IsWhole reports whether a number is always whole, given which fields are.
func (e *Node[B]) IsWhole(isWhole func(B) bool) bool {
	switch {
	case e.Type != Number:
		return true // it is a condition, or the argument of hour()
	case e.Op == OpLiteral:
		return e.Num == math.Trunc(e.Num)
	case e.Op == OpField:
		return isWhole(e.Binding)
	}
	return e.Sign != "/" && !slices.ContainsFunc(e.Kids, func(k *Node[B]) bool { return !k.IsWhole(isWhole) })
}

// Format writes the expression in one spelling, whatever its spaces, quotes and brackets were. The hashes of metrics
// depend on it, so it must never change. The callback gives the name of each field.
func (e *Node[B]) Format(name func(*Node[B]) string) string {
	kids := make([]string, len(e.Kids))
	for i, k := range e.Kids {
		kids[i] = k.Format(name)
		if len(k.Kids) > 0 && k.Op != OpCall && k.Op != OpList && e.Op != OpCall {
			kids[i] = "(" + kids[i] + ")"
		}
	}

	switch e.Op {
	case OpLiteral:
		return e.formatLiteral()
	case OpField:
		return name(e)
	case OpList:
		return "[" + strings.Join(kids, ", ") + "]"
	case OpAnd:
		return kids[0] + " and " + kids[1]
	case OpOr:
		return kids[0] + " or " + kids[1]
	case OpNot:
		return "not " + kids[0]
	case OpNegate:
		return "-" + kids[0]
	case OpCall:
		return e.Sign + "(" + kids[0] + ")"
	case OpChoice:
		return kids[0] + " ? " + kids[1] + " : " + kids[2]
	}
	return kids[0] + " " + e.Sign + " " + kids[1]
}

// String is Format with the names as they were written.
func (e *Node[B]) String() string { return e.Format(func(field *Node[B]) string { return field.Str }) }

func (e *Node[B]) formatLiteral() string {
	switch e.Type {
	case Text:
		return strconv.Quote(e.Str)
	case Bool:
		return strconv.FormatBool(e.Flag)
	case Time:
		return strconv.Quote(utc(e.Num).Format("2006-01-02T15:04:05.000Z"))
	case Duration:
		return strconv.FormatFloat(e.Num, 'f', -1, 64) + "ms"
	}
	return strconv.FormatFloat(e.Num, 'f', -1, 64)
}
