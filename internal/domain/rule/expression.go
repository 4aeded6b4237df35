package rule

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/expr-lang/expr/ast"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/window"
	"weir/internal/lib/spelling"
)

// node is a checked expression of a rule.
type node = expr.Node[binding]

// binding is what rules know of a node.
type binding struct {
	field   *field.Field // of OpField
	reading *reading     // of opReading
	list    *list        // of OpList
	model   *Model       // of opModel
	kind    string       // of the entity whose readings are in it; "" if there are none

	orUnknown bool // a condition that also holds where it is unknown
	isUncited bool // see uncited
}

// The operations that only rules have.
const (
	opReading = expr.OpOwn + iota
	opApprox  // an amount and its exchange rate; Str is the currency of the result
	opModel   // a model's score
)

// reading is a Reading before its series has a place.
type reading struct {
	kind   string
	series *seriesSpec
	Reading
}

// checker adds features, lists, models and the fields of rules to the language.
type checker struct {
	expr.Checker[binding]

	b     *builder
	on    field.Streams // of the events that it is evaluated for; 0 = readings only
	types []string
	kind  string // default kind of inline features; "" = there are none (conditions of features)
	drop  bool   // readings leave late entries out

	countsValues bool // count takes a value, as in an anomaly: money counts in the currency of the judged event
	readsModels  bool // model_score is allowed
	accepted     bool // constants that can never match are no mistakes: see Document.Accepted
}

// connect makes the language's checker call this one.
func (c *checker) connect() { c.Bind, c.Own, c.Verify, c.AnyDepth = c.bind, c.own, c.verify, true }

// typed checks an expression that must be of a type.
func (c *checker) typed(source string, want ValueType) (*node, error) {
	e, err := c.parse(source)
	if err != nil {
		return nil, err
	}
	return e, e.Require(want)
}

func (c *checker) parse(source string) (*node, error) {
	c.connect()
	e, err := c.Parse(source)
	if err != nil {
		return nil, err
	}
	return e, checkSingle(e)
}

// own checks named lists, features, and the functions that only rules have.
func (c *checker) own(e *node, n ast.Node) (*node, error) {
	switch v := n.(type) {
	case *ast.IdentifierNode:
		return c.identifier(e, c.Name(v))
	case *ast.MemberNode:
		return c.member(e, v)
	case *ast.CallNode:
		return c.call(e, v)
	case *ast.BinaryNode:
		if f := field.OfRules(c.Name(v.Right)); v.Operator == "in" && f != nil && f.Scope == field.OfItem {
			if err := c.AddKids(e, v.Left, v.Right); err != nil {
				return nil, err
			}
			return nil, expr.Errorf(e.Kids[1].At, "write %s == %s, which holds if it does for any item", f.Name,
				e.Kids[0].Text)
		}
	}
	return nil, nil
}

func (c *checker) identifier(e *node, name string) (*node, error) {
	if listName, isList := strings.CutPrefix(name, "@"); isList {
		if c.b.lists[listName] == nil {
			return nil, expr.Errorf(e.At, "unknown list %s", name)
		}
		e.Op, e.Type, e.Binding.list = expr.OpList, Text, c.b.lists[listName]
		return e, nil
	}
	if f, defined := c.b.features[name]; defined {
		return c.feature(e, f, name, "")
	}
	return nil, nil
}

// enrichedBy maps each field that only exists with enrichment to the setting that adds it.
var enrichedBy = map[string]string{
	"ip_country":    "enrich.ip_country_file",
	"card_country":  "enrich.card_file (the event's own field is card.country)",
	"card_brand":    "enrich.card_file",
	"card_type":     "enrich.card_file",
	"base_total":    "enrich.rates_file",
	"base_currency": "enrich.rates_file",
}

