package ledger

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/processors/alerts"
	"weir/topology/assessment"
	"weir/topology/event"
	"weir/topology/outcome"
	"weir/topology/rule"
	"weir/topology/table"
	"weir/views/accuracy"
	"weir/views/links"
	"weir/views/query"
)

const (
	day   = event.UnixMilli(24 * time.Hour / time.Millisecond)
	never = event.UnixMilli(math.MaxInt64)
)

// period is a span of event time, without its end.
type period struct{ from, to event.UnixMilli }

func (p period) has(at event.UnixMilli) bool { return p.from <= at && at < p.to }

// times is a sorted list of the times at which orders were placed.
type times []event.UnixMilli

func (t times) count(p period) int {
	from, _ := slices.BinarySearch(t, p.from)
	to, _ := slices.BinarySearch(t, p.to)
	return max(to-from, 0)
}

// basis is what must be known about the whole shop before a single order can be judged.
type basis struct {
	maturity outcome.Maturity
	ships    bool // it reports shipments
}

// order is a fraudulent, matched or refused order.
type order struct {
	accuracy.Order
	at       event.UnixMilli
	person   links.Key
	decided  bool // an analyst has labelled it
	labelled bool // the shop or a file has
	fate     fate
	young    bool    // a dispute may still arrive
	judged   bool    // rules saw it, and their alerts haven't expired
	matches  []match // one for each rule, made before any fraud was known
	gaps     []*line // see evidence.gapsOf
	blocker  *line   // the rule whose hold-out represents it, if it was refused
}

// snapshot is the result of one pass. It is never modified afterwards.
type snapshot struct {
	basis
	asOf     time.Time
	now      event.UnixMilli // the watermark; outcomes go by the clock of the maturity
	kept     event.UnixMilli // earlier orders or their alerts may have expired
	zone     *time.Location
	exchange query.Exchange
	set      *rule.Set
	lines    map[string]*line

	orders               []order // sorted by time
	fraud, good, pending times   // of all judged orders
	imported             times
	span                 period // of all orders
	decisions            []decision
	gaps                 []period

	goodSurplus     int       // young orders labelled good, less those labelled fraud
	answersSince    time.Time // zero unless answers show that the shop asks before payments
	answersComplete bool
}

// read makes a snapshot. It reads the orders twice if the basis of the previous one no longer applies.
func read(ctx context.Context, cfg *Config, known basis) (*snapshot, error) {
	book, set := cfg.Rules()
	exchange, err := cfg.Exchange()
	if err != nil {
		return nil, err
	}
	s := snapshot{basis: known, asOf: time.Now().UTC(), now: cfg.Progress().Watermark, zone: cfg.Zone, set: set,
		exchange: exchange, lines: map[string]*line{}, answersComplete: true}
	if s.now != 0 {
		s.kept = s.now.Add(-min(alerts.DefaultRetention, cmp.Or(cfg.OrderRetention, alerts.DefaultRetention)))
	}
	if cfg.AlertsRebuilt != nil { // fraud whose alerts were lost would count as missed
		s.kept = max(s.kept, cfg.AlertsRebuilt())
	}
	for _, r := range set.Rules() {
		if isAboutFraud(r) {
			l := &line{id: r.ID, title: r.Title, state: string(r.State), rule: r, ran: period{from: never}}
			if stored, _ := book.Document.Rule(r.ID); !stored.At.IsZero() {
				l.changed = event.UnixMilli(stored.At.UnixMilli())
			}
			s.lines[r.ID] = l
		}
	}
	e, err := s.readMatches(ctx, cfg)
	if err != nil {
		return nil, err
	}
	r := reader{snapshot: s, evidence: e}
	found, err := r.readOrders(ctx, cfg)
	if known.maturity.Reports = found.maturity.Reports; err == nil && found != known {
		r = reader{snapshot: s, evidence: e}
		r.basis = found
		_, err = r.readOrders(ctx, cfg)
	}
	if err != nil {
		return nil, err
	}
	r.basis = found
	r.finish()
	s = r.snapshot // a copy, so that the evidence and its ids can be freed
	return &s, nil
}

