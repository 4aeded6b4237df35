package rule

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"github.com/cespare/xxhash/v2"

	"weir/internal/domain/table"
	"weir/internal/event"
)

// observing is the state of Observe for one event.
type observing struct {
	f   *Facts
	fr  frame
	out *Observed

	own     *Facts        // the event as its own type
	attempt Facts         // the event as a payment.attempted, if it stands for one
	results results       // of f
	passed  []*clausePlan // clauses whose conditions hold for its own type
}

// gateFor is a gate on its way to the entities of a kind.
type gateFor struct {
	kind string
	id   string // "" for all of them
	gate table.Gate
}

func (s *Set) observe(f *Facts, out *Observed) {
	out.Observations, out.Findings, out.gates, out.operands = out.Observations[:0], out.Findings[:0], out.gates[:0], out.operands[:0]
	out.BrokenOn = 0
	o := &out.state
	// An outcome may also stand for its attempt. A rule or feature on both types sees it only once: as the attempt only
	// if its conditions don't hold for the outcome. An undone capture still was an attempt.
	var tp, also *typePlan
	if !f.Entry.GetUndone() {
		tp = s.types[f.Type]
	}
	if f.Entry.GetAttempt() {
		also = s.types[event.PaymentAttempted]
	}
	if tp == nil && also == nil {
		return
	}
	o.begin(f, out)
	var kinds, alsoKinds []*kindPlan
	if tp != nil {
		kinds = tp.kinds
		o.as(f)
		for _, cl := range tp.clauses {
			o.clause(cl)
		}
	}
	if also != nil {
		alsoKinds, o.attempt = also.kinds, *f
		o.attempt.Type = event.PaymentAttempted
		o.as(&o.attempt)
		for _, cl := range also.clauses {
			if !slices.Contains(o.passed, cl) {
				o.clause(cl)
			}
		}
	}
	spared := sparedKinds(f)
	for _, kp := range kinds {
		if !slices.Contains(spared, kp.kind) {
			o.entities(kp, planOf(alsoKinds, kp.kind))
		}
	}
	for _, kp := range alsoKinds {
		if planOf(kinds, kp.kind) == nil {
			o.entities(nil, kp)
		}
	}
}

// begin resets the state for another event.
func (o *observing) begin(f *Facts, out *Observed) {
	o.own, o.out, o.passed = f, out, o.passed[:0]
	o.f, o.fr = nil, frame{currency: f.Currency(), results: &o.results}
	if o.fr.currency != "" {
		o.fr.digits, _ = event.Exponent(o.fr.currency)
	}
}

// as selects the facts that conditions and values are evaluated on.
func (o *observing) as(f *Facts) {
	if o.f != f {
		o.results = results{}
	}
	o.f, o.fr.facts = f, f
}

func planOf(kinds []*kindPlan, kind string) *kindPlan {
	if i := slices.IndexFunc(kinds, func(kp *kindPlan) bool { return kp.kind == kind }); i >= 0 {
		return kinds[i]
	}
	return nil
}

// Revise is like Observe, for an event that has been observed before with other facts. Findings and observations that
// no longer apply are withdrawn. The "before" argument receives what the event showed then.
func (s *Set) Revise(then, now *Facts, before, out *Observed) {
	s.observe(then, before)
	s.observe(now, out)
	for _, old := range before.Findings {
		if !slices.ContainsFunc(out.Findings, func(f *table.Finding) bool { return f.Identity() == old.Identity() }) {
			out.Findings = append(out.Findings, old.Withdrawal())
		}
	}
	for _, old := range before.Observations {
		if slices.ContainsFunc(out.Observations, func(o EntityObservation) bool { return o.Key == old.Key }) {
			continue
		}
		b := &before.obs
		if _, err := b.Parse(old.Body); err != nil {
			continue // can't happen: observe just encoded it
		}
		b.Type, b.Values, b.Gates = 0, nil, nil // with its type, the parts in Plan.Open would still judge it
		out.Observations = append(out.Observations, EntityObservation{Key: old.Key, Body: b.Append(nil)})
	}
}

