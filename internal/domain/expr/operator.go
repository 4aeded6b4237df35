package expr

import (
	"cmp"
	"regexp"
	"time"

	"github.com/expr-lang/expr/ast"

	"weir/internal/event"
)

func (c *Checker[B]) unary(e *Node[B], v *ast.UnaryNode) (*Node[B], error) {
	if err := c.AddKids(e, v.Node); err != nil {
		return nil, err
	}

	k := e.Kids[0]
	switch v.Operator {
	case "not", "!":
		if k.Type != Bool || k.Op == OpList {
			return nil, Errorf(k.At, `"not" requires a condition, but %s is %s`, k.Text, k.Type)
		}
		e.Op, e.Type = OpNot, Bool
	case "-":
		if !k.Type.Adds() || k.Op == OpList {
			return nil, Errorf(k.At, "%s is %s and cannot be negated", k.Text, k.Type)
		}
		if k.IsLiteral() {
			k.Num, k.decimal.mantissa, k.Text = -k.Num, -k.decimal.mantissa, e.Text
			return k, nil
		}
		e.Op, e.Type = OpNegate, k.Type
	case "+":
		return k, nil
	default:
		return nil, Foreign(e.At, v.Operator)
	}
	return e, nil
}

func (c *Checker[B]) binary(e *Node[B], v *ast.BinaryNode) error {
	if err := c.AddKids(e, v.Left, v.Right); err != nil {
		if len(e.Kids) == 1 {
			return withoutQuotes(e.Kids[0].Type, v.Right, err)
		}
		return err
	}

	e.Sign = v.Operator
	if e.Kids[0].Op == OpList || e.Kids[1].Op == OpList && e.Sign != "in" {
		return misplacedList(e)
	}
	switch e.Sign {
	case "and", "&&":
		return e.join(OpAnd)
	case "or", "||":
		return e.join(OpOr)
	case "==", "!=", "<", "<=", ">", ">=", "contains", "startsWith", "endsWith", "matches":
		return c.compare(e)
	case "in":
		return e.in()
	case "+", "-", "*", "/", "%":
		return e.arithmetic()
	}
	return Foreign(e.At, e.Sign)
}

func (e *Node[B]) join(op Op) error {
	e.Op, e.Type = op, Bool
	for _, k := range e.Kids {
		if k.Type != Bool {
			return Errorf(k.At, "%s is %s, but %q requires a condition on each side", k.Text, k.Type, e.Sign)
		}
	}
	return nil
}

// align makes money of a literal number beside money. It reports whether both sides then have the same type.
func align[B any](l, r *Node[B]) bool {
	for _, pair := range [][2]*Node[B]{{l, r}, {r, l}} {
		if pair[0].Type == Money && pair[1].Type == Number && pair[1].isPlainNumber() {
			pair[1].makeMoney()
		}
	}
	return l.Type == r.Type
}

// isPlainNumber reports whether a number is a literal, or a choice of literals.
func (e *Node[B]) isPlainNumber() bool {
	return e.IsLiteral() || e.Op == OpChoice && e.Kids[1].isPlainNumber() && e.Kids[2].isPlainNumber()
}

func (e *Node[B]) makeMoney() {
	e.Type = Money
	if e.Op == OpChoice {
		e.Kids[1].makeMoney()
		e.Kids[2].makeMoney()
	}
}

// readTime makes a time of a string that is compared with one.
func (c *Checker[B]) readTime(of, literal *Node[B]) error {
	if of.Type != Time || literal.Type != Text || !literal.IsLiteral() {
		return nil
	}
	at, ok := event.ParseTime(literal.Str, event.Zone{Location: cmp.Or(c.Zone, time.UTC)})
	if !ok {
		return Errorf(literal.At, `invalid time %s (examples: "2026-01-31", "2026-01-31T12:00:00Z")`, literal.Text)
	}
	literal.Type, literal.Num, literal.Str = Time, float64(at), ""
	return nil
}

// ComparesParts reports whether a comparison looks inside a string.
func (e *Node[B]) ComparesParts() bool {
	return e.Op == OpCompare && (e.Sign == "contains" || e.Sign == "startsWith" || e.Sign == "endsWith" ||
		e.Sign == "matches")
}