func (s *snapshot) readMatches(ctx context.Context, cfg *Config) (*evidence, error) {
	e := &evidence{lines: s.lines, set: s.set, traces: map[string]*trace{}, gaps: map[string][]gap{}}
	var pace pacer
	err := cfg.Alerts(ctx, func(entity string, row *table.Case) {
		pace.step()
		e.addAlerts(entity, row)
	})
	if err != nil || cfg.Answers == nil {
		return e, err
	}
	asks := false
	since, complete, err := cfg.Answers(ctx, func(r *assessment.Record, latest bool) {
		pace.step()
		e.addAnswer(r, latest)
		asks = true
	})
	if s.answersComplete = complete; asks {
		s.answersSince = since
	}
	return e, err
}

// reader joins the orders with the evidence.
type reader struct {
	snapshot
	evidence *evidence
	seen     map[*trace]bool
	heldOut  []order               // each with its rule as `blocker`
	firsts   map[string]firstOrder // by rule and entity; see represent
}

// readOrders adds all orders, and returns the basis that they show.
func (r *reader) readOrders(ctx context.Context, cfg *Config) (found basis, err error) {
	r.seen, r.firsts, r.span = map[*trace]bool{}, map[string]firstOrder{}, period{from: never}
	var survey outcome.Survey
	var pace pacer
	err = cfg.Orders(ctx, func(id string, row *table.Order) {
		pace.step()
		own := period{to: never} // tells the matches of orders with the same id apart
		for i := len(row.Earlier); i >= 0; i-- {
			o := row
			if i < len(row.Earlier) {
				o = row.Earlier[i]
			}
			if survey.Add(o); len(o.Entries) == 0 {
				continue
			}
			if i > 0 {
				own.from = event.UnixMilli(o.Entries[0].AtMs)
			}
			found.ships = found.ships || hasShipped(o)
			r.add(id, o, own)
			own = period{to: own.from}
		}
	})
	found.maturity = survey.Current(cfg.Maturity, r.asOf)
	return found, err
}

// add adds an order, with the matches that its id had in a period.
func (r *reader) add(id string, row *table.Order, counts period) {
	result := outcome.Current(row, r.maturity)
	t, first := r.evidence.traces[id], cmp.Or(row.Creation(), row.Entries[0])
	o := order{at: event.UnixMilli(links.TimeOf(row))}
	o.Fraud, o.Good = result.Kind == outcome.Fraud, result.Kind == outcome.Good
	o.young, o.judged = o.at.Add(r.maturity.After) > r.maturity.NowFor(row), o.at >= r.kept && !first.Imported
	for _, label := range row.Labels {
		isDecision := outcome.SourceOf(label.EventId) == outcome.Analyst
		o.decided, o.labelled = o.decided || isDecision, o.labelled || !isDecision
	}
	if first.Imported {
		r.imported = append(r.imported, o.at)
	}
	if o.judged {
		r.noteArrival(o.at, event.UnixMilli(first.ArrivedAtMs))
		switch {
		case o.young && o.labelled && o.Good:
			r.goodSurplus++
		case o.young && o.labelled && o.Fraud:
			r.goodSurplus--
		}
	}
	if t == nil && !o.Fraud {
		r.count(&o)
		return
	}
	switch {
	case t == nil:
		t = new(trace)
	case counts.to != never: // answers are about the newest order with an id
		t = &trace{matches: t.matches}
	default:
		r.seen[t] = true
	}
	var cancelledAt event.UnixMilli
	if o.fate, cancelledAt = r.fateOf(row, t.refusal); o.fate == refused && result.Source == outcome.Age {
		o.Good = false // the shop reports no approvals, so only the answer shows that it wasn't paid
	}
	o.Amount, o.Currency = accuracy.TotalOf(row, r.exchange)
	o.person = personOf(id, row)
	if o.Fraud {
		counts.to, o.gaps = min(counts.to, result.KnownAt), r.evidence.gapsOf(id, row)
	}
	o.addMatches(t, counts, cancelledAt)
	r.keep(&o, t, row.TotalMinor, row.Currency)
}

// personOf tells buyers apart as well as the order allows.
func personOf(id string, row *table.Order) links.Key {
	for _, entity := range slices.Concat([]string{links.PersonOf(row)}, links.Entities(row)) {
		kind, _, _ := strings.Cut(entity, ":")
		if (kind == "customer" || kind == "email" || kind == "card") && !links.IsPlaceholder(entity) {
			return links.KeyOf(entity)
		}
	}
	return links.KeyOf("order:" + id)
}

