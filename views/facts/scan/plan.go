package scan

import (
	"fmt"
	"math"
	"slices"
	"time"

	"weir/views/facts"
	"weir/views/query"
)

// plan is a checked query that is bound to a frame. It runs once, unless a tracker keeps it.
type plan struct {
	*frame
	window    windows   // nil for the whole period
	keys      []*column // the window's start, if any, and then the labels
	inputs    []input
	values    [][]term   // one term for each value, or two for a ratio
	converter *converter // nil unless money is converted
	ranking   *ranking
	result    facts.Result
	tracks    bool // its accumulators can take rows back
}

// input describes an accumulator and the rows that it gets. Terms share one where they can, as p50 and p95 do.
type input struct {
	key     string
	filters []filter
	start   func() accumulator
	of      *column // what the function reads; nil for rows or orders
	byDay   bool    // it adds up money by currency and day before converting it
}

// term reads an aggregate from an input's accumulator.
type term struct {
	facts.Aggregate
	input int
	kind  facts.Kind
	scale float64 // of the field's integers
	rows  *term   // for distinct customers: counts the rows, because orders without a key still had customers
}

func newPlan(src facts.Source, q facts.Query, e Engine) (*plan, error) {
	switch {
	case len(q.By) > maxBy:
		return nil, invalid("by", "at most %d fields are allowed", maxBy)
	case len(q.Values) > maxValues:
		return nil, invalid("value", "at most %d values are allowed", maxValues)
	case q.Limit < 0:
		return nil, invalid("limit", "must not be negative")
	case len(q.Values) == 0:
		q.Values = []facts.Value{{Name: "count", Aggregate: facts.Aggregate{Function: facts.Count}}}
	}
	f, err := newFrame(src, q, e.stateLimit())
	if err != nil {
		return nil, err
	}
	f.owners.cache = e.Cache
	p := &plan{frame: f, result: facts.Result{By: slices.Clone(q.By)}, tracks: e.tracks}
	money := slices.ContainsFunc(q.Values, p.usesMoney)
	if q.Convert && (money || q.RatedOnly) {
		p.converter = newConverter(f, e.Exchange)
	}
	if (money && !q.Convert || slices.ContainsFunc(q.By, p.isMoney)) && !slices.Contains(q.By, facts.Currency) {
		p.result.By = append(p.result.By, facts.Currency)
	}
	if err := p.bindKeys(q.Window); err != nil {
		return nil, err
	}
	for _, v := range q.Values {
		if err := p.bindValue(v, q.Convert && (q.RatedOnly || p.usesMoney(v))); err != nil {
			return nil, err
		}
	}
	p.ranking, err = newRanking(p, q)
	return p, err
}

func (p *plan) isMoney(field string) bool {
	return KindOf(p.src.Schema(), p.read.Table, field) == facts.Money
}

func (p *plan) readsMoney(a facts.Aggregate) bool {
	return a.Function != facts.Count && p.isMoney(a.Field)
}

func (p *plan) usesMoney(v facts.Value) bool { return slices.ContainsFunc(aggregates(v), p.readsMoney) }

func aggregates(v facts.Value) []facts.Aggregate {
	if v.Under == nil {
		return []facts.Aggregate{v.Aggregate}
	}
	return []facts.Aggregate{v.Aggregate, *v.Under}
}

func (p *plan) bindKeys(window string) (err error) {
	if window != "" && window != query.WindowAll {
		if p.window, err = query.Windows(window, p.zone); err != nil {
			return err
		}
		p.filters = append(p.filters, known(p.time()))
		p.keys = append(p.keys, p.perWindow("window", p.time(), calendar{p.window, time.Time.UnixMilli, 0}))
	}
	for _, name := range p.result.By {
		c, err := p.label("by", name)
		if err != nil {
			return err
		}
		p.keys = append(p.keys, c)
	}
	return nil
}

// bindValue adds a value. With ratedOnly, its counts leave out the same rows as converted money does.
func (p *plan) bindValue(v facts.Value, ratedOnly bool) error {
	var terms []term
	for _, a := range aggregates(v) {
		t, err := p.bindTerm(a, ratedOnly && !p.readsMoney(a))
		if err != nil {
			return err
		}
		if a.Function == facts.Distinct && a.Field == customerField {
			rows, err := p.bindTerm(facts.Aggregate{Function: facts.Count, Where: a.Where}, ratedOnly)
			if t.rows = &rows; err != nil {
				return err
			}
		}
		terms = append(terms, t)
	}
	kind := terms[0].kind
	if v.Under != nil && (terms[1].kind != facts.Number || kind == facts.Time) {
		kind = facts.Number
	}
	p.values, p.result.Kinds = append(p.values, terms), append(p.result.Kinds, kind)
	return nil
}

