package cases

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"weir/topology/table"
	"weir/views/links"
	"weir/views/query"
)

// Source reads orders.
type Source interface {
	// Order returns an order's row, or nil if there is none.
	Order(id string) (*table.Order, error)
	// OrdersOf returns the ids of the orders that involve an entity, such as card:f-1, newest first. Ties must be in
	// the same order on every server. It returns at most limit ids.
	OrdersOf(entity string, limit int) ([]string, error)
}

// Options holds the shop's settings.
type Options struct {
	Exchange query.Exchange
	// Trusted reports whether an entity, such as ip:192.0.2.1, is listed as shared by honest shoppers. It may be nil.
	Trusted func(entity string) bool
}

// Joiner keeps cases up to date. It isn't safe for concurrent use.
//
// It works in three steps. Each caches its results, and repeats only those whose inputs have changed:
//
//	orders ─► facts about people and things ─► each alert's footprint ─► the cases of each region
type Joiner struct {
	source  Source
	options Options
	alerts  map[string][]*input // by entity

	nodes     map[links.Key]*node
	nodeLimit int // the cache is rebuilt at this size, to drop what no alert needs any more
	current   *run
	err       error // the first read that failed in this update

	expired  []interface{ settle(*Joiner) }
	untraced []*input  // alerts that need a new footprint
	outdated []*region // regions that need new cases
}

// region is a set of alerts that have nothing in common with other alerts. It has one or more cases.
type region struct {
	run
	alerts    []*input
	caseIDs   []string
	dissolved bool
}

const minNodeLimit = 1 << 18

// NewJoiner returns a Joiner without alerts.
func NewJoiner(source Source, options Options) *Joiner {
	return &Joiner{source: source, options: options, alerts: map[string][]*input{}, nodes: map[links.Key]*node{}}
}

// Build returns the cases of all rows of the alerts table, sorted by id.
func Build(rows map[string]*table.Case, source Source, options Options) ([]*Case, error) {
	j := NewJoiner(source, options)
	for entity, row := range rows {
		j.SetAlerts(entity, row)
	}
	all, _, err := j.Update()
	return all, err
}

// SetAlerts replaces the alerts of an entity. A nil row removes them.
func (j *Joiner) SetAlerts(entity string, row *table.Case) {
	before := j.alerts[entity]
	gone := make(map[string]*input, len(before))
	for _, in := range before {
		gone[in.ID] = in
	}
	var after []*input
	for _, a := range row.GetAlerts() {
		if !Includes(a) {
			continue
		}
		in := newInput(entity, a)
		if old := gone[a.Id]; old != nil && old.evidence.equal(&in.evidence) && old.Typology == in.Typology {
			if !old.Alert.equal(in.Alert) || old.history != in.history {
				old.Alert, old.history = in.Alert, in.history
				old.region.expire(j)
			}
			in = old
			delete(gone, a.Id)
		} else {
			j.untraced = append(j.untraced, in)
		}
		after = append(after, in)
	}
	for _, in := range gone {
		in.removed = true
		if in.footprint != nil {
			in.footprint.stale = true
		}
		in.region.expire(j)
	}
	if j.alerts[entity] = after; after == nil {
		delete(j.alerts, entity)
	}
	if n := j.nodes[links.KeyOf(entity)]; n != nil && suspicionOf(before) != suspicionOf(after) {
		j.invalidate(&n.alerts)
	}
}

// Touch reports that an order (order:id) has changed, or that an entity has gained or lost an order.
func (j *Joiner) Touch(entity string) { j.TouchKey(links.KeyOf(entity)) }

// TouchKey is like Touch, but takes the entity's hash.
func (j *Joiner) TouchKey(key links.Key) {
	if n := j.nodes[key]; n != nil {
		j.invalidate(&n.orders)
	}
}

// Reset replaces the options and makes the next Update read all orders again.
func (j *Joiner) Reset(options Options) {
	j.options, j.nodes, j.nodeLimit = options, map[links.Key]*node{}, 0
	j.expired, j.untraced = nil, nil
	for _, alerts := range j.alerts {
		for _, in := range alerts {
			j.untraced = append(j.untraced, in)
			in.region.expire(j)
		}
	}
}