// clause asks the event. A defect in a rule's evaluation costs that rule this event, nothing else.
func (o *observing) clause(cl *clausePlan) {
	r := cl.rule
	if o.f.Imported || (!o.f.Type.HasOrder() || event.Type(o.f.Entry.GetType()).IsSetup()) && !o.concerns(cl) {
		return
	}
	r.stats.Asked.Add(1)
	gates := len(o.out.gates)
	defer func() {
		if p := recover(); p != nil {
			o.out.gates = o.out.gates[:gates]
			r.stats.Broken.Add(1)
			if r.FindsFraud() {
				o.out.BrokenOn, o.out.BrokenAt = o.own.Type, o.own.At
			}
		}
	}()
	if cl.gate != nil && cl.gate(&o.fr) != True {
		return
	}
	r.stats.Passed.Add(1)
	if o.f.Entry.GetAttempt() {
		o.passed = append(o.passed, cl)
	}
	if len(cl.parts) == 0 && cl.scorer == nil {
		o.out.Findings = append(o.out.Findings, o.finding(cl))
		return
	}
	if cl.open && o.f == o.own { // entities only know the event's own type, so an implied attempt needs a gate
		return
	}
	score := o.eventScore(r)
	for _, p := range cl.parts {
		if p.HasInputs() {
			continue
		}
		if !hasKey(p.Kind, o.f) {
			o.out.gates = o.out.gates[:gates] // one part cannot hold, so none needs to be asked
			return
		}
		g := table.Gate{Score: uint8(score)}
		if p.Kind != r.Entity {
			g.About = r.entityOf(o.f)
		}
		o.openGate(p, "", g)
	}
	if cl.scorer != nil {
		o.requestInputs(cl)
	}
}

// openGate completes a gate and addresses it to one entity of the part's kind, or to all of them if id is "".
func (o *observing) openGate(p *Part, id string, g table.Gate) {
	first := len(o.out.operands)
	for _, operand := range p.operands {
		o.out.operands = append(o.out.operands, operand(&o.fr))
	}
	g.Part, g.Operands = p.ID, o.out.operands[first:]
	o.out.gates = append(o.out.gates, gateFor{p.Kind, id, g})
}

// concerns reports whether an event without an order says what the alert would be about.
func (o *observing) concerns(cl *clausePlan) bool {
	return cl.rule.about != nil && cl.rule.about(o.f) != ""
}

// hasKey reports whether the event concerns an entity of the kind. Kinds of expressions are found out later.
func hasKey(kind string, f *Facts) bool {
	if isMulti(kind) {
		return len(f.Order.Items) > 0
	}
	if key := keyField(kind).Text; key != nil {
		return key(f, nil) != ""
	}
	return true
}

// eventScore is the score of the highest band that the event alone decides, 0 for none.
func (o *observing) eventScore(r *Rule) int64 {
	for i := range r.bands {
		if r.bands[i].cond(&o.fr) == True {
			return r.bands[i].score
		}
	}
	return 0
}

// entityOf is what the rule's alert on an event is about; the order where the event names no such entity, or several.
func (r *Rule) entityOf(f *Facts) string {
	if r.about != nil {
		if id := r.about(f); id != "" {
			return EntityKey(r.Entity, id)
		}
	}
	return table.OrderEntity(f.OrderID)
}

// clippedAt is where the hash of a text begins that was clipped.
const clippedAt = table.MaxText - 17

// Clip bounds an id or a text. The hash of the whole keeps those apart that begin alike.
func Clip(text string) string {
	if len(text) > table.MaxText {
		return text[:clippedAt] + table.UnpackText(table.PackText(text))
	}
	return text
}

// EntityKey returns the key of an entity's rows, such as "card:fp-7".
func EntityKey(kind, id string) string { return kind + ":" + Clip(id) }

// clippedHash is the hash that clip has put at the end of a text, as table.UnpackText writes it; "" for a whole text.
func clippedHash(text string) string {
	if len(text) <= clippedAt || text[clippedAt] != '#' {
		return ""
	}
	if _, err := strconv.ParseUint(text[clippedAt+1:], 16, 64); err != nil {
		return ""
	}
	return text[clippedAt:]
}

// HitOf tells the hits of a rule apart by their events. All that happens to a payment may have one id, so the time
// counts too.
func HitOf(idHash uint64, atMs int64) uint64 { return idHash ^ uint64(atMs) }

