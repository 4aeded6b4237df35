package rule

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"weir/internal/domain/assessment"
	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/window"
)

// Defaults of definitions.
const (
	defaultGrace    = time.Hour
	defaultCooldown = 30 * time.Minute
	defaultLimit    = "1000/1h"
	defaultScore    = 50
)

// Compile checks a document and makes the Set that groups run. The error is Problems, all of them.
func Compile(d *Document) (*Set, error) { return compile(d, func(*compiler) {}) }

// compile is Compile with a callback that may add more rules.
func compile(d *Document, extend func(*compiler)) (*Set, error) {
	b := newBuilder(d.Defaults)
	s := &Set{Grace: defaultGrace, byID: map[string]*Rule{}, plans: map[string]*Plan{}, parts: map[uint32]*Part{}}
	b.document(d, s)
	if len(d.Rules) > maxRules || len(d.Features) > maxFeatures || len(d.Lists) > maxLists || len(d.Models) > maxModels {
		return nil, b.problems // without those of thousands of definitions
	}
	for i := range d.Lists {
		b.addList(&d.Lists[i])
	}
	s.stored = b.connectLists()
	for i := range d.Features {
		b.addFeature(&d.Features[i])
	}
	for i := range d.Models {
		b.addModel(&d.Models[i])
	}
	c := &compiler{builder: b, set: s, shared: sharedConditions{}}
	for i := range d.Rules {
		c.rule(&d.Rules[i])
	}
	extend(c)
	if len(b.problems) > 0 {
		slices.SortStableFunc(b.problems, func(x, y Problem) int { return cmp.Or(cmp.Compare(x.File, y.File), cmp.Compare(x.Line, y.Line)) })
		return nil, b.problems
	}
	c.finish()
	c.findSubjects()
	s.attributes, s.sessions, s.keys, s.warnings, s.models = b.attributes, b.sessions, b.kinds, b.warnings, b.models
	if problems := c.limits(d.Name); len(problems) > 0 {
		return nil, problems
	}
	return s, nil
}

func (b *builder) document(d *Document, s *Set) {
	whole := func(format string, args ...any) {
		b.problems = append(b.problems, Problem{File: d.Name, Message: fmt.Sprintf(format, args...)})
	}
	if len(d.Rules) > maxRules || len(d.Features) > maxFeatures || len(d.Lists) > maxLists {
		whole("too many definitions: %d rules, %d features and %d lists (the limits are %d, %d and %d)",
			len(d.Rules), len(d.Features), len(d.Lists), maxRules, maxFeatures, maxLists)
	}
	if len(d.Models) > maxModels {
		whole("too many models: %d (the limit is %d)", len(d.Models), maxModels)
	}
	if d.Defaults.Grace != "" {
		var err error
		if s.Grace, err = window.ParseSpan(d.Defaults.Grace); err != nil || s.Grace < time.Second || s.Grace > 30*24*time.Hour {
			whole("defaults: invalid grace %q; use a duration between 1s and 30d", d.Defaults.Grace)
		}
	}
	if d.Defaults.Cap < 0 || d.Defaults.Cap > maxCap {
		whole("defaults: cap is %d, but must be between 1 and %d", d.Defaults.Cap, maxCap)
	}
}

// compiler makes rules of a builder's definitions.
type compiler struct {
	*builder
	set     *Set
	clauses []*clausePlan
	shared  sharedConditions
	reads   map[string][]reading // by kind: what becomes Plan.Readings
}

// rule compiles one definition.
func (c *compiler) rule(def *Definition) {
	fail := func(key string, err error) { c.problem(def.at, "rule "+def.ID, key, err) }
	before := len(c.problems)
	r := &Rule{ID: def.ID, Version: 1, State: cmp.Or(def.State, Live), Title: def.Title, Reason: def.Reason, Source: def.Source, Typology: def.Typology,
		Severity: Severity(cmp.Or(def.Severity, string(Medium))), Late: cmp.Or(def.Late, Revise), Entity: def.Entity, Text: def.Text, Tests: def.Tests}
	r.Action = def.Action
	c.facts(r, def, fail)
	kinds := 0
	for kind, given := range map[string]bool{"when": def.When != "", "reconcile": def.Reconcile != nil, "sequence": def.Sequence != nil,
		"expect": def.Expect != nil, "anomaly": def.Anomaly != nil} {
		if given {
			r.Kind = kind
			kinds++
		}
	}
	switch {
	case kinds != 1:
		fail("id", errors.New("a rule requires exactly one of when, reconcile, sequence, expect or anomaly"))
	case r.Kind == "when" || r.Kind == "anomaly":
		c.condition(r, def, fail)
	default:
		c.orderRule(r, def, fail)
	}
	if len(c.problems) == before {
		c.actions(r, def, fail)
		r.Holdout = compileHoldout(r, def.Holdout, fail)
	}
	if c.set.byID[r.ID] != nil {
		fail("id", errors.New("duplicate rule id"))
	}
	if len(c.problems) > before {
		return
	}
	c.set.byID[r.ID] = r
	c.set.rules = append(c.set.rules, r)
}