// Update returns the cases that may have changed since the last call, sorted by id, and the ids that no case has any
// more. After an error, the next call returns everything that this one missed.
func (j *Joiner) Update() (changed []*Case, removed []string, err error) {
	if j.nodeLimit > 0 && len(j.nodes) > j.nodeLimit {
		j.Reset(j.options)
	}
	for i := 0; i < len(j.expired); i++ { // the list grows as changes spread
		j.expired[i].settle(j)
	}
	seeds := slices.DeleteFunc(j.untraced, func(in *input) bool { return in.removed })
	j.expired, j.untraced = nil, nil
	for _, in := range seeds {
		j.trace(in)
	}
	regions := j.regroup(seeds)
	for _, r := range regions {
		j.track(&r.run, func() {
			for _, g := range j.join(r.alerts) {
				c := j.describe(g)
				changed, r.caseIDs = append(changed, c), append(r.caseIDs, c.ID)
			}
		})
	}
	if err, j.err = j.err, nil; err != nil {
		for _, r := range regions {
			r.caseIDs = nil // the caller never saw them
		}
		j.Reset(j.options)
		return nil, nil, err
	}
	if j.nodeLimit == 0 {
		j.nodeLimit = max(2*len(j.nodes), minNodeLimit)
	}
	gone := map[string]bool{}
	for _, r := range j.outdated {
		for _, id := range r.caseIDs {
			gone[id] = true
		}
	}
	for _, c := range changed {
		delete(gone, c.ID)
	}
	j.outdated = nil
	slices.SortFunc(changed, func(a, b *Case) int { return strings.Compare(a.ID, b.ID) })
	return changed, slices.Sorted(maps.Keys(gone)), nil
}

// expire queues a region for rebuilding. The region may be nil.
func (r *region) expire(j *Joiner) {
	if r != nil && !r.dissolved {
		r.dissolved, r.stale = true, true
		j.outdated = append(j.outdated, r)
	}
}

// regroup builds new regions for the given alerts and for those of outdated regions. Any region that they reach becomes
// outdated too.
func (j *Joiner) regroup(seeds []*input) (regions []*region) {
	seenAlerts, seenNodes := map[*input]bool{}, map[*node]bool{}
	grow := func(seed *input) {
		r := &region{}
		r.owner = r
		add := func(in *input) {
			if !in.removed && !seenAlerts[in] {
				in.region.expire(j)
				seenAlerts[in], in.region, r.alerts = true, r, append(r.alerts, in)
			}
		}
		add(seed)
		for i := 0; i < len(r.alerts); i++ {
			for _, n := range r.alerts[i].footprint.nodes {
				if seenNodes[n] {
					continue
				}
				seenNodes[n] = true
				for _, f := range n.footprints {
					if !f.stale {
						add(f.alert)
					}
				}
			}
		}
		if len(r.alerts) > 0 {
			slices.SortFunc(r.alerts, func(a, b *input) int { return compareAlerts(a.Alert, b.Alert) })
			regions = append(regions, r)
		}
	}
	for _, in := range seeds {
		grow(in)
	}
	for i := 0; i < len(j.outdated); i++ {
		for _, in := range j.outdated[i].alerts {
			grow(in)
		}
	}
	return regions
}

func compareAlerts(a, b *Alert) int {
	return cmp.Or(cmp.Compare(a.Started, b.Started), strings.Compare(a.ID, b.ID))
}

// ordersOf returns the ids of an entity's orders, newest first. It returns at most maxOrders.
func (j *Joiner) ordersOf(entity string) []string {
	j.read(&j.node(entity).orders)
	if j.err != nil {
		return nil
	}
	var ids []string
	ids, j.err = j.source.OrdersOf(entity, maxOrders)
	return ids
}

// order returns an order, or nil if it is unknown.
func (j *Joiner) order(id string) *order {
	entity := table.OrderEntity(id)
	return cached(j, &j.node(entity).order, entity, (*Joiner).readOrder)
}

func (j *Joiner) readOrder(entity string) *order {
	j.read(&j.node(entity).orders)
	if j.err != nil {
		return nil
	}
	var row *table.Order
	if row, j.err = j.source.Order(idOf(entity)); len(row.GetEntries()) == 0 {
		return nil
	}
	return newOrder(entity, row)
}
