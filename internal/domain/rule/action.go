package rule

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/internal/domain/assessment"
	"weir/internal/domain/table"
	"weir/internal/domain/window"
	"weir/internal/event"
)

// NoAction is the action of a rule that only raises alerts. Its matches have no weight in answers or verdicts.
const NoAction assessment.Action = "none"

// AddTo names the list to which a rule adds the entity of each live alert.
type AddTo struct {
	List string
	For  time.Duration // 0 means that the entry never expires
}

// Holdout lets a few of the orders that a rule would stop go through, so that their outcomes show its precision.
type Holdout struct {
	Count  int // at most this many orders in any Period
	Period time.Duration
	Below  map[string]int64 // in minor units, by currency
}

// Allows reports whether an order's amount is small enough for the hold-out.
func (h *Holdout) Allows(minor int64, currency string) bool {
	limit, listed := h.Below[currency]
	return listed && minor < limit
}

// listedKinds are the entity kinds that lists can hold.
var listedKinds = []string{"card", "customer", "email", "device", "ip", "address"}

// askedTypes are the events that a checkout asks about before they happen.
var askedTypes = []string{event.OrderCreated.String(), event.PaymentAttempted.String()}

func isAsked(eventType string) bool { return slices.Contains(askedTypes, eventType) }

// ActionAt returns the action for a match with the given score. That is the action of the highest band up to that score
// that names one, or else the rule's. For operations rules, it is always NoAction.
func (r *Rule) ActionAt(score int64) assessment.Action {
	if r.Typology == Operations {
		return NoAction
	}
	action, highest := r.Action, int64(0)
	for at, a := range r.bandActions {
		if highest < at && at <= score {
			action, highest = a, at
		}
	}
	return action
}

// BeforePayment reports whether the rule can match the order or payment attempt that a checkout asks about. Other rules
// affect an answer only through their alerts on earlier events.
func (r *Rule) BeforePayment() bool { return slices.ContainsFunc(r.on, isAsked) }

// Approvals returns a finding for each approve rule that matches an event.
func (s *Set) Approvals(f *Facts) []*table.Finding {
	if len(s.approvals) == 0 {
		return nil
	}
	var out Observed
	o := &out.state
	o.begin(f, &out)
	o.as(f)
	for _, cl := range s.approvals {
		if slices.Contains(cl.types, f.Type.String()) {
			o.clause(cl)
		}
	}
	return out.Findings
}

// actions compiles the keys `action` and `add_to`. They aren't part of Rule.Hash, so changing them resets nothing.
func (c *compiler) actions(r *Rule, def *Definition, fail func(string, error)) {
	check := func(key string, a assessment.Action) {
		switch {
		case a == "" || a == NoAction:
		case !a.Valid():
			fail(key, fmt.Errorf("%q is not one of block, challenge, review, approve, none", a))
		case r.Typology == Operations:
			fail(key, errors.New("operations rules never affect payments; remove the action, or change the typology"))
		}
	}
	check("action", r.Action)
	for i, b := range def.Bands {
		key, score := fmt.Sprintf("bands.%d.action", i), int64(b.Score)
		check(key, b.Action)
		switch {
		case b.Action == assessment.Approve:
			fail(key, errors.New("a band can't approve; write a separate rule"))
		case slices.ContainsFunc(def.Bands[:i], func(o BandDefinition) bool {
			return o.Score == b.Score && o.Action != b.Action
		}):
			fail(key, errors.New("bands with different actions must have different scores"))
		case b.Action != "" && r.bandActions == nil:
			r.bandActions = map[int64]assessment.Action{score: b.Action}
		case b.Action != "":
			r.bandActions[score] = b.Action
		}
	}
	if r.Action == assessment.Approve {
		checkApproval(r, def, fail)
	}
	if def.AddTo != nil {
		r.AddTo = c.compileAddTo(r, def.AddTo, fail)
	}
}

func checkApproval(r *Rule, def *Definition, fail func(string, error)) {
	switch {
	case r.Kind != "when":
		fail("action", errors.New(`an approve rule requires "when"`))
	case slices.ContainsFunc(r.on, func(t string) bool { return !isAsked(t) }):
		fail("on", fmt.Errorf("an approve rule can only be on %s", strings.Join(askedTypes, " and ")))
	case len(def.Bands) > 0 || def.AddTo != nil:
		fail("action", errors.New("an approve rule raises no alerts, so it can't have bands or add_to"))
	}
}