func (c *Checker[B]) compare(e *Node[B]) (err error) {
	l, r := e.Kids[0], e.Kids[1]
	e.Op, e.Type = OpCompare, Bool
	if err := cmp.Or(c.readTime(l, r), c.readTime(r, l)); err != nil {
		return err
	}

	isOrdered := e.Sign[0] == '<' || e.Sign[0] == '>'
	switch {
	case l.Type == Text && r.Type == Number && r.IsLiteral():
		return Errorf(r.At, "%s is a string; write %q with quotes", l.Text, r.Text)
	case l.Type == Duration && r.Type == Number && r.IsLiteral():
		return Errorf(e.At, "%s is %s and %s is %s, so they cannot be compared; add a unit, as in 90s, 12h or 2d",
			l.Text, l.Type, r.Text, r.Type)
	case !align(l, r):
		return Errorf(e.At, "%s is %s and %s is %s, so they cannot be compared", l.Text, l.Type, r.Text, r.Type)
	case isOrdered && (l.Type == Text || l.Type == Bool):
		return Errorf(e.At, "%s does not support <, <=, > or >=; use == or !=", l.Text)
	case e.ComparesParts() && l.Type != Text:
		return Errorf(e.At, "%s only works on strings", e.Sign)
	case l.IsLiteral() && r.IsLiteral():
		return Errorf(e.At, "%s compares two constants", e.Text)
	case e.Sign == "matches" && !r.IsLiteral():
		return Errorf(r.At, "matches requires a constant pattern")
	case l.isEmptyString() || r.isEmptyString():
		return Errorf(e.At, `a missing value never equals ""; write known(%s) or not known(%[1]s)`, l.Text)
	case e.Sign == "matches":
		if e.Pattern, err = regexp.Compile(r.Str); err != nil {
			return Errorf(r.At, "%v", err)
		}
	}
	return nil
}

func (e *Node[B]) isEmptyString() bool { return e.IsLiteral() && e.Type == Text && e.Str == "" }

func (e *Node[B]) in() error {
	l, r := e.Kids[0], e.Kids[1]
	e.Op, e.Type = OpIn, Bool
	switch {
	case r.Op != OpList:
		return Errorf(r.At, `"in" requires a list, such as ["a", "b"]`)
	case l.Type != r.Type:
		return Errorf(e.At, "%s is %s, but each list entry is %s", l.Text, l.Type, r.Type)
	}
	return nil
}

func (e *Node[B]) arithmetic() error {
	l, r := e.Kids[0], e.Kids[1]
	e.Op = OpArith
	adds := e.Sign == "+" || e.Sign == "-"

	switch {
	case e.Sign == "+" && l.Type == Text && r.Type == Text:
		e.Type = Text
	case adds && align(l, r) && l.Type.Adds():
		e.Type = l.Type
	case e.Sign == "-" && l.Type == Time && r.Type == Time:
		e.Type = Duration
	case adds && l.Type == Time && r.Type == Duration:
		e.Type = Time
	case (e.Sign == "*" || e.Sign == "/") && l.Type.Adds() && r.Type == Number:
		e.Type = l.Type
	case e.Sign == "*" && l.Type == Number && r.Type.Adds():
		e.Type = r.Type
	case e.Sign == "/" && l.Type.Adds() && l.Type == r.Type:
		e.Type = Number
	case e.Sign == "%" && l.Type == Number && r.Type == Number:
		e.Type = Number
	default:
		return e.Undefined()
	}
	return nil
}

// Undefined returns the error for an operator that doesn't work on its operands.
func (e *Node[B]) Undefined() error {
	l, r := e.Kids[0], e.Kids[1]
	return Errorf(e.At, "%s %s %s: operator is not defined for %s and %s", l.Text, e.Sign, r.Text, l.Type, r.Type)
}

func (c *Checker[B]) choice(e *Node[B], v *ast.ConditionalNode) error {
	if v.Cond == v.Exp1 { // a ?: b
		return Foreign(e.At, "?:")
	}
	if err := c.AddKids(e, v.Cond, v.Exp1, v.Exp2); err != nil {
		return err
	}

	test, a, b := e.Kids[0], e.Kids[1], e.Kids[2]
	switch {
	case test.Type != Bool:
		return Errorf(test.At, "%s is %s, but ? must follow a condition", test.Text, test.Type)
	case a.Op == OpList || b.Op == OpList:
		return misplacedList(e)
	case !align(a, b):
		return Errorf(b.At, "%s is %s and %s is %s, but both sides of : need the same type", a.Text, a.Type, b.Text,
			b.Type)
	case a.isEmptyString() || b.isEmptyString():
		return Errorf(e.At, `"" stands for a missing value; choose a word, such as "other"`)
	}
	e.Op, e.Type = OpChoice, a.Type
	return nil
}
