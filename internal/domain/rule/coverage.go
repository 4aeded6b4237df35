package rule

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// Coverage says how much a rule can see of a sample of orders. It ignores thresholds: a rule sees an order if one of
// its events has everything that the rule needs to match.
type Coverage struct {
	On       []string // the event types that the rule runs on
	Relevant int      // orders that the rule should see
	Seen     int      // those of them that it does see
	Gaps     []Gap    // the most frequent first
}

// Gap is an event type or event field that a rule needs and doesn't get.
type Gap struct {
	Name       string
	Orders     int  // relevant orders that the rule doesn't see for lack of it
	Occasional bool // its absence may only mean that it hasn't happened yet
}

// fewOrders is the number of orders with an occasional event below which a missing field may be a coincidence.
const fewOrders = 20

// Coverage returns the coverage of every rule, by id. The sample is keyed by order id.
func (s *Set) Coverage(sample map[string]*table.Order) map[string]Coverage {
	c := s.newCoverer()
	for id, o := range sample {
		order := c.addOrder(o.Created, 1)
		eachFrame(id, o, func(t event.Type, f *frame) {
			c.events[t.String()] = append(c.events[t.String()], sampledEvent{order, f})
		})
	}
	return c.coverAll(s)
}

func (c *coverer) coverAll(s *Set) map[string]Coverage {
	all := make(map[string]Coverage, len(s.rules))
	for _, r := range s.rules {
		if r.order != nil {
			all[r.ID] = c.orderRule(r.order)
		} else {
			all[r.ID] = c.cover(r.on, func(f *frame) gaps { return c.condition(r.condition, f) })
		}
	}
	return all
}

// gaps lists the names of missing event types and fields.
type gaps []string

// isOccasional reports whether an event type or field can be absent from many orders of a fully connected shop.
func isOccasional(name string) bool {
	switch t, isType := event.ParseType(name); t {
	case event.OrderCreated, event.PaymentAttempted, event.PaymentCaptured, event.ShipmentCreated,
		event.ShipmentDispatched, event.ShipmentInTransit, event.ShipmentDelivered:
		return false
	default:
		return isType || slices.Contains([]string{"coupon", "cancel_reason", "terms.ship_by", "order.cash_goods"}, name)
	}
}

// isDetail reports whether a field only occurs on occasional events.
func isDetail(name string) bool {
	return name == "refund_id" || strings.HasPrefix(name, "decline") || strings.HasPrefix(name, "dispute.")
}

// closer returns the alternative that is closer to working.
func closer(a, b gaps) gaps {
	weight := func(g gaps) (n int) {
		for _, name := range g {
			if n++; !isOccasional(name) {
				n += 100
			}
		}
		return n
	}
	if weight(b) < weight(a) {
		return b
	}
	return a
}

func union(all ...gaps) gaps {
	names := slices.Concat(all...)
	slices.Sort(names)
	return slices.Compact(names)
}

// coverer finds what the events of a sample lack. Its methods that take a frame return the gaps of that event. With a
// nil frame, they return what no event in the sample has.
type coverer struct {
	keys    map[string]*node
	weights []int                     // by order: how many alike it stands for
	created []int                     // the orders that have an order.created
	events  map[string][]sampledEvent // by type, as rules see them
	feeds   map[*seriesSpec]gaps      // caches feed()
	known   map[string]bool           // caches whether any event has a field

	has     func(fieldUse, *field.Field, *frame) bool
	onField func(fieldUse, *field.Field) // if set, it is called for each field that is looked for
}

type sampledEvent struct {
	order int
	frame *frame
}

func (s *Set) newCoverer() *coverer {
	return &coverer{keys: s.keys, events: map[string][]sampledEvent{}, feeds: map[*seriesSpec]gaps{},
		known: map[string]bool{}, has: func(_ fieldUse, of *field.Field, f *frame) bool { return isIn(of, f) }}
}

// addOrder returns the number of a new order in the sample.
func (c *coverer) addOrder(isCreated bool, weight int) int {
	if isCreated {
		c.created = append(c.created, len(c.weights))
	}
	c.weights = append(c.weights, weight)
	return len(c.weights) - 1
}

// eachFrame passes an order's events to the callback, as rules see them.
func eachFrame(id string, o *table.Order, fn func(event.Type, *frame)) {
	for _, e := range o.Entries {
		as := func(t event.Type) {
			f := &frame{facts: &Facts{Type: t, At: event.UnixMilli(e.AtMs), OrderID: id, Order: o, Entry: e}}
			f.currency = f.facts.Currency()
			f.digits, _ = event.Exponent(f.currency)
			fn(t, f)
		}
		if e.Attempt {
			as(event.PaymentAttempted)
		}
		if !e.Undone {
			as(event.Type(e.Type))
		}
	}
}