// finding returns what the event alone says about a clause.
func (o *observing) finding(cl *clausePlan) *table.Finding {
	r, f := cl.rule, o.f
	score, reason := r.Score, r.Reason
	if s := o.eventScore(r); s > score {
		score, reason = s, r.bandReason(s)
	}
	predicates, _ := predicates(cl.atoms, &o.fr, nil)
	e := f.Entry
	risk, known := o.risk()
	return &table.Finding{Rule: r.ID, Entity: r.entityOf(f), OrderId: f.OrderID, AtMs: int64(f.At), RuleHash: r.Hash,
		Version: r.Version, Hit: HitOf(e.GetIdHash(), int64(f.At)), Clause: uint32(cl.number), Parts: 1,
		Score: score, Reason: reason,
		RiskMinor: risk, RiskUnknown: !known, Currency: o.fr.currency,
		Event: &table.Place{Topic: e.GetTopic(), Partition: e.PartitionOr(f.Partition), Offset: e.GetOffset(),
			Id: e.GetEventId(), AtMs: int64(f.At), Type: o.own.Type.String(), OrderId: f.OrderID},
		Predicates: predicates}
}

// risk is the order's total, where that is known in the currency of the event.
func (o *observing) risk() (minor int64, known bool) {
	if o.f.Order.Currency != o.fr.currency || !o.f.Order.HasCreatedTotal() {
		return 0, false
	}
	return o.f.Order.CreatedTotalMinor, true
}

// entities writes the observations for one kind of entity. It takes the plans for the event's own type and for its
// implied attempt, of which one may be nil.
func (o *observing) entities(own, attempt *kindPlan) {
	kp := cmp.Or(own, attempt)
	if kp.key == nil {
		for _, id := range multiKeys(kp.kind, o.own.Order) {
			o.entity(kp.kind, id, own, attempt)
		}
	} else if id := kp.key(o.own); id != "" {
		o.entity(kp.kind, id, own, attempt)
	}
}

// values adds the event's value for each series that doesn't have one yet.
func (o *observing) values(kp *kindPlan, f *Facts) {
	o.as(f)
	b := &o.out.obs
	have := b.Values
	for i := range kp.series {
		s := &kp.series[i]
		if len(b.Values) == table.MaxValues {
			break
		}
		if slices.ContainsFunc(have, func(v table.SeriesValue) bool { return v.Series == s.id }) {
			continue
		}
		if s.where != nil && s.where(&o.fr) != True {
			continue
		}
		bits := math.Float64bits(1)
		switch {
		case s.text != nil:
			v, ok := s.text(&o.fr)
			if !ok {
				continue
			}
			bits = table.PackText(v)
		case s.num != nil:
			v, ok := s.num(&o.fr)
			if !ok {
				continue
			}
			bits = math.Float64bits(v)
		}
		b.Values = append(b.Values, table.SeriesValue{Series: s.id, Bits: bits})
	}
}

// entity writes what one entity takes from the event, if it takes anything.
func (o *observing) entity(kind, id string, own, attempt *kindPlan) {
	b, f := &o.out.obs, o.own
	b.Values, b.Gates = b.Values[:0], b.Gates[:0]
	for i := range o.out.gates {
		if g := &o.out.gates[i]; g.kind == kind && (g.id == "" || g.id == id) && len(b.Gates) < table.MaxGates {
			b.Gates = append(b.Gates, g.gate)
		}
	}
	if kind == ShopKind {
		o.shopValues(cmp.Or(own, attempt).series[0].id)
	} else {
		if own != nil {
			o.values(own, f)
		}
		if attempt != nil {
			o.values(attempt, &o.attempt)
		}
	}
	if len(b.Values) == 0 && len(b.Gates) == 0 && (own == nil || !own.open || f.Imported) {
		return
	}
	e := f.Entry
	b.AtMs, b.IDHash, b.Type, b.Flags = int64(f.At), e.GetIdHash(), uint8(f.Type), 0
	if e.GetUndone() {
		b.Type = uint8(event.PaymentAttempted)
	}
	if b.IDHash == 0 {
		b.IDHash = xxhash.Sum64String(e.GetEventId())
	}
	b.Partition, b.Offset = e.PartitionOr(f.Partition), e.GetOffset()
	risk, known := o.risk()
	if b.RiskMinor, b.Currency = risk, o.fr.currency; !known {
		b.Flags = table.FlagRiskUnknown
	}
	if f.Imported {
		b.Flags |= table.FlagImported
	}
	b.ID, b.OrderID, b.Topic = Clip(e.GetEventId()), Clip(f.OrderID), e.GetTopic()
	n := len(o.out.Observations)
	if n < cap(o.out.Observations) {
		o.out.Observations = o.out.Observations[:n+1]
	} else {
		o.out.Observations = append(o.out.Observations, EntityObservation{})
	}
	to := &o.out.Observations[n]
	to.Key, to.Body = EntityKey(kind, id), b.Append(to.Body[:0])
}