// facts checks what a rule has beside its condition.
func (c *compiler) facts(r *Rule, def *Definition, fail func(string, error)) {
	if !nameText.MatchString(def.ID) {
		fail("id", fmt.Errorf("%q: use only lowercase letters, digits and _, starting with a letter", def.ID))
	}
	if r.Title == "" {
		r.Title = strings.ReplaceAll(def.ID, "_", " ")
	}
	if !slices.Contains([]State{Draft, Shadow, Live, Paused, Retired}, r.State) {
		fail("state", fmt.Errorf("%q is not one of draft, shadow, live, paused, retired", r.State))
	}
	if !slices.Contains([]Severity{Low, Medium, High, Critical}, r.Severity) {
		fail("severity", fmt.Errorf("%q is not one of low, medium, high, critical", r.Severity))
	}
	if !slices.Contains([]Late{Revise, CountOnly, Drop}, r.Late) {
		fail("late", fmt.Errorf("%q is not one of revise, count_only, drop", r.Late))
	}
	r.Score = defaultScore
	if def.Score != nil {
		r.Score = int64(*def.Score)
	}
	if r.Score < 0 || r.Score > 100 {
		fail("score", fmt.Errorf("%d is not between 0 and 100", r.Score))
	}
	r.Cooldown = defaultCooldown
	if text := cmp.Or(def.Cooldown, c.defaults.Cooldown); text != "" {
		var err error
		if r.Cooldown, err = window.ParseSpan(text); err != nil || r.Cooldown < time.Second || r.Cooldown > 90*24*time.Hour {
			fail("cooldown", fmt.Errorf("%q is not a duration between 1s and 90d, such as 15m or 2h", text))
		}
	}
	var err error
	if r.Limit, err = parseLimit(cmp.Or(def.Limit, c.defaults.Limit, defaultLimit)); err != nil {
		fail("limit", err)
	}
}

func parseLimit(text string) (Limit, error) {
	count, every, ok := strings.Cut(text, "/")
	n, err := strconv.ParseInt(count, 10, 64)
	if text == "none" {
		return Limit{}, nil
	}
	d, err2 := window.ParseSpan(every)
	if !ok || err != nil || err2 != nil || n < 1 || d < time.Minute || d > 30*24*time.Hour {
		return Limit{}, fmt.Errorf("%q is not a valid limit; use alerts per period, such as 100/1h, or none", text)
	}
	return Limit{n, d}, nil
}

// condition compiles a rule of kind when or anomaly.
func (c *compiler) condition(r *Rule, def *Definition, fail func(string, error)) {
	types := def.On
	if len(types) == 0 {
		types = c.defaultTypes(def)
	}
	on, err := checkTypes(types)
	if err != nil {
		fail("on", err)
		return
	}
	check := &checker{b: c.builder, on: on, types: types, kind: cmp.Or(r.Entity, "order"), drop: r.Late == Drop,
		accepted: def.at.accepted, readsModels: true}
	key, cond, err := c.mainCondition(r, def, check)
	if err != nil {
		fail(key, err)
		return
	}
	cond = nnf(cond, false)
	if def.Unless != "" {
		unless, err := check.typed(def.Unless, Bool)
		if err != nil {
			fail("unless", err)
			return
		}
		cond = &node{Op: expr.OpAnd, Type: Bool, Kids: []*node{cond, unlessKnown(nnf(unless, true))}}
	}
	r.on, r.condition = types, cond
	r.readsObjections = r.BeforePayment() && readsObjections(cond)
	alternatives, err := clauses(cond)
	if err != nil {
		fail(key, err)
		return
	}
	c.clausesOf(r, def, check, types, alternatives, fail)
}

