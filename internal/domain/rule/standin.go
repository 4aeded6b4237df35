package rule

import (
	"maps"
	"slices"
	"time"

	"weir/internal/domain/assessment"
	"weir/internal/domain/expr"
)

// CompileWithStandIns is like Compile, but earlier versions of some rules decide in place of those in d. Each stand-in
// is a document with one rule, and the features and models that it read. It uses the lists and defaults of d. The
// series of both versions are kept, so that the newer one can be filled meanwhile.
func CompileWithStandIns(d *Document, standIns []*Document) (*Set, error) {
	isReplaced := func(id string) bool {
		return slices.ContainsFunc(standIns, func(s *Document) bool { return s.Rules[0].ID == id })
	}
	waiting := *d
	waiting.Rules = slices.Clone(d.Rules)
	for i := range waiting.Rules {
		if r := &waiting.Rules[i]; isReplaced(r.ID) && (r.State == "" || r.State.Evaluated()) {
			r.State = Paused
		}
	}

	return compile(&waiting, func(c *compiler) {
		for _, s := range standIns {
			c.standIn(s)
		}
	})
}

// standIn compiles an earlier version of a rule with its own features and models, and puts it in the rule's place.
func (c *compiler) standIn(d *Document) {
	def := d.Rules[0]
	successor := c.set.byID[def.ID]
	delete(c.set.byID, def.ID)
	c.set.rules = slices.DeleteFunc(c.set.rules, func(r *Rule) bool { return r == successor })
	maps.DeleteFunc(c.set.parts, func(_ uint32, p *Part) bool { return p.Rule == successor })

	features, models := c.features, c.models
	c.features, c.models = map[string]*feature{}, map[string]*Model{}
	for i := range d.Features {
		c.addFeature(&d.Features[i])
	}
	for i := range d.Models {
		c.addModel(&d.Models[i])
	}
	c.rule(&def)
	c.features, c.models = features, models

	r := c.set.byID[def.ID]
	if r == nil || successor == nil {
		return
	}
	r.Successor = successor
	if successor.State != Retired {
		r.limitActions(successor.strongestAction())
	}
}

func (r *Rule) strongestAction() assessment.Action {
	strongest := r.Action
	for _, a := range r.bandActions {
		if isStronger(a, strongest) {
			strongest = a
		}
	}
	return strongest
}

// limitActions lowers the rule's actions to a limit. Whoever stops a rule from blocking mustn't have to wait for that.
func (r *Rule) limitActions(limit assessment.Action) {
	if isStronger(r.Action, limit) {
		r.Action = limit
	}
	for score, a := range r.bandActions {
		if isStronger(a, limit) {
			r.bandActions[score] = limit
		}
	}
}

// isStronger compares the actions of rules, where "" leaves the decision to the score.
func isStronger(a, b assessment.Action) bool {
	order := []assessment.Action{NoAction, "", assessment.Review, assessment.Challenge, assessment.Block}
	return slices.Index(order, a) > slices.Index(order, b)
}

// Lacks reports whether a rule of the next set reads history that this set doesn't keep. It also returns the longest
// window of those readings, or 0 if one of them has no window.
func (s *Set) Lacks(next *Set, id string) (longest time.Duration, lacks bool) {
	for _, part := range next.Rule(id).Parts {
		for _, i := range part.Readings {
			plan := next.Plan(part.Kind)
			window := plan.Readings[i].Window
			kept, ok := s.Series(plan.Series[plan.Readings[i].Series].ID)
			switch {
			case ok && (kept.Horizon == 0 || window > 0 && window <= kept.Horizon):
			case window == 0:
				return 0, true
			default:
				longest, lacks = max(longest, window), true
			}
		}
	}
	return longest, lacks
}

// Series finds a series by its id.
func (s *Set) Series(id uint32) (Series, bool) {
	for _, plan := range s.plans {
		if i := slices.IndexFunc(plan.Series, func(x Series) bool { return x.ID == id }); i >= 0 {
			return plan.Series[i], true
		}
	}
	return Series{}, false
}

func isSessionField(name string) bool {
	return name == "client.session_id" || name == "client.user_agent"
}

func readsSession(e *node) bool {
	return e != nil && (e.Op == expr.OpField && isSessionField(e.Str) || slices.ContainsFunc(e.Kids, readsSession))
}
