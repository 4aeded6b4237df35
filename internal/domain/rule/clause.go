package rule

import (
	"slices"

	"weir/internal/domain/expr"
)

// clause is one alternative of a rule: all its conditions hold. Each condition is over the event alone or over one kind of entity.
type clause []*node

const maxClauses = 8

// nnf moves not down to where it is no longer one: Kleene's logic keeps De Morgan's laws.
func nnf(e *node, negate bool) *node {
	switch e.Op {
	case expr.OpNot:
		return nnf(e.Kids[0], !negate)
	case expr.OpAnd, expr.OpOr:
		c := *e
		c.Kids = []*node{nnf(e.Kids[0], negate), nnf(e.Kids[1], negate)}
		if negate {
			c.Op = expr.OpAnd + expr.OpOr - e.Op
			c.Text = "not (" + e.Text + ")"
		}
		return &c
	}
	if !negate {
		return e
	}
	if opposite := opposites[e.Sign]; opposite != "" && (e.Op == expr.OpCompare || e.Op == expr.OpIn) {
		c := *e
		c.Sign = opposite
		c.Text = e.Kids[0].Text + " " + opposite + " " + e.Kids[1].Text
		return &c
	}
	return &node{Op: expr.OpNot, Type: Bool, Kids: []*node{e}, Text: "not " + e.Text, At: e.At,
		Binding: binding{kind: e.Binding.kind, isUncited: e.Binding.isUncited}}
}

// unlessKnown makes of a negated exception one that holds where the event doesn't tell: an order without a coupon has
// none that is excepted. Features keep their unknown values, because they may still be warming.
func unlessKnown(e *node) *node {
	c := *e
	switch {
	case e.Op == expr.OpAnd || e.Op == expr.OpOr:
		c.Kids = []*node{unlessKnown(e.Kids[0]), unlessKnown(e.Kids[1])}
	case e.Binding.kind == "":
		c.Binding.orUnknown = true
	}
	return &c
}

var opposites = map[string]string{"==": "!=", "!=": "==", "<": ">=", ">=": "<", ">": "<=", "<=": ">",
	"in": expr.NotIn, expr.NotIn: "in"}

func clausesOfBoth(e *node) (l, r []clause, err error) {
	if l, err = clauses(e.Kids[0]); err == nil {
		r, err = clauses(e.Kids[1])
	}
	return l, r, err
}

// clauses splits a condition in negation normal form into alternatives.
func clauses(e *node) ([]clause, error) {
	switch {
	case e.Op == expr.OpAnd:
		l, r, err := clausesOfBoth(e)
		if err != nil {
			return nil, err
		}
		if len(l)*len(r) > maxClauses {
			return nil, expr.Errorf(e.At, "condition expands to %d alternatives across entity kinds (maximum %d); "+
				"split it into several rules", len(l)*len(r), maxClauses)
		}
		var out []clause
		for _, a := range l {
			for _, b := range r {
				out = append(out, slices.Concat(a, b))
			}
		}
		return out, nil
	case e.Op == expr.OpOr && (e.Binding.kind == manyKinds || mixed(e) || isModelKind(e.Binding.kind) && hasFields(e)):
		l, r, err := clausesOfBoth(e)
		if err != nil {
			return nil, err
		}
		if len(l)+len(r) > maxClauses {
			return nil, expr.Errorf(e.At, "condition has %d alternatives across entity kinds (maximum %d); "+
				"split it into several rules", len(l)+len(r), maxClauses)
		}
		return append(l, r...), nil
	}
	return []clause{{e}}, nil
}

// mixed reports whether one side of an or is the event's alone and the other an entity's: as alternatives, the event's side needs no
// entity at all.
func mixed(e *node) bool { return (e.Kids[0].Binding.kind == "") != (e.Kids[1].Binding.kind == "") }

// hasFields reports whether an expression reads the event.
func hasFields(e *node) bool { return e.Op == expr.OpField || slices.ContainsFunc(e.Kids, hasFields) }

// kindsOf are the kinds of entities that a clause asks, in the order in which it does.
func (c clause) kinds() (kinds []string) {
	for _, e := range c {
		if e.Binding.kind != "" && !slices.Contains(kinds, e.Binding.kind) {
			kinds = append(kinds, e.Binding.kind)
		}
	}
	return kinds
}

// defaultEntity is what a rule's alerts are about if it doesn't say so: the entity that its condition asks, and of several
// the first. If `and` joins several, it is the order, where events have one.
func defaultEntity(alternatives []clause, orderless bool) string {
	for _, a := range alternatives {
		if kinds := a.kinds(); slices.ContainsFunc(kinds, isMulti) { // a rule that asks these can only be about them
			return kinds[slices.IndexFunc(kinds, isMulti)]
		}
	}
	for _, a := range alternatives {
		switch kinds := a.kinds(); {
		case slices.ContainsFunc(kinds, isModelKind):
			return "order"
		case len(kinds) == 1 || len(kinds) > 1 && orderless:
			return kinds[0]
		case len(kinds) > 1:
			return "order"
		}
	}
	return "order"
}

func (c clause) of(kind string) (units []*node) {
	for _, e := range c {
		if e.Binding.kind == kind {
			units = append(units, e)
		}
	}
	return units
}

func (c clause) usesFeatures() bool { return len(c.kinds()) > 0 }