// cover counts the orders that have an event of the given types without gaps. Orders without such an event aren't
// relevant, and nor are those that lack something occasional: a rule about coupons needn't see orders without one.
func (c *coverer) cover(types []string, lacks func(*frame) gaps) Coverage {
	best, ofFrame := make(map[int]gaps, len(c.weights)), map[*frame]gaps{}
	for _, name := range types {
		for _, e := range c.events[name] {
			g, ok := ofFrame[e.frame]
			if !ok {
				g = lacks(e.frame)
				ofFrame[e.frame] = g
			}
			if before, ok := best[e.order]; ok {
				g = closer(before, g)
			}
			best[e.order] = g
		}
	}
	// Every order should have a payment attempt. A shop system's payments often have none.
	if attempted := event.PaymentAttempted.String(); slices.Contains(types, attempted) && len(best) > 0 {
		without := union(gaps{attempted}, lacks(nil))
		for _, id := range c.created {
			if _, ok := best[id]; !ok {
				best[id] = without
			}
		}
	}
	out, orders := Coverage{On: types}, map[string]int{}
	for order, g := range best {
		if slices.ContainsFunc(g, isOccasional) {
			continue
		}
		if out.Relevant += c.weights[order]; len(g) == 0 {
			out.Seen += c.weights[order]
		}
		for _, name := range g {
			orders[name] += c.weights[order]
		}
	}
	if out.Relevant == 0 {
		for _, name := range c.absent(types, lacks) {
			orders[name] = 0
		}
	}
	// If something is missing from every order, the other gaps make no difference yet.
	if slices.Contains(slices.Collect(maps.Values(orders)), out.Relevant) {
		maps.DeleteFunc(orders, func(_ string, n int) bool { return n < out.Relevant })
	}
	mayBeChance := out.Seen == 0 && out.Relevant < fewOrders && len(lacks(nil)) == 0 &&
		!slices.ContainsFunc(types, func(name string) bool { return !isOccasional(name) })
	for name, n := range orders {
		out.Gaps = append(out.Gaps, Gap{Name: name, Orders: n, Occasional: mayBeChance || isOccasional(name)})
	}
	slices.SortFunc(out.Gaps, func(a, b Gap) int { return cmp.Or(b.Orders-a.Orders, cmp.Compare(a.Name, b.Name)) })
	return out
}

// absent returns the fields that no event has, and the given types if none of them occurs.
func (c *coverer) absent(types []string, lacks func(*frame) gaps) gaps {
	if slices.ContainsFunc(types, func(name string) bool { return len(c.events[name]) > 0 }) {
		return lacks(nil)
	}
	if !slices.ContainsFunc(types, hasOrder) {
		return types // orders say nothing about the fields of these events
	}
	return slices.DeleteFunc(union(types, lacks(nil)), isDetail)
}

func hasOrder(typeName string) bool {
	t, _ := event.ParseType(typeName)
	return t.HasOrder()
}

// condition returns the gaps that keep a condition in negation normal form from being true.
func (c *coverer) condition(e *node, f *frame) gaps {
	switch {
	case e == nil, e.Binding.orUnknown:
		return nil
	case e.Op == expr.OpAnd:
		return union(c.condition(e.Kids[0], f), c.condition(e.Kids[1], f))
	case e.Op == expr.OpOr:
		return closer(c.condition(e.Kids[0], f), c.condition(e.Kids[1], f))
	case e.Op == expr.OpNot && e.Kids[0].Op == expr.OpCall, holdsWithoutEvents(e): // the call is known()
		return c.key(e.Binding.kind, f)
	case e.Op == expr.OpCall && e.Kids[0].Op == expr.OpField: // known() ignores a term's default
		return c.field(e.Kids[0].Str, e.Kids[0].Binding.field, f)
	case e.Op == expr.OpCall:
		return c.value(e.Kids[0], f)
	}
	return c.value(e, f)
}

// holdsWithoutEvents reports whether a comparison of a feature with a constant is true for an empty window, as in
// count(1h) < 3.
func holdsWithoutEvents(e *node) bool {
	if e.Op != expr.OpCompare || !slices.ContainsFunc(e.Kids, (*node).IsLiteral) {
		return false
	}
	m := &maker{local: func(*reading) int { return 0 }}
	return slices.ContainsFunc(e.Kids, isZeroWhenEmpty) &&
		m.Condition(e)(&frame{currency: "EUR", digits: 2, readings: []Value{{Known: true}}}) == True
}

// isZeroWhenEmpty reports whether an expression is a feature that is 0, and not unknown, without any events.
func isZeroWhenEmpty(e *node) bool {
	return e.Op == opReading && slices.Contains([]Agg{Count, Sum, Distinct, Rate}, e.Binding.reading.Agg)
}

