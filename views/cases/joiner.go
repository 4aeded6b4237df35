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
// It works in three steps:
//
//	orders ─► facts about people and things ─► each alert's footprint ─► the cases of each region
//
// Between updates, a region keeps only the keys of what it has read and of what it may be joined by. When one of those
// is touched, the region goes through all steps again.
type Joiner struct {
	source  Source
	options Options
	alerts  map[string][]*input // by entity

	watches        watches
	brief, lasting map[links.Key]*memo
	recent         recent
	current        *reads
	err            error // the first read that failed in this update

	recentBytes, manyOrders, manyChanges int // the constants, except in tests

	expired  []*memo
	added    []*input  // alerts that have no region yet
	outdated []*region // regions that need new cases
}

// region is a set of alerts that have nothing in common with other alerts. It has one or more cases.
type region struct {
	watch   *watch
	alerts  []*input
	caseIDs []string
}

// manyChanges is the number of new alerts and outdated regions from which an update trims the cache as it goes. A
// smaller update trims only at its end, so that large cases that keep changing don't evict each other.
const manyChanges = 256

// NewJoiner returns a Joiner without alerts.
func NewJoiner(source Source, options Options) *Joiner {
	j := &Joiner{source: source, alerts: map[string][]*input{}, recentBytes: recentBytes, manyOrders: manyOrders,
		manyChanges: manyChanges}
	j.Reset(options)
	return j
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
			j.added = append(j.added, in)
		}
		after = append(after, in)
	}
	for _, in := range gone {
		in.removed = true
		in.region.expire(j)
	}
	if j.alerts[entity] = after; after == nil {
		delete(j.alerts, entity)
	}
	if suspicionOf(before) != suspicionOf(after) {
		j.invalidate(itsAlerts.of(entity))
	}
}

// Touch reports that an order (order:id) has changed, or that an entity has gained or lost an order.
func (j *Joiner) Touch(entity string) { j.TouchKey(links.KeyOf(entity)) }

// TouchKey is like Touch, but takes the entity's hash.
func (j *Joiner) TouchKey(key links.Key) {
	j.recent.forget(key)
	j.invalidate(key)
}

// Reset replaces the options and makes the next Update read all orders again.
func (j *Joiner) Reset(options Options) {
	j.options, j.watches, j.lasting, j.expired = options, watches{}, map[links.Key]*memo{}, nil
	j.recent = recent{young: map[links.Key]fetched{}}
	for _, alerts := range j.alerts {
		for _, in := range alerts {
			in.region.expire(j)
		}
	}
}

// Update returns the cases that may have changed since the last call, sorted by id, and the ids that no case has any
// more. After an error, the next call returns everything that this one missed.
func (j *Joiner) Update() (changed []*Case, removed []string, err error) {
	j.brief = map[links.Key]*memo{}
	for i := 0; i < len(j.expired); i++ { // the list grows as changes spread
		if j.expired[i].settle(j); len(j.expired) >= j.manyChanges {
			j.trim()
		}
	}
	isLarge := len(j.added)+len(j.outdated) >= j.manyChanges
	regions := j.regroup(isLarge)
	for _, r := range regions {
		if changed = append(changed, j.casesOf(r)...); isLarge {
			j.trim()
		}
	}
	j.trim()
	j.brief, j.expired, j.added = nil, nil, nil
	if err, j.err = j.err, nil; err != nil {
		for _, r := range regions {
			r.caseIDs = nil // the caller never saw them
		}
		j.Reset(j.options)
		return nil, nil, err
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
	if r != nil && r.watch.isActive() {
		r.watch.end()
		j.outdated = append(j.outdated, r)
	}
}

// homeless returns the alerts that need a region, oldest first, because alerts of one time tend to share orders.
func (j *Joiner) homeless() []*input {
	alerts := slices.Clone(j.added)
	for _, r := range j.outdated {
		alerts, r.alerts = append(alerts, r.alerts...), nil
	}
	alerts = slices.DeleteFunc(alerts, func(in *input) bool { return in.removed })
	slices.SortFunc(alerts, compareInputs)
	return alerts
}

// regroup builds new regions for the alerts that need one. Any region that they reach is absorbed and becomes outdated.
// It doesn't keep the footprints, which in a first build would hold the orders of all cases at once.
func (j *Joiner) regroup(trims bool) (regions []*region) {
	var groups []*group
	owners, reached := map[links.Key]*group{}, map[*region]*group{}
	for _, in := range j.homeless() {
		g := &group{alerts: []*input{in}}
		groups = append(groups, g)
		j.current = &reads{} // casesOf records the reads
		for _, key := range j.trace(in).joinKeys() {
			if owner := owners[key]; owner != nil {
				merge(owner, g)
				continue
			}
			owners[key] = g
			for found := range j.watches.of(key) {
				if r, ok := found.(*region); ok {
					reached[r] = cmp.Or(reached[r], &group{alerts: r.alerts})
					merge(reached[r], g)
				}
			}
		}
		if j.current = nil; trims {
			j.trim()
		}
	}
	for r, g := range reached {
		r.expire(j)
		groups, r.alerts = append(groups, g), nil
	}
	for _, g := range groups {
		if g.parent == nil {
			slices.SortFunc(g.alerts, compareInputs)
			regions = append(regions, &region{alerts: g.alerts})
		}
	}
	return regions
}

// casesOf builds the cases of a new region, and starts to watch what they depend on.
func (j *Joiner) casesOf(r *region) (all []*Case) {
	read := j.track(func() {
		for _, in := range r.alerts {
			in.region, in.footprint = r, j.trace(in)
			j.read(in.footprint.joinKeys()...)
		}
		for _, g := range j.join(r.alerts) {
			c := j.describe(g)
			all, r.caseIDs = append(all, c), append(r.caseIDs, c.ID)
		}
	})
	for _, in := range r.alerts {
		in.footprint = nil
	}
	r.watch = j.watches.add(r, read.keys)
	return all
}

func compareInputs(a, b *input) int { return compareAlerts(a.Alert, b.Alert) }

func compareAlerts(a, b *Alert) int {
	return cmp.Or(cmp.Compare(a.Started, b.Started), strings.Compare(a.ID, b.ID))
}
