package orderlist

import (
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"

	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/domain/outcome"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/lib/spelling"
	"weir/processors/orders"
	"weir/views/facts"
	"weir/views/facts/links"
	"weir/views/query"
)

// Query says which orders to list. An order must meet all its conditions.
type Query struct {
	// From and To bound the time of the metric's events or, without a metric, of the order's creation. To is exclusive,
	// and 0 means no bound. With a metric, both must be whole seconds.
	From, To event.UnixMilli
	Metric   *metric.Metric
	Where    map[string][]string
	States   []string
	// An order's id or number must contain PartOfID, or its customer must be Customer. Empty ones match nothing, unless
	// both are.
	PartOfID, Customer string
	// An order must have one of RiskStatuses and one of Outcomes, unless they are empty.
	RiskStatuses, Outcomes []string
	Maturity               outcome.Maturity // decides which orders are good by age
	// Ranking, if set, sorts the list and adds up its totals. The filter then serves only one list at a time.
	Ranking *Ranking
}

// states has the test for each state. An order can be in several: a delivered order is usually paid too.
var states = []struct {
	name  string
	holds func(*table.Order) bool
}{
	{"created", (*table.Order).IsPlaced},
	{"paid", func(o *table.Order) bool { return o.Stages&orders.StagePaid != 0 }},
	{"unpaid", func(o *table.Order) bool { return o.IsPlaced() && o.Stages&orders.StagePaid == 0 }},
	{"dispatched", func(o *table.Order) bool { return o.Stages&orders.StageDispatched != 0 }},
	{"delivered", func(o *table.Order) bool { return o.Stages&orders.StageDelivered != 0 }},
	{"cancelled", func(o *table.Order) bool { return o.CancelledAtMs != 0 }},
	{"refunded", func(o *table.Order) bool { return Last(o, event.PaymentRefunded) != nil }},
	{"disputed", func(o *table.Order) bool { return Last(o, event.PaymentDisputed) != nil }},
	{"unshipped", facts.IsUnshipped},
	{"deleted", func(o *table.Order) bool { return o.DeletedAtMs() != 0 }},
	{"outstanding", facts.IsOutstanding},
}

// Last returns the order's latest event of a type that still counts, or nil.
func Last(o *table.Order, t event.Type) *table.Entry {
	for _, e := range slices.Backward(o.Entries) {
		if event.Type(e.Type) == t && !e.Undone {
			return e
		}
	}
	return nil
}

// statesOf returns a bit for each of the states that the order is in.
func statesOf(o *table.Order) (bits uint32) {
	for i, s := range states {
		if s.holds(o) {
			bits |= 1 << i
		}
	}
	return bits
}

// Filter is a checked Query.
type Filter struct {
	fields             []metric.Field
	created            period
	states             uint32
	partOfID, customer string
	all                [][]clause // one clause of each list must hold
	statuses           uint32     // one of these bits, if any
	outcomes           []outcome.Kind
	maturity           outcome.Maturity
	ranking            *Ranking
}

// period is a half-open range of Unix milliseconds.
type period struct{ from, to int64 }

var always = period{math.MinInt64, math.MaxInt64}

func (p period) has(ms int64) bool { return p.from <= ms && ms < p.to }

// clause holds if the order passes its tests, and so do one of its items and one of its events during the period.
type clause struct {
	tests  []metric.Test
	during period
}

func (c *clause) needs(scope field.Scope) bool {
	return slices.ContainsFunc(c.tests, func(t metric.Test) bool { return t.Scope == scope })
}

func wrong(param, format string, args ...any) error {
	return &query.ParamError{Param: param, Detail: fmt.Sprintf(format, args...), Status: http.StatusUnprocessableEntity}
}

// Compile checks the query. Errors are *query.ParamError.
func (q *Query) Compile() (*Filter, error) {
	f := &Filter{fields: metric.Fields(), created: always, partOfID: q.PartOfID, customer: q.Customer, ranking: q.Ranking}
	during := always
	if q.From != 0 {
		during.from = int64(q.From)
	}
	if q.To != 0 {
		during.to = int64(q.To)
	}
	where, wanted := maps.Clone(q.Where), q.States
	for label, values := range where {
		if slices.Contains(values, metric.Other) {
			return nil, wrong("where", "%s stands for many values of %s; choose one of them", metric.Other, label)
		}
	}
	if q.Metric == nil {
		if f.created = during; !slices.Contains(wanted, "deleted") {
			wanted = append(slices.Clone(wanted), "created")
		}
	} else if err := f.addMetric(q.Metric, where, during); err != nil {
		return nil, err
	}
	if err := f.addStates(wanted); err != nil {
		return nil, err
	}
	if err := f.addRisk(q); err != nil {
		return nil, err
	}
	return f, f.addLabels(where)
}

func (f *Filter) addStates(wanted []string) error {
	var names []string
	for _, s := range states {
		names = append(names, s.name)
	}
	for _, name := range wanted {
		i := slices.Index(names, name)
		if i < 0 {
			return wrong("state", "%q is not a state; choose from %s", name, strings.Join(names, ", "))
		}
		f.states |= 1 << i
	}
	return nil
}