// mainCondition returns what a rule looks for, without its exceptions, and the key under which that is written.
func (c *compiler) mainCondition(r *Rule, def *Definition, check *checker) (key string, cond *node, err error) {
	if def.isSurge() {
		check.kind, check.readsModels = "", false // exceptions and bands can use only fields
		return c.surgeCondition(r, def)
	}
	if _, known := c.kinds[r.Entity]; r.Entity != "" && !known || r.Entity == ShopKind {
		return "entity", nil, fmt.Errorf("unknown entity kind %q; use one of %s", r.Entity, strings.Join(c.kindNames(), ", "))
	}

	key, when := "when", def.When
	if def.Anomaly != nil {
		if key, when, err = def.Anomaly.condition(); err != nil {
			return key, nil, err
		}
		c.checkAnomalyKeys(def)
	}
	check.countsValues = def.Anomaly != nil
	cond, err = check.typed(when, Bool)
	check.countsValues = false
	return key, cond, err
}

func (c *compiler) clausesOf(r *Rule, def *Definition, check *checker, types []string, alternatives []clause, fail func(string, error)) {
	orderless := check.on&^field.AnyOrder != 0
	if r.Entity == "" {
		r.Entity = defaultEntity(alternatives, orderless)
	}
	if orderless && r.Entity == "order" {
		fail("entity", errors.New("these events have no order; choose another entity, such as customer, ip or product"))
		return
	}
	r.Hash = hashOf(r, def, types, alternatives)
	var bands []*bandExpr
	for i, d := range def.Bands {
		e, err := check.typed(d.When, Bool)
		key := fmt.Sprintf("bands.%d.when", i)
		switch {
		case err != nil:
			fail(key, err)
		case e.Binding.kind == manyKinds:
			fail(key, expr.Errorf(e.At, "a band can only use features of one entity kind"))
		case d.Score <= int(r.Score) || d.Score > 100:
			fail(fmt.Sprintf("bands.%d.score", i),
				fmt.Errorf("%d must be higher than the rule's score of %d and at most 100", d.Score, r.Score))
		case e.Binding.kind != "" && !slices.ContainsFunc(alternatives,
			func(a clause) bool { return slices.Contains(a.kinds(), e.Binding.kind) }):
			fail(key, expr.Errorf(e.At, "a band can only use %s features if the rule's condition does", e.Binding.kind))
		default:
			bands = append(bands, &bandExpr{band{score: int64(d.Score), reason: d.Reason}, nnf(e, false)})
		}
	}
	c.checkConditionKeys(r, def, check.on, alternatives)
	if r.Action == assessment.Approve && slices.ContainsFunc(alternatives, clause.usesFeatures) {
		fail("action", errors.New("an approve rule can only use fields and lists, not features or models"))
	}
	slices.SortStableFunc(bands, func(a, b *bandExpr) int { return cmp.Compare(b.score, a.score) })
	for _, a := range alternatives {
		kinds := a.kinds()
		if i := slices.IndexFunc(kinds, isModelKind); i >= 0 && slices.ContainsFunc(kinds[i+1:], isModelKind) {
			fail(r.Kind, errors.New(`the scores of two models cannot be combined with "and"; write a rule for each`))
			break
		}
		if slices.ContainsFunc(kinds, func(k string) bool { return isMulti(k) && r.Entity != k }) {
			fail("entity", errors.New("a rule that uses seller or product features must have that entity, "+
				"because an event can have several sellers and products"))
			break
		}
		if len(kinds) > 1 && slices.ContainsFunc(kinds, isMulti) && !def.at.accepted {
			fail(r.Kind, fmt.Errorf(`features of %s cannot be combined with "and", because an event can have `+
				"several sellers and products; write a separate rule for each", strings.Join(kinds, " and ")))
			break
		}
	}
	if r.State == Draft || r.State == Retired {
		return
	}
	c.plan(r, types, alternatives, bands, fail)
}

type bandExpr struct {
	band
	e *node
}

