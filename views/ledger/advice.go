package ledger

import (
	"fmt"

	"weir/topology/rule"
	"weir/topology/spelling"
	"weir/views/accuracy"
)

// The actions of an Advice.
const (
	keep         = "keep"
	tooEarly     = "too_early"
	raiseLimit   = "raise_limit"
	backToShadow = "back_to_shadow"
	goLive       = "go_live"
)

// minFraudsters keeps one fraudster with many orders from vouching for a rule.
const minFraudsters = 3

// bars are the precisions that a rule is held to. They overlap, so that enough orders always decide.
type bars struct {
	useless float64 // it is certainly below this
	weak    float64 // likewise
	sound   float64 // it is certainly above this
}

// A wrong refusal loses a sale, while a wrong alert costs a few minutes.
var alertingBars, refusingBars = bars{0.05, 0.3, 0.2}, bars{0.25, 0.7, 0.5}

// advise gives each rule its advice, from the matches of its current version.
func (s *snapshot) advise() {
	for _, l := range s.lines {
		l.advice = adviceFor(l, s.tallyOf(l, s.orders, func(o *order) bool {
			m := o.matchOf(l)
			return m != nil && m.current
		}))
	}
}

func adviceFor(l *line, t *tally) Advice {
	if !l.isRunning() {
		return Advice{keep, "Not running", "It is " + l.state + ", so it judges no orders."}
	}
	bar, inShadow := alertingBars, l.rule.State == rule.Shadow
	if isRefusal(l.rule.ActionAt(l.rule.Score)) {
		bar = refusingBars
	}
	p := accuracy.NewProportion(int64(t.settledFraud), int64(t.settled))
	verb := " were"
	if t.settled == 1 {
		verb = " was"
	}
	why := fmt.Sprintf("%d of %s fraud (%.0f%% to %.0f%%).", t.settledFraud,
		spelling.Count(t.settled, "settled match")+verb, 100*p.Low, 100*p.High)
	// Fraud that is already known can prove a rule before any of its orders has settled.
	if floor := accuracy.NewProportion(int64(t.fraud()), int64(t.matched())); floor.Low > p.Low && floor.Low >= bar.sound {
		p = accuracy.Proportion{Low: floor.Low, High: 1}
		why = fmt.Sprintf("%d of %d matches are already known as fraud.", t.fraud(), t.matched())
	}
	isSound := p.Low >= bar.sound
	switch {
	case isSound && len(t.fraudsters) < minFraudsters:
		why += fmt.Sprintf(" But they come from only %s.", spelling.Count(len(t.fraudsters), "buyer"))
	case isSound && inShadow && t.onlyLost == 0:
		return Advice{keep, "Keep in shadow", why + " It found no lost order that the live rules missed."}
	case isSound && inShadow:
		return Advice{goLive, "Go live", fmt.Sprintf("%s It found %s that the live rules missed.", why,
			spelling.Count(t.onlyLost, "lost order"))}
	case isSound:
		return Advice{keep, "Keep", why}
	case p.High < bar.useless && !inShadow:
		return Advice{backToShadow, "Back to shadow", why}
	case p.High < bar.weak:
		return Advice{raiseLimit, "Raise its limit", why}
	case t.matched() == 0:
		why = "This version hasn't matched any order."
	case t.settled == 0:
		why = "None of its matches has settled yet."
	}
	return Advice{tooEarly, "Too early to say", why}
}