// addMetric requires an event that the metric counted. It removes the metric's own labels from the conditions.
func (f *Filter) addMetric(m *metric.Metric, where map[string][]string, during period) error {
	own := map[string][]string{}
	for _, label := range m.Labels {
		if values, ok := where[label]; ok {
			own[label] = values
			delete(where, label)
		}
	}
	parts := []metric.Part{{Metric: m}}
	if m.Derived != nil {
		parts = slices.Concat(m.Derived.Over, m.Derived.Under)
	}
	var either []clause
	for i, p := range parts {
		if !p.Metric.CountsRows() {
			return wrong("metric", "%s counts sessions or events without an order, so it has no list of orders", m.Name)
		}
		isSame := func(o metric.Part) bool { return o.Metric == p.Metric && o.Label == p.Label && o.Value == p.Value }
		if slices.ContainsFunc(parts[:i], isSame) {
			continue
		}
		tests, ok := p.Metric.Tests(own)
		if ok && p.Label != "" {
			var more []metric.Test
			more, ok = p.Metric.Tests(map[string][]string{p.Label: {p.Value}})
			tests = append(tests, more...)
		}
		if !ok {
			return wrong("metric", "%s has an expression, so its orders can only be listed from the facts; "+
				"use source=facts if they have its fields", m.Name)
		}
		for _, t := range tests {
			if f.field(t.Name, t.Scope) == nil {
				return wrong("metric", "%s uses %s, which orders can't be listed by", m.Name, t.Name)
			}
			if p.Metric.ReadsCoverage() && t.Scope == field.OfItem && !strings.HasPrefix(t.Name, "?") {
				return wrong("metric", "%s counts the lines of parcels or refunds, "+
					"so its orders can't be listed by %s; query the table items instead", m.Name, t.Name)
			}
		}
		either = append(either, clause{tests, during})
	}
	f.all = append(f.all, either)
	return nil
}

// addLabels requires label values. Labels of the same kind of event must hold for one event, and those of items for
// one item.
func (f *Filter) addLabels(where map[string][]string) error {
	type group struct {
		scope  field.Scope
		events field.Streams
	}
	groups := map[group][]metric.Test{}
	for _, label := range slices.Sorted(maps.Keys(where)) {
		// An order comes before a payment, which also has a currency.
		d := f.field(label, field.OfOrder)
		for _, scope := range []field.Scope{field.OfEvent, field.OfItem} {
			if d == nil {
				d = f.field(label, scope)
			}
		}
		if d == nil || strings.HasPrefix(label, "?") {
			names := Labels()
			return wrong("where", "orders have no label %q; choose from %s%s", label, strings.Join(names, ", "),
				spelling.Suggest(label, names))
		}
		test := metric.Is(label, d.Scope, where[label]...)
		if label == "category" { // of the order, or of any item
			// Most orders have no category of their own, so only their items can show that one is missing.
			test.Values = slices.DeleteFunc(test.Values, func(v string) bool { return v == metric.None })
			ofItem := metric.Is(label, field.OfItem, where[label]...)
			f.all = append(f.all, []clause{{[]metric.Test{test}, always}, {[]metric.Test{ofItem}, always}})
			continue
		}
		g := group{d.Scope, d.Group}
		groups[g] = append(groups[g], test)
	}
	for _, tests := range groups {
		f.all = append(f.all, []clause{{tests, always}})
	}
	return nil
}

// Labels returns the names of all labels that orders can be filtered by.
func Labels() (names []string) {
	for _, d := range metric.Fields() {
		if !strings.HasPrefix(d.Name, "?") {
			names = append(names, d.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (f *Filter) field(name string, scope field.Scope) *metric.Field {
	for i := range f.fields {
		if d := &f.fields[i]; d.Name == name && d.Scope == scope {
			return d
		}
	}
	return nil
}

// Matches reports whether an order passes the filter.
func (f *Filter) Matches(id string, o *table.Order) bool {
	isFound := f.partOfID != "" && strings.Contains(id, f.partOfID) || f.customer != "" && o.CustomerId == f.customer ||
		f.partOfNumber() != "" && strings.Contains(o.Number, f.partOfNumber())
	if f.searches() && !isFound || !f.created.has(links.TimeOf(o)) || statesOf(o)&f.states != f.states {
		return false
	}
	for _, either := range f.all {
		if !slices.ContainsFunc(either, func(c clause) bool { return f.holds(&c, o) }) {
			return false
		}
	}
	return f.matchesRisk(o)
}

// partOfNumber returns what a number must contain. Some shops' numbers start with #, and people add it to the others.
func (f *Filter) partOfNumber() string { return strings.TrimPrefix(f.partOfID, "#") }

func (f *Filter) searches() bool { return f.partOfID != "" || f.customer != "" }

func (f *Filter) holds(c *clause, o *table.Order) bool {
	passes := func(scope field.Scope, facts *metric.Facts, item *table.Item) bool {
		return !slices.ContainsFunc(c.tests, func(t metric.Test) bool {
			return t.Scope == scope && slices.Contains(t.Values, f.field(t.Name, scope).Value(facts, item)) == t.Negate
		})
	}
	order := &metric.Facts{Order: o}
	if !passes(field.OfOrder, order, nil) {
		return false
	}
	if c.needs(field.OfItem) &&
		!slices.ContainsFunc(o.Items, func(item *table.Item) bool { return passes(field.OfItem, order, item) }) {
		return false
	}
	found := !c.needs(field.OfEvent)
	orders.Counted(o, func(facts *metric.Facts) {
		found = found || c.during.has(int64(facts.At)) && passes(field.OfEvent, facts, nil)
	})
	return found
}
