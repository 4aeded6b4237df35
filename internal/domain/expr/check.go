package expr

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/expr-lang/expr/ast"

	"weir/internal/domain/window"
)

// Checker turns a source into a typed tree. Its errors are of type *Error.
type Checker[B any] struct {
	// Bind sets the Type and Binding of a field, whose name is in Str.
	Bind func(field *Node[B]) error
	// Own, if set, checks the syntax that only the caller has. It returns nil, nil for all other nodes.
	Own func(e *Node[B], n ast.Node) (*Node[B], error)
	// Verify, if set, is called for each operator, call and list, once its types are right.
	Verify func(e *Node[B]) error

	Zone          *time.Location // of dates; nil means UTC
	HasAggregates bool           // an aggregate such as sum(total) is one name
	AnyDepth      bool           // MaxDepth doesn't apply, because stored rules may be nested more deeply

	Nodes int // how many it has checked of the current expression
	text  *sourceText
}

// Parse checks an expression of any type.
func (c *Checker[B]) Parse(source string) (*Node[B], error) {
	if err := checkDepth(source); err != nil && !c.AnyDepth {
		return nil, err
	}
	root, text, err := parse(source, c.HasAggregates)
	if err != nil {
		return nil, err
	}

	c.text, c.Nodes = text, 0
	e, err := c.Check(root)
	if err == nil && e.Op == OpList {
		return nil, misplacedList(e)
	}
	return e, err
}

// Require returns an error unless the expression has a type.
func (e *Node[B]) Require(want Type) error {
	if e.Type != want {
		return Errorf(e.At, "the expression is %s, but must be %s", e.Type, want)
	}
	return nil
}

func misplacedList[B any](e *Node[B]) error { return Errorf(e.At, `a list can only appear after "in"`) }

// Foreign returns the error for something that expr-lang parses, but that isn't allowed.
func Foreign(at int, text string) error {
	return Errorf(at, "%s is not part of the expression language", text)
}

// Name returns the name that a node of the current source is, such as total or card.country, or else "".
func (c *Checker[B]) Name(n ast.Node) string { return c.text.name(n) }

// Check checks a part of the current source.
func (c *Checker[B]) Check(n ast.Node) (*Node[B], error) {
	e := &Node[B]{At: n.Location().From}
	if _, isChoice := n.(*ast.ConditionalNode); isChoice {
		e.At, _ = extent(n)
	}
	c.Nodes++
	if c.Nodes > MaxNodes {
		return nil, Errorf(e.At, "expression is too complex: more than %d operators and values", MaxNodes)
	}

	e.Text = c.text.span(n)
	if c.Own != nil {
		if own, err := c.Own(e, n); own != nil || err != nil {
			return own, err
		}
	}
	checked, err := c.check(e, n)
	if err == nil && checked == e && len(e.Kids) > 0 && c.Verify != nil {
		err = c.Verify(e)
	}
	return checked, err
}

func (c *Checker[B]) check(e *Node[B], n ast.Node) (*Node[B], error) {
	if name := c.Name(n); name != "" {
		e.At, _ = extent(n)
		return e, c.name(e, name)
	}
	switch v := n.(type) {
	case *ast.IntegerNode:
		return e, c.number(e, strconv.Itoa(v.Value))
	case *ast.FloatNode:
		return e, c.number(e, strconv.FormatFloat(v.Value, 'f', -1, 64))
	case *ast.BoolNode:
		e.Type, e.Flag = Bool, v.Value
		return e, nil
	case *ast.StringNode:
		e.Type, e.Str = Text, v.Value
		return e, nil
	case *ast.UnaryNode:
		return c.unary(e, v)
	case *ast.BinaryNode:
		return e, c.binary(e, v)
	case *ast.ConditionalNode:
		return e, c.choice(e, v)
	case *ast.CallNode:
		return e, c.call(e, v)
	case *ast.ArrayNode:
		return e, c.list(e, v)
	}
	return nil, Foreign(e.At, e.Text)
}