// hashOf is over everything that decides whether a rule matches and whom it is about.
func hashOf(r *Rule, def *Definition, types []string, alternatives []clause) uint32 {
	h := xxhash.New()
	write := func(parts ...any) { _, _ = fmt.Fprintln(h, parts...) } // a hash does not fail
	write(r.Entity, r.Late, types)
	for _, a := range alternatives {
		write("or")
		for _, e := range a {
			write(e.Text)
			for _, text := range readingTexts(e) {
				write(text)
			}
		}
	}
	for _, b := range def.Bands {
		write(b.When, b.Score)
	}
	return uint32(h.Sum64())
}

func readingTexts(e *node) (all []string) {
	if e.Op == opReading {
		all = append(all, e.Binding.reading.Text)
	}
	if e.Op == opModel {
		all = append(all, fmt.Sprint(e.Binding.kind, " ", e.Binding.model.Hash))
	}
	for _, k := range e.Kids {
		all = append(all, readingTexts(k)...)
	}
	return all
}

// condition writes an anomaly as the condition that it stands for.
func (a *AnomalyDefinition) condition() (key, text string, err error) {
	of := ""
	if a.Of != "" {
		of = ", " + a.Of
	}
	if a.Change != "" {
		if a.Value != "" || a.Within == "" {
			return "anomaly", "", errors.New(`anomaly.change requires "within" and does not allow "value"`)
		}
		return "anomaly.change", fmt.Sprintf("last(%s, %s%s, previous) != %s", a.Change, a.Within, of, a.Change), nil
	}
	if a.Value == "" || a.Window == "" || a.Sigma <= 0 || a.Least < 2 {
		return "anomaly", "", errors.New("set either value, window, sigma (above 0) and least (the minimum number of " +
			"earlier values, 2 or more), or change and within")
	}
	earlier := fmt.Sprintf("(%s, %s%s, previous)", a.Value, a.Window, of)
	text = fmt.Sprintf("%s > mean%s + %g * stddev%s and count%s >= %d", a.Value, earlier, a.Sigma, earlier, earlier, a.Least)
	if a.Floor != "" {
		text += fmt.Sprintf(" and %s > %s", a.Value, a.Floor)
	}
	return "anomaly.value", text, nil
}

// orderRule compiles a rule that an order's own events decide.
func (c *compiler) orderRule(r *Rule, def *Definition, fail func(string, error)) {
	span := func(key, text string) time.Duration {
		if text == "" {
			return 0
		}
		d, err := window.ParseSpan(text)
		if err != nil {
			fail(key, err)
		}
		return d
	}
	var spec OrderSpec
	switch {
	case def.Reconcile != nil:
		spec.Reconcile = &Reconcile{def.Reconcile.Check, def.Reconcile.Tolerance, span("reconcile.settle", def.Reconcile.Settle)}
	case def.Sequence != nil:
		spec.Sequence = &Sequence{def.Sequence.Event, def.Sequence.Before, span("sequence.settle", def.Sequence.Settle)}
	default:
		spec.Expect = &Expect{def.Expect.Event, span("expect.within", def.Expect.Within), def.Expect.After, def.Expect.Unless}
	}
	if r.Late != Revise {
		fail("late", fmt.Errorf("%s is not supported here; this type of rule is always revised by late events", r.Late))
	}
	if r.Entity == "" {
		r.Entity = "order"
	}
	if _, known := c.kinds[r.Entity]; !known && r.Entity != "payment" {
		fail("entity", fmt.Errorf("unknown entity kind %q", r.Entity))
	}
	r.about = c.aboutOf(r.Entity)
	o, err := newOrderRule(r, spec)
	if err != nil {
		fail(r.Kind, err)
		return
	}
	r.order = o
	c.checkOrderKeys(o, def)
	// Optional keys extend the hashed text only where they are used, so that other rules keep their hashes.
	identity := fmt.Sprintf("%s %s %s %+v %+v %+v", r.Kind, r.Entity, r.Late, spec.Reconcile, spec.Sequence, spec.Expect)
	if def.Expect != nil && def.Expect.NotBefore != "" {
		if o.promised = def.Expect.NotBefore == "promised"; !o.promised {
			fail("expect.not_before", fmt.Errorf(`unknown value %q; use "promised"`, def.Expect.NotBefore))
		}
		identity += " not before promised"
	}
	if c.addException(o, def); o.unless != nil {
		identity += " unless " + strings.Join(strings.Fields(def.Unless), " ")
	}
	r.Hash = uint32(xxhash.Sum64String(identity))
	if r.State.Evaluated() {
		c.set.orders = append(c.set.orders, o)
	}
}