func (p *plan) bindTerm(a facts.Aggregate, needsRate bool) (term, error) {
	t := term{Aggregate: a, kind: facts.Number, scale: 1}
	c, err := p.argument(a)
	if err != nil {
		return t, err
	}
	switch {
	case c == nil || a.Function == facts.Count || a.Function == facts.Distinct:
	case a.Function == facts.Squares:
		t.scale = math.Pow10(2 * c.decimals())
	default:
		t.kind, t.scale = c.Kind, math.Pow10(c.decimals())
	}
	function := a.Function
	if p.isOrdered(function) {
		function = facts.Quantile
	}
	in := input{key: fmt.Sprintf("%s %q %q %t", function, a.Field, a.Where, needsRate)}
	if t.input = slices.IndexFunc(p.inputs, func(other input) bool { return other.key == in.key }); t.input >= 0 {
		return t, nil
	}
	if in.filters, err = p.conditions("value", a.Where); err != nil {
		return t, err
	}
	if needsRate {
		in.filters = append(in.filters, known(p.converter.rateIDs))
	}
	if err := p.bindFunction(&in, a, c); err != nil {
		return t, err
	}
	t.input, p.inputs = len(p.inputs), append(p.inputs, in)
	return t, nil
}

// argument binds an aggregate's field. It returns nil if the aggregate only counts rows or orders.
func (p *plan) argument(a facts.Aggregate) (c *column, err error) {
	counts := a.Function == facts.Count || a.Function == facts.Distinct
	switch {
	case a.Field == "" && a.Function != facts.Count && a.Function != facts.Squares:
		return nil, invalid("value", "%s requires a field in parentheses", a.Function)
	case !(a.Quantile >= 0 && a.Quantile <= 1):
		return nil, invalid("value", "a quantile must be from 0 to 1")
	case a.Field == "" || a.Field == facts.OrderID && counts:
		return c, nil
	case a.Field == customerField && a.Function == facts.Count: // it needs no owners
		return p.stored(a.Field), nil
	}
	c, err = p.field("value", a.Field)
	switch {
	case err != nil || counts:
	case c.Kind.IsText():
		err = invalid("value", "%s isn't a number; use distinct(%[1]s) or count(if %[1]s:VALUE)", a.Field)
	case c.Kind == facts.Time && a.Function != facts.Min && a.Function != facts.Max:
		err = invalid("value", "%s is a time; use min, max, count or distinct", a.Field)
	}
	return c, err
}

// isOrdered reports whether a function is computed from all its values, in order.
func (p *plan) isOrdered(f facts.Function) bool {
	return p.tracks && (f == facts.Min || f == facts.Max || f == facts.Quantile)
}

// bindFunction chooses an input's accumulator.
func (p *plan) bindFunction(in *input, a facts.Aggregate, c *column) error {
	adds := a.Function == facts.Sum || a.Function == facts.Average
	if x := p.converter; x != nil && p.readsMoney(a) {
		if x.amounts = append(x.amounts, c); adds {
			in.start = func() accumulator { return &convertedSum{sum{of: c}, x, map[[2]int32]int64{}, false} }
			in.of, in.byDay = c, true
			return nil
		}
		c = x.inBase(c)
	}
	if in.of = c; c != nil && a.Function == facts.Distinct {
		c = p.hashes(c)
	}
	if c != nil && !adds {
		in.filters = append(in.filters, filter{known(c).keep, known(in.of).sql})
	}
	switch {
	case adds:
		in.start = func() accumulator { return &sum{of: c} }
	case a.Function == facts.Count || c == nil && p.read.Table == facts.Orders:
		in.start = func() accumulator { return &count{} }
	case a.Function == facts.Squares || c == nil:
		orders := p.orderNumbers()
		in.start = func() accumulator { return &perOrder{of: c, orders: orders} }
	case p.isOrdered(a.Function):
		in.start = func() accumulator { return &ordered{of: c} }
	case a.Function == facts.Distinct && p.tracks:
		in.start = func() accumulator { return &countedDistinct{hashes: c} }
	case a.Function == facts.Distinct:
		in.start = func() accumulator { return &distinct{hashes: c} }
	case a.Function == facts.Min || a.Function == facts.Max:
		in.start = func() accumulator { return &extreme{of: c, isMax: a.Function == facts.Max} }
	case a.Function == facts.Quantile:
		in.start = func() accumulator { return &quantiles{of: c} }
	default:
		return invalid("value", "unknown function %.64q", a.Function)
	}
	return nil
}
