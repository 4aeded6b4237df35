package rule

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/expr-lang/expr/ast"

	"weir/internal/domain/expr"
)

// verify checks what features, items and lists rule out, and puts constants into the form that events have.
func (c *checker) verify(e *node) error {
	var err error
	switch readsFeature := slices.ContainsFunc(e.Kids, hasFeature); {
	case e.Op == expr.OpList:
		e.Binding.list, e.Kids = listOf(e.Kids), nil
	case e.Op == expr.OpCompare:
		err = c.compare(e, readsFeature)
	case e.Op == expr.OpIn:
		err = c.in(e)
	case e.Op == expr.OpChoice && (readsFeature || slices.ContainsFunc(e.Kids, isPerItem)):
		err = expr.Errorf(e.At, "? : only works on the fields of the event and its order; use and and or instead")
	case e.Type != Text || !readsFeature: // features keep long strings as hashes
	case e.Op == expr.OpArith:
		err = e.Undefined()
	default:
		err = expr.Errorf(e.At, "%s only works on fields, not on features", e.Sign)
	}
	if err != nil {
		return err
	}
	return settle(e)
}

func hasFeature(e *node) bool { return e.Binding.kind != "" }

func listOf(entries []*node) *list {
	l := &list{texts: map[string]int64{}}
	for _, k := range entries {
		if k.Type == Text {
			l.add(k.Str, 0)
		} else {
			l.numbers = append(l.numbers, k.Num)
		}
	}
	return l
}

// settle tells of which kind the readings of e are. A condition may join several; anything else needs them in one place.
func settle(e *node) error {
	for _, k := range e.Kids {
		switch {
		case k.Binding.kind == "" || k.Binding.kind == e.Binding.kind:
		case e.Binding.kind == "":
			e.Binding.kind = k.Binding.kind
		case e.Op == expr.OpAnd || e.Op == expr.OpOr || e.Op == expr.OpNot:
			e.Binding.kind = manyKinds
		case isModelKind(e.Binding.kind) || isModelKind(k.Binding.kind):
			return expr.Errorf(e.At, "%s mixes a model's score with a feature or another score; compare each with a "+
				"number instead", e.Text)
		default:
			return expr.Errorf(e.At, "%s mixes features keyed by %s and by %s, which are stored separately; "+
				"compare each with a number instead", e.Text, e.Binding.kind, k.Binding.kind)
		}
	}
	return nil
}

// manyKinds is the kind of a condition over entities of several kinds.
const manyKinds = "\x00many"

func (c *checker) compare(e *node, readsFeature bool) error {
	l, r := e.Kids[0], e.Kids[1]
	switch {
	case readsFeature && e.ComparesParts():
		return expr.Errorf(e.At, "%s only works on fields, because features store long strings as hashes", e.Sign)
	case readsFeature && comparesItems(e):
		return cmp.Or(checkSingle(l), checkSingle(r))
	case e.Sign != "==" && e.Sign != "!=":
		return cmp.Or(checkScoreLimit(l, r), checkScoreLimit(r, l))
	}
	return cmp.Or(checkScoreLimit(l, r), checkScoreLimit(r, l), c.constant(l, r), c.constant(r, l))
}

func (c *checker) in(e *node) error {
	l, r := e.Kids[0], e.Kids[1]
	switch list := r.Binding.list; {
	case hasFeature(l) && list.def != nil:
		return expr.Errorf(l.At, "%s is a feature, but only fields can be looked up in a named list", l.Text)
	case hasFeature(l) && len(list.ranges) > 0 && !c.accepted:
		return expr.Errorf(r.At, "%s is a feature, but only fields can be matched against IP ranges", l.Text)
	}
	return c.constants(l, r)
}

// aggs are the inline features and what they take.
var aggs = map[string]struct {
	agg    Agg
	value  bool // takes an expression
	result ValueType
}{
	"count": {Count, false, Number}, "sum": {Sum, true, NoType}, "mean": {Mean, true, NoType}, "stddev": {Stddev, true, NoType},
	"min": {Min, true, NoType}, "max": {Max, true, NoType}, "distinct": {Distinct, true, Number}, "last": {Last, true, NoType},
	"rate": {Rate, false, Number}, "since_first": {SinceFirst, false, Duration}, "since_last": {SinceLast, false, Duration},
	"percentile": {Percentile, true, NoType},
}