// AddKids checks the operands of a node.
func (c *Checker[B]) AddKids(e *Node[B], operands ...ast.Node) error {
	for _, n := range operands {
		k, err := c.Check(n)
		if err != nil {
			return err
		}
		e.Kids = append(e.Kids, k)
	}
	return nil
}

// number reads a literal from its source, so that money is exact. Of 1e3 and 0x10, it takes the parser's value.
func (c *Checker[B]) number(e *Node[B], value string) error {
	runes, end := c.text.runes, e.At
	for end < len(runes) && (unicode.IsDigit(runes[end]) || runes[end] == '.' || runes[end] == '_') {
		end++
	}
	text := strings.ReplaceAll(string(runes[e.At:end]), "_", "")
	if end < len(runes) && isWord(runes[end]) {
		text = value
	} else {
		e.Text = text
	}

	whole, part, _ := strings.Cut(text, ".")
	if len(whole)+len(part) > 15 || whole == "" {
		return Errorf(e.At, "invalid number %q; use 1 to 15 digits", text)
	}
	mantissa, err := strconv.ParseInt(whole+part, 10, 64)
	if err != nil {
		return Errorf(e.At, "invalid number %q", text)
	}
	e.Type, e.decimal, e.Num = Number, decimal{mantissa, len(part)}, float64(mantissa)/math.Pow10(len(part))
	return nil
}

// name checks a duration or a field.
func (c *Checker[B]) name(e *Node[B], name string) error {
	e.Text = name
	if IsDuration(name) {
		d, err := window.ParseSpan(name)
		if err != nil && strings.ContainsAny(name, "123456789") { // a window can't be 0s, but a difference can
			return Errorf(e.At, "%v", err)
		}
		e.Type, e.Num = Duration, float64(d.Milliseconds())
		return nil
	}

	e.Op, e.Str = OpField, name
	err := c.Bind(e)
	if err != nil && strings.EqualFold(name, "null") {
		return Errorf(e.At, "%v; write not known(…) to test for a missing value, or known(…) for a present one",
			Foreign(e.At, name))
	}
	return err
}

func (c *Checker[B]) call(e *Node[B], v *ast.CallNode) error {
	if _, isName := v.Callee.(*ast.IdentifierNode); !isName {
		return Foreign(e.At, e.Text)
	}
	e.Op, e.Sign, e.At = OpCall, c.Name(v.Callee), v.Callee.Location().From

	f, isKnown := Functions[e.Sign]
	if meant := operatorWord(e.Sign); meant != "" {
		return Errorf(e.At, "%v; write %s", Foreign(e.At, e.Sign), meant)
	} else if advice := insteadOfSQL(e.Sign); advice != "" {
		return Errorf(e.At, "%s", advice)
	} else if !isKnown {
		names := strings.Join(slices.Sorted(maps.Keys(Functions)), ", ")
		return Errorf(e.At, "unknown function %s; use one of %s", e.Sign, names)
	}
	if err := c.AddKids(e, v.Arguments...); err != nil {
		return err
	}
	if len(e.Kids) != 1 || e.Kids[0].Op == OpList || !slices.Contains(f.Takes, e.Kids[0].Type) {
		return Errorf(e.At, "%s requires exactly one argument: %s", e.Sign, f.Takes[0])
	}

	e.Type = f.Gives
	if f.Gives == NoType {
		e.Type = e.Kids[0].Type
	}
	return nil
}

func (c *Checker[B]) list(e *Node[B], v *ast.ArrayNode) error {
	if err := c.AddKids(e, v.Nodes...); err != nil {
		return err
	}
	if len(e.Kids) == 0 {
		return Errorf(e.At, "the list is empty")
	}

	e.Op, e.Type = OpList, e.Kids[0].Type
	for _, k := range e.Kids {
		if !k.IsLiteral() || k.Type != e.Type || k.Type != Text && k.Type != Number {
			return Errorf(k.At, "list entries must be constants, either all strings or all numbers")
		}
	}
	return nil
}
