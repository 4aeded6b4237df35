package ledger

import (
	"slices"
	"time"

	"weir/processors/alerts"
	"weir/topology/alert"
	"weir/topology/assessment"
	"weir/topology/event"
	"weir/topology/rule"
	"weir/topology/table"
)

// line is what a snapshot knows about a rule.
type line struct {
	id, title, state string
	rule             *rule.Rule      // nil if it was removed
	changed          event.UnixMilli // by the wall clock; 0 if it has never been changed
	ran              period          // the orders that it is known to have judged
	advice           Advice
	sample           sample
}

func (l *line) isRunning() bool { return l.rule != nil && l.rule.State.Evaluated() }

// isAboutFraud reports whether a rule belongs in the ledger.
func isAboutFraud(r *rule.Rule) bool {
	return r.Typology != rule.Operations && r.Action != assessment.Approve
}

// match is one match of a rule on an order.
type match struct {
	line    *line
	at      event.UnixMilli
	live    bool // the rule wasn't in shadow
	current bool // the rule had the version that it has now
	stopped bool // it was a reason of the answer that refused the order, or it preceded the cancellation
}

// trace is what alerts and answers say about one order.
type trace struct {
	matches []match
	refusal *assessment.Record // the latest answer, if it blocked or challenged the order
	heldOut *line
}

// decision is a live fraud alert, for the time that analysts take.
type decision struct {
	started event.UnixMilli
	took    time.Duration // negative while it is undecided
}

// gap is a time in which an entity may have had matches that its row no longer lists.
type gap struct {
	line *line // nil for any rule
	period
}

// evidence collects the matches of a pass, before the orders are read.
type evidence struct {
	lines     map[string]*line
	set       *rule.Set
	traces    map[string]*trace // by order id
	gaps      map[string][]gap  // by entity
	decisions []decision
}

// lineOf returns the line of a rule, or nil if it doesn't belong in the ledger.
func (e *evidence) lineOf(id, title string) *line {
	if e.lines[id] == nil && id != "" && e.set.Rule(id) == nil {
		e.lines[id] = &line{id: id, title: title, state: "removed", ran: period{from: never}}
	}
	return e.lines[id]
}

func (e *evidence) traceOf(orderID string) *trace {
	if e.traces[orderID] == nil {
		e.traces[orderID] = new(trace)
	}
	return e.traces[orderID]
}

func (e *evidence) addMatch(orderID string, m match) {
	ran := &m.line.ran
	ran.from, ran.to = min(ran.from, m.at), max(ran.to, m.at+1)
	if orderID != "" { // events of accounts have no order
		t := e.traceOf(orderID)
		t.matches = append(t.matches, m)
	}
}

func (e *evidence) addAlerts(entity string, row *table.Case) {
	oldest := never
	for _, a := range row.Alerts {
		oldest = min(oldest, event.UnixMilli(a.LastMs))
		if a.Typology == rule.Operations || a.Status == alert.Withdrawn {
			continue
		}
		l := e.lineOf(a.Rule, a.Title)
		if l == nil {
			continue
		}
		for _, h := range a.HitsKept {
			e.addMatch(h.OrderId, match{line: l, at: event.UnixMilli(h.AtMs), live: !a.Shadow,
				current: l.rule != nil && h.Version == l.rule.Version})
		}
		if p, ok := trimmed(a); ok {
			e.gaps[entity] = append(e.gaps[entity], gap{l, p})
		}
		if !a.Shadow {
			e.decisions = append(e.decisions, decisionOf(a))
		}
	}
	if alerts.MayHaveDropped(row, int64(oldest)-1) {
		e.gaps[entity] = append(e.gaps[entity], gap{period: period{0, oldest}})
	}
}

// trimmed returns the time in which an alert has only counted some of its matches.
func trimmed(a *table.Alert) (p period, ok bool) {
	for _, h := range a.HitsKept {
		if !alerts.MayHaveTrimmed(a, h.AtMs) {
			break
		}
		p, ok = period{event.UnixMilli(a.StartedMs), event.UnixMilli(h.AtMs + 1)}, true
	}
	return p, ok
}

func decisionOf(a *table.Alert) decision {
	d := decision{event.UnixMilli(a.StartedMs), -1}
	closing := []string{alert.Confirmed, alert.FalsePositive, alert.Closed}
	if !slices.Contains(closing, a.Status) {
		return d
	}
	for _, c := range a.History {
		if slices.Contains(closing, alert.StatusAfter(c.What)) {
			d.took = time.Duration(max(c.SeenAtMs-a.StartedMs, 0)) * time.Millisecond
			break
		}
	}
	return d
}

func isRefusal(a assessment.Action) bool { return a == assessment.Block || a == assessment.Challenge }

func (e *evidence) addAnswer(r *assessment.Record, latest bool) {
	at, refuses := event.UnixMilli(r.At.UnixMilli()), latest && isRefusal(r.Action)
	add := func(id, title string, live, stopped bool) *line {
		l := e.lineOf(id, title)
		if l != nil {
			e.addMatch(r.OrderID, match{line: l, at: at, live: live, stopped: stopped,
				current: l.rule != nil && (l.rule.Version == 1 || at >= l.changed)})
		}
		return l
	}
	for _, reason := range r.Reasons {
		add(reason.Rule, reason.Title, true, refuses)
	}
	for _, reason := range r.Shadow {
		add(reason.Rule, reason.Title, false, false)
	}
	if l := add(r.HeldOut, r.HeldOut, true, false); l != nil {
		e.traceOf(r.OrderID).heldOut = l
	}
	if refuses {
		e.traceOf(r.OrderID).refusal = r
	}
}

// gapsOf returns the rules that may have matched an order without leaving a trace. A nil element stands for any rule.
func (e *evidence) gapsOf(id string, row *table.Order) (lines []*line) {
	if len(e.gaps) == 0 {
		return nil
	}
	var entities []string
	for _, entry := range row.Entries {
		facts := rule.Facts{Type: event.Type(entry.Type), At: event.UnixMilli(entry.AtMs), OrderID: id, Order: row,
			Entry: entry}
		entities = e.set.Entities(entities, &facts)
	}
	for _, entity := range entities {
		for _, g := range e.gaps[entity] {
			isInside := func(entry *table.Entry) bool {
				return !entry.FollowsPayment() && g.has(event.UnixMilli(entry.AtMs))
			}
			if slices.ContainsFunc(row.Entries, isInside) {
				lines = append(lines, g.line)
			}
		}
	}
	return lines
}