// call checks the functions that only rules have.
func (c *checker) call(e *node, v *ast.CallNode) (*node, error) {
	if _, isName := v.Callee.(*ast.IdentifierNode); !isName {
		return nil, nil
	}
	name := c.Name(v.Callee)
	e.At = v.Callee.Location().From
	if _, ok := aggs[name]; ok {
		return c.inline(e, name, v.Arguments)
	}

	own := map[string]func(*node) (*node, error){approxName: c.approx, uncitedName: uncited,
		modelScoreName: c.modelScore}
	_, isShared := expr.Functions[name]
	isOperator := slices.ContainsFunc(expr.Operators, func(o expr.Operator) bool {
		return strings.EqualFold(o.Name, name)
	})
	switch {
	case isShared || isOperator:
		return nil, nil
	case own[name] == nil:
		return nil, expr.Errorf(e.At, "unknown function %s; built-in features are %s; functions: %s, %s, %s, %s", name,
			strings.Join(slices.Sorted(maps.Keys(aggs)), ", "),
			strings.Join(slices.Sorted(maps.Keys(expr.Functions)), ", "), approxName, modelScoreName, uncitedName)
	}

	e.Op, e.Sign = expr.OpCall, name
	if err := c.AddKids(e, v.Arguments...); err != nil {
		return nil, err
	}
	return own[name](e)
}

// inline is a feature written where it is used: agg([value,] [quantile,] [window,] [kind,] [previous]).
func (c *checker) inline(e *node, name string, args []ast.Node) (*node, error) {
	if c.kind == "" {
		return nil, expr.Errorf(e.At, "%s(…) is a feature, but only event and order fields are allowed here", name)
	}
	spec := readingSpec{agg: name, kind: c.kind, types: c.types, window: -1}
	word := func() string {
		if len(args) == 0 {
			return ""
		}
		return c.Name(args[0])
	}
	if aggs[name].value || name == "count" && c.countsValues {
		if len(args) == 0 {
			return nil, expr.Errorf(e.At, "%s requires a value, as in %s(total, 1h)", name, name)
		}
		inner := &checker{Checker: c.Checker, b: c.b, on: c.on, types: c.types, accepted: c.accepted}
		inner.connect()
		value, err := inner.Check(args[0])
		if err == nil {
			err = checkSingle(value)
		}
		if err != nil {
			return nil, err
		}
		spec.value, args = value, args[1:]
	}
	if name == "percentile" {
		if len(args) == 0 {
			return nil, expr.Errorf(e.At, "percentile requires a value and a quantile, as in percentile(total, "+
				"0.95, 30d)")
		}
		q, err := c.Check(args[0])
		if err != nil {
			return nil, err
		}
		if !q.IsLiteral() || q.Type != Number {
			return nil, expr.Errorf(q.At, "the quantile must be a number, such as 0.95")
		}
		spec.quantile, args = q.Num, args[1:]
	}
	if w := word(); w == "all" || expr.IsDuration(w) {
		d, err := parseWindow(w)
		if err != nil {
			return nil, expr.Errorf(e.At, "%v", err)
		}
		spec.window, args = d, args[1:]
	}
	if spec.window < 0 {
		return nil, expr.Errorf(e.At, "%s requires a window, such as 1h or all; the order is value (if any), window, "+
			"entity kind, as in count(15m, ip) or sum(total, 1h, customer)", name)
	}
	if w := word(); w != "" && w != "previous" {
		if _, ok := c.b.kinds[w]; !ok {
			return nil, expr.Errorf(args[0].Location().From, "unknown entity kind %s; use one of %s", w,
				strings.Join(c.b.kindNames(), ", "))
		}
		spec.kind, args = w, args[1:]
	}
	if word() == "previous" {
		spec.previous, args = true, args[1:]
	}
	if len(args) > 0 {
		return nil, expr.Errorf(args[0].Location().From,
			"unexpected argument to %s; the order is value, window, entity kind, previous", name)
	}
	if spec.kind == "order" && c.kind == "order" && len(spec.types) == 0 {
		return nil, expr.Errorf(e.At, `missing event types; set "on"`)
	}
	r, err := c.b.reading(spec)
	if err != nil {
		return nil, expr.Errorf(e.At, "%v", err)
	}
	return c.readingExpr(e, *r), nil
}

// readingSpec is a feature, named or inline, before it is checked.
type readingSpec struct {
	agg      string
	kind     string
	types    []string
	where    *node
	value    *node
	window   time.Duration
	previous bool
	quantile float64
	method   Method
	step     time.Duration
	cap      int
}
