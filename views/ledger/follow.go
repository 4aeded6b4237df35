package ledger

import (
	"context"
	"slices"

	"weir/topology/assessment"
	"weir/topology/event"
	"weir/topology/outcome"
	"weir/topology/rule"
	"weir/topology/table"
	"weir/views/accuracy"
	"weir/views/internal/derived"
	"weir/views/links"
	"weir/views/query"
)

// follower makes the same snapshots as read, from views that follow the tables. Most orders are only counted, for which
// their facts are enough. The rows of matched and fraudulent orders are read, and cached until they change.
type follower struct {
	*derived.Tables
	alerts *derived.Handle[table.Case, *alertsView]
}

func newFollower(t *derived.Tables) *follower {
	return &follower{t, derived.Follow(t.Alerts, "matches of rules", derived.OnRequest, func() *alertsView {
		return &alertsView{rows: map[derived.Key]alertsRow{}}
	})}
}

// alertsView has the rows of the alerts table that concern the ledger.
type alertsView struct{ rows map[derived.Key]alertsRow }

func (v *alertsView) Put(key derived.Key, row *table.Case) error {
	delete(v.rows, key)
	if row != nil {
		if r := alertsRowOf(row); len(r.alerts) > 0 || r.dropped.to != 0 {
			v.rows[key] = r
		}
	}
	return nil
}

// notable is a row with a matched, held, refused or fraudulent order.
type notable struct {
	key    derived.Key
	orders []detail

	// What the details were worked out with. The set is nil until the row has been read.
	set     *rule.Set
	basis   basis
	refusal assessment.Action
}

// detail has what the ledger needs of a notable order, except what changes with time or exchange rates.
type detail struct {
	derived.Fact
	counts           period // when matches of its id are its own
	knownAt          event.UnixMilli
	standing         standing
	person           links.Key
	worth, total     int64
	worthIn, totalIn string   // currencies
	exposure         exposure // only of fraud
}

func (f *follower) read(ctx context.Context, cfg *Config, known basis) (*snapshot, error) {
	if err := f.Facts.Sync(ctx); err != nil { // first, so that a long scan doesn't outdate the rest
		return nil, err
	}
	s, e, err := newSnapshot(cfg, known)
	if err != nil {
		return nil, err
	}
	err = f.alerts.Read(ctx, func(v *alertsView) {
		for key, row := range v.rows {
			e.addAlerts(key.ID, row)
		}
	})
	if err != nil {
		return nil, err
	}
	pacer := f.Budget.Pacer()
	if err := s.readAnswers(ctx, cfg, e, pacer); err != nil {
		return nil, err
	}
	var r *reader
	var rows []*notable
	err = f.Facts.Read(ctx, func(facts *derived.Facts) {
		for { // twice if the known basis no longer applies
			r = newReader(s, e)
			if s.basis, rows = r.countFacts(facts, cfg); r.judgesLike(s.basis) {
				r.basis = s.basis
				return
			}
		}
	})
	if err != nil {
		return nil, err
	}
	defer pacer.Step(ctx)
	for _, n := range rows {
		if pacer.Step(ctx); ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err := r.addNotable(n, f.Orders); err != nil {
			return nil, err
		}
	}
	return r.finish(), nil
}

// countFacts counts the orders of all rows but the notable ones, which it returns. It also returns the basis that the
// orders show.
func (r *reader) countFacts(facts *derived.Facts, cfg *Config) (found basis, rows []*notable) {
	ids := make(map[uint64]string, len(r.evidence.traces)+len(facts.Notable))
	for id := range r.evidence.traces {
		ids[derived.Key{ID: id}.Ref().Hash] = id
	}
	for ref, id := range facts.Notable {
		ids[ref.Hash] = id
	}
	var mayBeNotable [1 << 16]bool // saves looking up most orders
	for hash := range ids {
		mayBeNotable[hash>>48] = true
	}
	var survey outcome.Survey
	var o order
	cache := make(map[derived.Ref]any, len(ids))
	facts.Each(func(ref derived.Ref, f *derived.Fact) {
		survey.AddSummary(&f.Summary)
		found.ships = found.ships || f.Shipped
		id, isNotable := "", false
		if mayBeNotable[ref.Hash>>48] {
			id, isNotable = ids[ref.Hash]
		}
		switch {
		case !isNotable && f.HasEvents:
			r.judgeFact(&o, f)
			r.count(&o)
		case isNotable && cache[ref] == nil:
			// The entry exists before its row is read, so any later change removes it.
			n, ok := facts.Cache[ref].(*notable)
			if !ok {
				n = &notable{key: derived.Key{Partition: ref.Partition, ID: id}}
			}
			cache[ref], rows = n, append(rows, n)
		}
	})
	facts.Cache = cache
	r.orders = slices.Grow(r.orders, len(rows))
	found.maturity = survey.Current(cfg.Maturity, r.asOf)
	return found, rows
}

// judgeFact fills in an order's time and outcome.
func (r *reader) judgeFact(o *order, f *derived.Fact) {
	isGood, now := f.Aged(&r.maturity)
	o.at, o.Fraud, o.Good, o.decided, o.labelled = f.Placed, f.Fraud, f.Good || isGood, f.Decided, f.Labelled
	r.judge(o, now, f.Arrived, f.FromImport)
}

// addNotable adds the orders of a row, which it reads unless the cached details still apply.
func (r *reader) addNotable(n *notable, orders derived.Table[table.Order]) error {
	var refusal assessment.Action
	if t := r.evidence.traces[n.key.ID]; t != nil && t.refusal != nil {
		refusal = t.refusal.Action
	}
	if n.set != r.set || n.refusal != refusal || n.basis.ships != r.ships || !n.basis.maturity.AgreesOnPaid(r.maturity) {
		row, err := orders.Row(n.key)
		if err != nil {
			return err
		}
		*n = notable{n.key, r.detailsOf(n.key.ID, row), r.set, r.basis, refusal}
	}
	for i := range n.orders {
		r.addDetail(n.key.ID, &n.orders[i])
	}
	return nil
}

func (r *reader) detailsOf(id string, row *table.Order) (all []detail) {
	if row == nil {
		return nil
	}
	eachOrder(row, func(o *table.Order, counts period) {
		d := detail{Fact: derived.FactOf(o), counts: counts, person: personOf(id, o), total: o.TotalMinor,
			totalIn: o.Currency}
		d.worth, d.worthIn = accuracy.TotalOf(o, query.Exchange{})
		d.standing = r.standingOf(o, r.claimTrace(id, counts).refusal)
		if d.Fraud {
			d.knownAt, d.exposure = outcome.Labelled(o, outcome.Ever).KnownAt, exposureOf(r.set, id, o)
		}
		all = append(all, d)
	})
	return all
}

// addDetail has the same effect as add with the order's row.
func (r *reader) addDetail(id string, d *detail) {
	o := order{standing: d.standing, person: d.person}
	if r.judgeFact(&o, &d.Fact); o.isKeptBack() {
		o.Good = d.Good // never by age
	}
	o.Amount, o.Currency = d.worth, d.worthIn
	if minor, ok := r.exchange.Convert(d.worth, d.worthIn, d.Start); ok && d.worthIn != "" {
		o.Amount, o.Currency = minor, r.exchange.Base
	}
	t, counts := r.claimTrace(id, d.counts), d.counts
	if o.Fraud {
		counts.to, o.gaps = min(counts.to, d.knownAt), r.evidence.gapsOf(d.exposure)
	}
	r.addMatches(&o, t, counts)
	r.keep(&o, t, d.total, d.totalIn)
}