// noteArrival notes that the running rules have judged an order, if it arrived after their last change.
func (r *reader) noteArrival(placed, arrived event.UnixMilli) {
	for _, compiled := range r.set.Rules() {
		if l := r.lines[compiled.ID]; l != nil && placed < l.ran.from && l.isRunning() && arrived >= l.changed {
			l.ran.from = placed
		}
	}
}

// addMatches merges each rule's matches of a period into one.
func (o *order) addMatches(t *trace, counts period, cancelledAt event.UnixMilli) {
	for _, m := range t.matches {
		if !counts.has(m.at) {
			continue
		}
		m.stopped = o.fate == refused && m.stopped || o.fate == cancelled && m.live && m.at <= cancelledAt
		if own := o.matchOf(m.line); own == nil {
			o.matches = append(o.matches, m)
		} else {
			own.live, own.current, own.stopped = own.live || m.live, own.current || m.current, own.stopped || m.stopped
		}
	}
}

func (o *order) matchOf(l *line) *match {
	if i := slices.IndexFunc(o.matches, func(m match) bool { return m.line == l }); i >= 0 {
		return &o.matches[i]
	}
	return nil
}

// keep stores an order. The total is in the order's own currency.
func (r *reader) keep(o *order, t *trace, total int64, currency string) {
	r.count(o)
	if t.heldOut != nil && o.fate != refused {
		r.heldOut = append(r.heldOut, *o)
		r.heldOut[len(r.heldOut)-1].blocker = t.heldOut
	}
	r.orders = append(r.orders, *o)
	if o.fate == refused {
		r.represent(t.refusal, total, currency)
	}
}

func (r *reader) count(o *order) {
	r.span = period{min(r.span.from, o.at), max(r.span.to, o.at+1)}
	switch {
	case !o.judged:
	case o.Fraud:
		r.fraud = append(r.fraud, o.at)
	case o.Good:
		r.good = append(r.good, o.at)
	default:
		r.pending = append(r.pending, o.at)
	}
}

// addBlocked adds an order that has no events, because it was blocked. Other answers without events are left out: they
// may be about carts that became orders under another id.
func (r *reader) addBlocked(t *trace) {
	o := order{at: event.UnixMilli(t.refusal.At.UnixMilli()), fate: refused, young: true, judged: true}
	asked := &t.refusal.Asked
	total, err := strconv.ParseInt(asked.Amount, 10, 64)
	if err == nil {
		o.Amount, o.Currency = total, asked.Currency
		if minor, ok := r.exchange.Convert(total, asked.Currency, o.at); ok && asked.Currency != "" {
			o.Amount, o.Currency = minor, r.exchange.Base
		}
	}
	o.addMatches(t, period{to: never}, 0)
	r.keep(&o, t, total, asked.Currency)
}

func (r *reader) finish() {
	for _, t := range r.evidence.traces {
		if !r.seen[t] && t.refusal != nil && t.refusal.Action == assessment.Block {
			r.addBlocked(t)
		}
	}
	for _, first := range r.firsts {
		r.orders[first.index].blocker = first.line
	}
	for i := range r.heldOut {
		r.heldOut[i].blocker.sample.add(&r.heldOut[i])
	}
	slices.SortFunc(r.orders, func(a, b order) int { return cmp.Compare(a.at, b.at) })
	for _, t := range []times{r.fraud, r.good, r.pending, r.imported} {
		slices.Sort(t)
	}
	r.decisions = r.evidence.decisions
	for _, gaps := range r.evidence.gaps {
		for _, g := range gaps {
			r.gaps = append(r.gaps, g.period)
		}
	}
	for _, l := range r.lines {
		if l.isRunning() {
			l.ran.to = never
		}
	}
	r.advise()
}

// ordersIn returns the stored orders of a period.
func (s *snapshot) ordersIn(p period) []order {
	find := func(at event.UnixMilli) int {
		i, _ := slices.BinarySearchFunc(s.orders, at, func(o order, at event.UnixMilli) int {
			return cmp.Compare(o.at, at)
		})
		return i
	}
	return s.orders[find(p.from):find(p.to)]
}

// isSettled reports whether an order counts in a precision. A young order can be disputed, but can't be good by age, so
// counting it would flatter every rule. It counts only if somebody has labelled it who could have said either.
// Labels that are mostly fraud are a list of chargebacks, even if a few of them say good.
func (s *snapshot) isSettled(o *order) bool {
	return (o.Fraud || o.Good) && (!o.young || o.Good || o.decided || s.goodSurplus > 0 && o.labelled)
}
