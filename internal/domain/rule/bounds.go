package rule

import (
	"weir/internal/domain/expr"
)

// TakesLowerBound reports whether the part can be decided while its k-th reading is warming. A count over a partly
// covered window can only be too low, so if it is already over a limit, the true count is too.
func (p *Part) TakesLowerBound(k int) bool { return p.lowerBounds&(1<<k) != 0 }

// findLowerBounds notes the readings that only rise with more history, and whose rise only helps the conditions.
func (p *Part) findLowerBounds(conditions []*node, m *maker) {
	var helps, harms uint64
	for _, e := range conditions {
		eachReading(e, 1, func(r *reading, direction int) {
			if direction > 0 && r.onlyRises() {
				helps |= 1 << m.local(r)
			} else {
				harms |= 1 << m.local(r)
			}
		})
	}
	p.lowerBounds = helps &^ harms
}

// onlyRises reports whether older events can't lower the reading.
func (r *reading) onlyRises() bool {
	if r.Agg == Sum { // amounts aren't negative, but expressions and the shop's own fields may be
		v := r.series.value
		return v.Op == expr.OpField && v.Type == Money && !v.Binding.field.IsCustom
	}
	return r.Agg == Count || r.Agg == Distinct || r.Agg == Rate || r.Agg == Max || r.Agg == SinceFirst
}

// eachReading visits the readings of an expression. The direction is 1 where a higher value helps the condition to
// hold, -1 where it harms, and 0 where it may do either.
func eachReading(e *node, direction int, visit func(r *reading, direction int)) {
	if e.Op == opReading {
		visit(e.Binding.reading, direction)
		return
	}
	for i, kid := range e.Kids {
		eachReading(kid, direction*slope(e, i), visit)
	}
}

// slope returns 1 if the expression rises with its i-th operand, -1 if it falls, and otherwise 0.
func slope(e *node, i int) int {
	isBinary := e.Op == expr.OpCompare || e.Op == expr.OpArith
	switch {
	case e.Op == expr.OpAnd || e.Op == expr.OpOr || isBinary && e.Sign == "+":
		return 1
	case e.Op == expr.OpNot || e.Op == expr.OpNegate:
		return -1
	case !isBinary:
		return 0
	case e.Sign == ">" || e.Sign == ">=" || e.Sign == "-":
		return 1 - 2*i
	case e.Sign == "<" || e.Sign == "<=":
		return 2*i - 1
	case (e.Sign == "*" || e.Sign == "/" && i == 0) && e.Kids[1-i].Op == expr.OpLiteral && e.Kids[1-i].Num > 0:
		return 1
	}
	return 0
}
