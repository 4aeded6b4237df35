package demo

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"weir/topology/event"
	"weir/topology/statefile"
)

const (
	// past is the length of a new shop's history.
	past = 5 * 7 * day
	// recent is how far back orders are sent as events, at least. Earlier ones exist only as metric rows.
	recent = 3 * time.Hour
	// longestGap limits the history that is filled in after a break. It covers what normal ranges learn from.
	longestGap = 9 * 7 * day
	// maxStaged limits the scenarios within an order's lifetime.
	maxStaged = 100
)

// Retention is how long the demo's orders are kept by default. It limits the size of the data folder.
const Retention = 7 * day

// Errors of Stage.
var (
	ErrCannotStage = errors.New("this demo shop is stopped, or from an earlier version; " +
		"start a new one with weir up --data NEW-FOLDER")
	ErrTooMany = errors.New("too many scenarios in the past hour; try again later")
)

// state is the content of demo.json.
type state struct {
	Opened time.Time       `json:"opened"`
	Sent   event.UnixMilli `json:"sent"` // Kafka has all events due before this time
	// Accounts enables account events. Some earlier versions had none.
	Accounts bool `json:"accounts,omitempty"`
	// Rows is the latest period whose orders are sent as metric rows. It is nil in a legacy shop.
	Rows   *period    `json:"rows,omitempty"`
	Staged []Scenario `json:"staged,omitempty"`
	// FirstAttack is the start of a new shop's live attack, until that has begun.
	FirstAttack time.Time `json:"first_attack,omitzero"`
	// Blocked has the times from which payments, parcels and orders have no more events, by their ids.
	Blocked map[string]event.UnixMilli `json:"blocked,omitempty"`
}

type period struct {
	From time.Time `json:"from"`
	Sent time.Time `json:"sent"` // Kafka has the rows of all orders before this time
	To   time.Time `json:"to"`
	// Previous is the end of the previous period.
	Previous time.Time `json:"previous,omitzero"`
}

// Shop is the demo shop of a data folder. After a restart it continues where it stopped, so no order is left open.
type Shop struct {
	// Stopped means that the folder has demo data, but the shop won't run. Set it before any other use.
	Stopped bool

	file     string
	mu       sync.Mutex
	state    state
	progress float64
}

// Demo is the response body of GET /v1/demo.
type Demo struct {
	Running  bool       `json:"running" doc:"false if the data folder has demo data, but the shop is turned off"`
	CanStage bool       `json:"can_stage" doc:"false if the shop is turned off, or from an earlier version"`
	Progress float64    `json:"progress" doc:"the share of the history that has been sent, from 0 to 1. meta.lag_records of any query tells how much of it isn't counted yet"`
	Staged   []Scenario `json:"staged" doc:"the scenarios of the past hour, oldest first"`
}

// Open returns the demo shop of a data folder, or nil if it has none.
func Open(dir string) (*Shop, error) {
	s := &Shop{file: filepath.Join(dir, "demo.json")}
	if known, err := statefile.ReadJSON(s.file, &s.state); err != nil {
		return nil, fmt.Errorf("%w (use a new --data folder to start a new demo shop)", err)
	} else if !known {
		return nil, nil
	}
	return s, nil
}

// Create adds a demo shop to a new data folder. It had an attack, a takeover and a ring a few hours ago.
func Create(dir string, now time.Time) (*Shop, error) {
	opened := now.Add(-past).Truncate(day).UTC()
	s := &Shop{file: filepath.Join(dir, "demo.json"), state: state{
		Opened: opened, Sent: event.UnixMilli(opened.UnixMilli()), Accounts: true,
		Rows: &period{From: opened, Sent: opened, To: eventsFrom(now)},
		Staged: []Scenario{newScenario(Attack, now.Add(-150*time.Minute)), newScenario(Ring, now.Add(-80*time.Minute)),
			newScenario(takeover, now.Add(-110*time.Minute)), newScenario(Attack, now.Add(20*time.Second))},
	}}
	s.state.FirstAttack = s.state.Staged[len(s.state.Staged)-1].From
	s.state.Staged[0].Until = s.state.Staged[0].From.Add(quickOrders * fraudPace * time.Second) // nothing stopped it
	return s, s.update(func(*state) {})
}

// eventsFrom returns the time from which orders are sent as events, if the shop starts now.
func eventsFrom(now time.Time) time.Time { return now.Add(-recent).Truncate(time.Hour).UTC() }

// Opened returns the start of the shop's history.
func (s *Shop) Opened() time.Time { return s.snapshot().Opened }

// OrdersSince returns the time from which all orders are sent as events. Earlier ones may exist only in metrics.
func (s *Shop) OrdersSince() event.UnixMilli {
	if rows := s.snapshot().Rows; rows != nil {
		return event.UnixMilli(rows.To.UnixMilli())
	}
	return 0
}

// IsLegacy reports whether an earlier version created the shop.
func (s *Shop) IsLegacy() bool { return s.snapshot().Rows == nil }

// HasAccounts reports whether the shop sends account events.
func (s *Shop) HasAccounts() bool { return s.snapshot().Accounts }

// Status returns the progress of the history and the recent scenarios.
func (s *Shop) Status(now time.Time) Demo {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := Demo{Running: !s.Stopped, CanStage: !s.Stopped && s.state.Rows != nil, Progress: s.progress,
		Staged: []Scenario{}}
	for _, staged := range s.state.Staged {
		if !staged.From.After(now.Add(time.Second)) && now.Sub(staged.Until) < time.Hour {
			d.Staged = append(d.Staged, staged)
		}
	}
	return d
}

// Stage starts a scenario with the next second, unless it is already running. If end is true, it ends it instead.
func (s *Shop) Stage(name string, end bool, now time.Time) error {
	if s.Stopped || s.IsLegacy() {
		return ErrCannotStage
	}
	next := newScenario(name, now.Add(time.Second))
	var refused error
	err := s.update(func(st *state) {
		i := slices.IndexFunc(st.Staged, func(old Scenario) bool {
			return old.Scenario == name && old.covers(next.From.Unix())
		})
		switch {
		case i >= 0 && end:
			st.Staged[i].Until = next.From
		case i >= 0 || end:
		case len(st.Staged) >= maxStaged:
			refused = ErrTooMany
		default:
			st.Staged = append(st.Staged, next)
		}
	})
	return errors.Join(refused, err)
}

// snapshot returns the state, which callers must not modify.
func (s *Shop) snapshot() state {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// update changes a copy of the state, and uses it once it is saved.
func (s *Shop) update(change func(*state)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := s.state
	if next.Rows != nil {
		rows := *next.Rows
		next.Rows = &rows
	}
	next.Staged = slices.DeleteFunc(slices.Clone(next.Staged), func(old Scenario) bool {
		return old.Until.Add(lifetime).Before(next.Sent.Time()) // all its events are sent
	})
	next.Blocked = map[string]event.UnixMilli{}
	for id, at := range s.state.Blocked {
		if at.Add(lifetime) >= next.Sent {
			next.Blocked[id] = at
		}
	}
	change(&next)
	if err := statefile.WriteJSON(s.file, next); err != nil {
		return err
	}
	s.state = next
	return nil
}

// report records the progress of a step of loading, which makes up the part of the whole between low and high.
func (s *Shop) report(low, high float64, from, at, to time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !at.Before(to) {
		s.progress = high
		return
	}
	s.progress = low + (high-low)*max(0, float64(at.Sub(from))/float64(to.Sub(from)))
}