func (c *checker) bind(e *node) error {
	name, f := e.Str, field.OfRules(e.Str)
	switch {
	case f == nil && enrichedBy[name] != "":
		return expr.Errorf(e.At, "unknown field or feature %q; this field requires the setting %s", name,
			enrichedBy[name])
	case f == nil:
		near := c.near(name)
		hint := cmp.Or(near, "; available fields are "+strings.Join(allFields(), ", "))
		return &expr.Error{At: e.At, Message: fmt.Sprintf("unknown field or feature %q%s", name, hint), Name: name,
			Similar: near}
	case c.on != 0 && f.On&c.on == 0:
		return expr.Errorf(e.At, "%s is not available on %s", name, strings.Join(c.types, ", "))
	}

	c.b.attributes = c.b.attributes || f.IsCustom
	c.b.sessions = c.b.sessions || isSessionField(name)
	e.Type, e.Binding.field = f.Type, f
	return nil
}

// near suggests the known name that is closest to a wrong one.
func (c *checker) near(name string) string {
	if kind := strings.TrimSuffix(strings.TrimSuffix(name, "_id"), "s"); isMulti(kind) {
		return "; write " + inputOf(kind)
	}
	return spelling.Suggest(name, slices.Concat(slices.Sorted(maps.Keys(c.b.features)), allFields()))
}

// member checks a feature with its window.
func (c *checker) member(e *node, v *ast.MemberNode) (*node, error) {
	base, ok := v.Node.(*ast.IdentifierNode)
	if !ok || v.Optional || v.Method {
		return nil, nil
	}
	name := c.Name(base)
	if dotted := c.Name(v); dotted != "" && (c.b.features[name] == nil || field.IsReserved(field.Rules, dotted)) {
		return nil, nil
	}

	e.At = base.Location().From
	f, defined := c.b.features[name]
	if !defined {
		return nil, expr.Errorf(e.At, "unknown feature %q%s", name, c.near(name))
	}
	span := c.Name(v.Property)
	if span == "" && f != nil {
		return nil, expr.Errorf(e.At, "invalid window; write it as in %s[%s]", name, f.def.Windows[0])
	}
	e.Text = name + "[" + span + "]"
	return c.feature(e, f, name, span)
}

// feature reads a named feature; f is nil where its definition has a mistake.
func (c *checker) feature(e *node, f *feature, name, span string) (*node, error) {
	if f == nil {
		return nil, expr.Errorf(e.At, "feature %s has an error; fix that first", name)
	}
	if c.kind == "" {
		return nil, expr.Errorf(e.At, "%s is a feature, but only event and order fields are allowed here", f.def.Name)
	}
	if span == "" && len(f.readings) > 1 {
		return nil, expr.Errorf(e.At, "%s has several windows; pick one, as in %s[%s]", f.def.Name, f.def.Name,
			f.def.Windows[0])
	}
	i := 0
	if span != "" {
		want, err := parseWindow(span)
		if err != nil {
			return nil, expr.Errorf(e.At, "%v", err)
		}
		if i = slices.IndexFunc(f.readings, func(r reading) bool { return r.Window == want }); i < 0 {
			return nil, expr.Errorf(e.At, "%s has no window %s; its windows are %s", f.def.Name, span,
				strings.Join(f.def.Windows, ", "))
		}
	}
	r := f.readings[i]
	return c.readingExpr(e, r), nil
}

func (c *checker) readingExpr(e *node, r reading) *node {
	if c.drop {
		r.Late = Drop
		r.Text += " without late ones" // part of the rule's hash, so it can't be reworded
	}
	e.Op, e.Type, e.Binding.reading, e.Binding.kind = opReading, r.Result, &r, r.kind
	return e
}

// parseWindow reads a duration or all.
func parseWindow(text string) (time.Duration, error) {
	if text == "all" {
		return 0, nil
	}
	d, err := window.ParseSpan(text)
	if err != nil {
		return 0, err
	}
	if d < time.Second || d > maxWindow {
		return 0, fmt.Errorf("window %s must be between 1s and %s", text, window.FormatSpan(maxWindow))
	}
	return d, nil
}

const maxWindow = 400 * 24 * time.Hour