// value returns the gaps that make a value unknown.
func (c *coverer) value(e *node, f *frame) (all gaps) {
	switch {
	case e == nil, e.Op == expr.OpField && e.Binding.field.Otherwise != "":
		return nil
	case e.Op == expr.OpField:
		return c.field(e.Str, e.Binding.field, f)
	case e.Op == opReading:
		return union(c.key(e.Binding.reading.kind, f), c.feed(e.Binding.reading.series))
	case e.Op == expr.OpArith && e.Sign == "-" && isZeroWhenEmpty(e.Kids[1]): // subtracting nothing works too
		return union(c.value(e.Kids[0], f), c.key(e.Kids[1].Binding.reading.kind, f))
	case e.Op == expr.OpArith && e.Sign == "+" && isZeroWhenEmpty(e.Kids[1]): // either term can make the sum large
		return union(closer(c.value(e.Kids[0], f), c.value(e.Kids[1], f)), c.key(e.Kids[1].Binding.reading.kind, f))
	case e.Op == expr.OpAnd, e.Op == expr.OpOr, e.Op == expr.OpCall && e.Type == Bool:
		// These can be known even if a part isn't.
		return nil
	}
	for _, k := range e.Kids {
		all = union(all, c.value(k, f))
	}
	return all
}

// key returns the gaps that keep an event from having an entity of the given kind.
func (c *coverer) key(kind string, f *frame) gaps {
	if e := c.keys[kind]; e != nil {
		return c.value(e, f)
	}
	key := keyField(kind)
	if isMulti(kind) {
		key.Text = func(f *Facts, _ *table.Item) string { return strings.Join(multiKeys(kind, f.Order), " ") }
	}
	if key.Text == nil {
		return nil
	}
	return c.lookFor(fieldUse{kind, true}, &key, f)
}

// feed returns the gaps that keep a feature empty. A single event without gaps is enough to feed it.
func (c *coverer) feed(s *seriesSpec) gaps {
	if g, ok := c.feeds[s]; ok || slices.Contains(s.types, event.OrderLabelledFraud.String()) { // weir derives it
		return g
	}
	var where *node
	if s.where != nil {
		where = nnf(s.where, false)
	}
	coverage := c.cover(s.types, func(f *frame) gaps {
		return union(c.key(s.kind, f), c.condition(where, f), c.value(s.value, f))
	})
	var g gaps
	for _, gap := range coverage.Gaps {
		switch {
		case coverage.Seen > 0:
		case gap.Occasional && !isOccasional(gap.Name): // the next such event may have the field
			g = s.types
		default:
			g = append(g, gap.Name)
		}
	}
	c.feeds[s] = g
	return g
}

func (c *coverer) field(name string, of *field.Field, f *frame) gaps {
	return c.lookFor(fieldUse{name: name}, of, f)
}

// isIn reports whether an event has the field.
func isIn(of *field.Field, f *frame) bool {
	switch {
	case of.Scope == field.OfItem:
		return itemOrAll(of.Text)(f.facts, nil) != ""
	case of.Text != nil:
		return of.Text(f.facts, nil) != ""
	}
	_, known := of.Number()(f.facts, nil)
	return known
}

func (c *coverer) lookFor(use fieldUse, of *field.Field, f *frame) gaps {
	if c.onField != nil {
		c.onField(use, of)
	}
	name := use.name
	if _, ok := c.known[name]; !ok && f == nil {
		has := func(e sampledEvent) bool { return c.has(use, of, e.frame) }
		for _, events := range c.events {
			c.known[name] = c.known[name] || slices.ContainsFunc(events, has)
		}
	}
	if f == nil && c.known[name] || f != nil && c.has(use, of, f) {
		return nil
	}
	if of := field.OfRules(name); of != nil {
		return gaps{of.Needs()}
	}
	return gaps{inputOf(name)}
}

// milestoneTypes maps the milestones to the event types that reach them.
var milestoneTypes = map[string]event.Type{
	"created": event.OrderCreated, "paid": event.PaymentCaptured, "dispatched": event.ShipmentDispatched,
	"delivered": event.ShipmentDelivered, "cancelled": event.OrderCancelled, "refunded": event.PaymentRefunded,
}

func (m *milestone) eventType() string { return cmp.Or(m.kind, milestoneTypes[m.name]).String() }

// orderRule covers a rule that one order's events decide. As in Set.Judge, the event that it waits for needn't have
// occurred, but some event of the same stream must.
func (c *coverer) orderRule(r *orderRule) Coverage {
	trigger, needs := event.PaymentCaptured.String(), "order_created_at"
	var awaited *milestone
	switch r.check {
	case checkCapturesOverTotal, checkCaptureDiffers:
		needs = "total"
	case checkRefundsOverCaptures:
		trigger = event.PaymentRefunded.String()
	case checkShippedWhileHeld:
		trigger = event.ShipmentDispatched.String()
	case checkSequence:
		trigger, awaited = r.event.eventType(), &r.other
	case checkExpect:
		trigger, awaited = r.other.eventType(), &r.event
	}
	var silent gaps
	if awaited != nil && awaited.stream() != 0 && !slices.ContainsFunc(event.Types(), func(t event.Type) bool {
		return (&milestone{kind: t}).stream() == awaited.stream() && len(c.events[t.String()]) > 0
	}) {
		silent = gaps{awaited.eventType()}
	}
	needed := field.BuiltInOfRules(needs)
	return c.cover([]string{trigger}, func(f *frame) gaps { return union(silent, c.field(needs, needed, f)) })
}
