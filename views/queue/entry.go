package queue

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"weir/topology/alert"
	"weir/topology/event"
	"weir/topology/table"
	"weir/views/cases"
	"weir/views/search"
)

// Entry is a case with what people have decided about it. It never changes, so readers need no lock.
type Entry struct {
	*cases.Case
	Status       string
	Reopened     bool // it has open alerts beside decided ones
	Assignee     string
	SnoozedUntil event.UnixMilli // when its first snooze ends; 0 if no alert is snoozed
	Decisions    []Decision      // newest first

	weight float64 // the money at risk in approximate euros, so that a case without an exchange rate is still ranked
	text   string  // its sentence and its rules' titles, in lowercase

	// A search reads these for every case. Reading them from Case instead would cost several cache misses each time.
	key                     sortKey
	atRisk, stoppable, held cases.Money
	idBits                  uint64 // the bits of its entities' ids; see bitOf
}

// Decision is one action of a person, on some or all alerts of a case.
type Decision struct {
	ID, Action, Author, Reason string
	At                         event.UnixMilli // wall clock
	Alerts                     int
	Undone                     bool
}

// Undo is the action of a Decision that reverts another.
const Undo = "undo"

const undoPrefix = Undo + "-" // of the id of an undo, followed by the id of the decision that it reverts

func newEntry(c *cases.Case, decisions []Decision, now time.Time) *Entry {
	e := &Entry{Case: c, Decisions: decisions, weight: search.Worth(c.AtRisk.Minor, c.AtRisk.Currency)}
	e.key, e.atRisk, e.stoppable, e.held = keyOf(c.ID), c.AtRisk, c.Stoppable, c.Held
	e.Status, e.Reopened = c.StatusAt(now)
	for _, currency := range sortedKeys(c.AtRisk.Unconverted) { // floats add up differently in another order
		e.weight += search.Worth(c.AtRisk.Unconverted[currency], currency)
	}
	for _, entity := range c.Entities {
		e.idBits |= bitOf(idOf(entity))
	}
	texts := []string{c.Sentence}
	for _, r := range c.Reasons {
		texts = append(texts, r.Alert.Title)
	}
	e.text = strings.ToLower(strings.Join(texts, "\n"))
	var earlier string // who had the case when it was decided
	for _, a := range c.Alerts {
		status := a.StatusAt(now)
		if status == alert.Snoozed && (e.SnoozedUntil == 0 || a.SnoozedUntil < e.SnoozedUntil) {
			e.SnoozedUntil = a.SnoozedUntil
		}
		if isDecided(status) {
			earlier = cmp.Or(earlier, a.Assignee)
		} else {
			e.Assignee = cmp.Or(e.Assignee, a.Assignee)
		}
	}
	e.Assignee = cmp.Or(e.Assignee, earlier)
	return e
}

func isDecided(status string) bool {
	return status == alert.Confirmed || status == alert.FalsePositive || status == alert.Closed
}

func needsDecision(status string) bool { return status == alert.Open || status == alert.Acknowledged }

// Verdict returns the latest decision that confirmed, cleared or closed the case, if it is decided or reopened.
func (e *Entry) Verdict() *Decision {
	if !e.Reopened && !isDecided(e.Status) {
		return nil
	}
	for i, d := range e.Decisions {
		if !d.Undone && isDecided(alert.StatusAfter(d.Action)) {
			return &e.Decisions[i]
		}
	}
	return nil
}

// histories holds the decisions on each alert that has any, by entity.
type histories map[string][]history

type history struct {
	alert   string
	changes []*table.Change
}

// set replaces the decisions on an entity's alerts. The row may be nil.
func (h histories) set(entity string, row *table.Case) {
	var all []history
	for _, a := range row.GetAlerts() {
		changes := slices.DeleteFunc(slices.Clone(a.History), func(c *table.Change) bool { return c.Decision == "" })
		if len(changes) > 0 && cases.Includes(a) {
			all = append(all, history{a.Id, changes})
		}
	}
	h[entity] = all
}

// of returns the decisions on a case, newest first. A decision on several alerts is listed once.
func (h histories) of(c *cases.Case) []Decision {
	var all []Decision
	position := map[string]int{} // in all, by id
	for _, a := range c.Alerts {
		i := slices.IndexFunc(h[a.Entity], func(of history) bool { return of.alert == a.ID })
		if i < 0 {
			continue
		}
		var counted []string
		for _, change := range h[a.Entity][i].changes {
			d := decisionOf(change)
			if _, known := position[d.ID]; !known {
				position[d.ID], all = len(all), append(all, d)
			}
			if !slices.Contains(counted, d.ID) { // an undo may take two steps
				counted = append(counted, d.ID)
				all[position[d.ID]].Alerts++
			}
		}
	}
	for i := range all {
		_, all[i].Undone = position[undoPrefix+all[i].ID]
	}
	slices.SortFunc(all, func(a, b Decision) int { return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(a.ID, b.ID)) })
	return all
}

// decisionOf returns the decision that a change belongs to. Its id is the part of the change's id before any slash.
func decisionOf(c *table.Change) Decision {
	id, _, _ := strings.Cut(c.Decision, "/")
	d := Decision{ID: id, Action: c.What, Author: c.Author, Reason: c.Reason, At: event.UnixMilli(c.SeenAtMs)}
	if strings.HasPrefix(id, undoPrefix) {
		d.Action, d.Reason = Undo, ""
	}
	return d
}