func (c *compiler) compileAddTo(r *Rule, def *AddToDefinition, fail func(string, error)) *AddTo {
	if !nameText.MatchString(def.List) {
		fail("add_to", fmt.Errorf("%q is not a list name; write, for example, {list: block, for: 30d}", def.List))
	} else if c.lists[def.List] == nil {
		fail("add_to", fmt.Errorf("unknown list %q; use one of %s, or declare it under lists", def.List,
			strings.Join(BuiltInLists(), ", ")))
	}
	if !slices.Contains(listedKinds, r.Entity) {
		fail("add_to", fmt.Errorf("lists can't hold the entity %s; use one of %s",
			r.Entity, strings.Join(listedKinds, ", ")))
	}
	to := &AddTo{List: def.List}
	if def.For != "" {
		var err error
		if to.For, err = window.ParseSpan(def.For); err != nil || to.For < time.Minute {
			fail("add_to.for", fmt.Errorf("%q is not a duration of at least 1m, such as 12h or 30d", def.For))
		}
	}
	return to
}

// Limits of a hold-out.
const (
	maxHoldoutCount  = 10_000
	maxHoldoutPeriod = 90 * 24 * time.Hour
)

// compileHoldout compiles the key `holdout` of a rule whose actions are compiled. It returns nil if the key is empty.
func compileHoldout(r *Rule, text string, fail func(string, error)) *Holdout {
	if text == "" {
		return nil
	}
	stops := func(a assessment.Action) bool { return a == assessment.Block || a == assessment.Challenge }
	h, err := parseHoldout(text)
	switch {
	case !stops(r.Action) && !slices.ContainsFunc(slices.Collect(maps.Values(r.bandActions)), stops):
		err = errors.New("only a rule with the action block or challenge can have a hold-out")
	case r.AddTo != nil && slices.Contains(BuiltInLists(), r.AddTo.List):
		err = fmt.Errorf("the list %s would stop the orders that the hold-out lets through; remove add_to or holdout",
			r.AddTo.List)
	}
	if err != nil {
		fail("holdout", err)
	}
	return h
}

// parseHoldout reads a text such as "80/30d below 200 EUR, 250 USD".
func parseHoldout(text string) (*Holdout, error) {
	size, amounts, _ := strings.Cut(text, " below ")
	count, period, _ := strings.Cut(size, "/")
	h := &Holdout{Below: map[string]int64{}}
	h.Count, _ = strconv.Atoi(strings.TrimSpace(count))
	h.Period, _ = window.ParseSpan(strings.TrimSpace(period))
	if h.Count < 1 || h.Count > maxHoldoutCount || h.Period < time.Minute || h.Period > maxHoldoutPeriod {
		return nil, fmt.Errorf(`%q needs a count from 1 to %d and a period from 1m to %s, as in "80/30d below 200 EUR"`,
			text, maxHoldoutCount, window.FormatSpan(maxHoldoutPeriod))
	}
	for amount := range strings.SplitSeq(amounts, ",") {
		number, currency, _ := strings.Cut(strings.TrimSpace(amount), " ")
		minor, code, ok := event.ParseAmount(number, strings.TrimSpace(currency))
		if !ok || minor <= 0 {
			return nil, fmt.Errorf(`%q needs an amount for each currency in which orders may pass, `+
				`as in "%s below 200 EUR, 250 USD"`, text, strings.TrimSpace(size))
		}
		h.Below[code] = minor
	}
	return h, nil
}

// subject is a kind of entity that an answer has to look at.
type subject struct {
	kind string
	key  func(*Facts) string // nil for sellers and products
}

func (c *compiler) findSubjects() {
	kinds := slices.Clone(listedKinds)
	for _, r := range c.set.rules {
		_, isKind := c.kinds[r.Entity]
		isKind = isKind && r.Entity != ShopKind // a surge says nothing about the orders that it doesn't match
		if isKind && r.Entity != "order" && r.Typology != Operations && !slices.Contains(kinds, r.Entity) {
			kinds = append(kinds, r.Entity)
		}
	}
	for _, kind := range kinds {
		c.set.subjects = append(c.set.subjects, subject{kind, c.keyOf(kind)})
		if alias := keyField(kind).Alias; alias != nil { // lists and earlier alerts may have it
			c.set.subjects = append(c.set.subjects, subject{kind, ofEvent(alias)})
		}
	}
}

// Entities appends the entities of an event to a list, as kind:id, unless the list has them already. These are the
// kinds that lists can hold, and all others that fraud rules raise alerts on, except the order itself.
func (s *Set) Entities(list []string, f *Facts) []string {
	add := func(kind, id string) {
		id = Clip(id)
		isSame := func(key string) bool { // doesn't allocate: an order's events mostly repeat their entities
			rest, ok := strings.CutSuffix(key, id)
			return ok && len(rest) == len(kind)+1 && rest[len(kind)] == ':' && rest[:len(kind)] == kind
		}
		if id != "" && !slices.ContainsFunc(list, isSame) {
			list = append(list, kind+":"+id)
		}
	}
	for _, x := range s.subjects {
		if x.key != nil {
			add(x.kind, x.key(f))
			continue
		}
		for _, id := range multiKeys(x.kind, f.Order) {
			add(x.kind, id)
		}
	}
	return list
}
