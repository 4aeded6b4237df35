package audit

import (
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/internal/domain/access"
	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/figures"
	"weir/views/figures/questions"
	"weir/views/route"
)

// Auditor decides what to write to the audit log: every change, every export, and every view of personal data.
// Dashboard pages poll, so identical views are recorded only once per period.
type Auditor struct {
	Log AuditLog
	Now func() time.Time // defaults to time.Now

	mu          sync.Mutex
	seen        map[auditKey]struct{} // records written in the current period
	periodStart time.Time
}

type auditKey struct{ actor, origin, action, about, outcome string }

const (
	auditPeriod  = 10 * time.Minute
	auditMaxSeen = 10_000 // records per period
)

func (a *Auditor) now() time.Time {
	if a.Now == nil {
		return time.Now()
	}
	return a.Now()
}

// Note writes a record with the current time.
func (a *Auditor) Note(d access.Deed) {
	if a == nil {
		return
	}
	d.Time = a.now()
	a.Log.Note(d)
}

// NoteOnce writes a record unless an identical one was already written in the current period.
func (a *Auditor) NoteOnce(d access.Deed) {
	if a == nil {
		return
	}
	key, now := auditKey{d.Actor, d.Origin, d.Action, d.About, d.Outcome}, a.now()
	a.mu.Lock()
	if now.Sub(a.periodStart) >= auditPeriod || len(a.seen) >= auditMaxSeen {
		a.seen, a.periodStart = map[auditKey]struct{}{}, now
	}
	_, again := a.seen[key]
	a.seen[key] = struct{}{}
	a.mu.Unlock()
	if !again {
		a.Note(d)
	}
}

// SignedIn records a sign-in at the identity provider, or a failed attempt if err isn't nil.
func (a *Auditor) SignedIn(r *http.Request, who access.Identity, err error) {
	d := route.NewAuditRecord(r, who)
	d.Action, d.Outcome = access.ActionSignIn, access.Done
	if err != nil {
		d.Outcome, d.Detail = access.Refused, err.Error()
		a.NoteOnce(d)
		return
	}
	a.Note(d)
}

// Subscribed records a live subscription that shows orders, or that searches alerts or metrics for a specific person.
func (a *Auditor) Subscribed(who access.Identity, address, topic string, filter map[string][]string) {
	d := access.Deed{Actor: who.Name, ActorID: who.ID, Action: access.ActionSearch, Outcome: access.Done,
		Origin: address}
	if who.SignedIn() {
		d.Role = who.Role.String()
	}
	about := a.SearchedFor(filter)
	if name, id, _ := strings.Cut(topic, "/"); name == "orders" {
		d.Action = access.ActionView
		for _, id := range slices.Concat(filter["id"], []string{id}) {
			if id != "" {
				about = append(about, "order:"+id)
			}
		}
	} else if name == "assessments" {
		about = append(about, "assessment")
	}
	for _, d.About = range about {
		a.NoteOnce(d)
	}
}

// SearchedFor returns the entities and search terms in an alert or metric filter.
func (*Auditor) SearchedFor(filter map[string][]string) []string {
	about := slices.Clone(filter["entity"])
	for _, text := range filter["q"] {
		if text != "" {
			about = append(about, "alert:"+text+"…")
		}
	}
	about = append(about, askedAbout(filter)...)
	return about[:min(len(about), route.MaxSearched)]
}

// askedAbout returns the customers that a question names. For any other filter or split on a personal field, it returns
// the field's name.
func askedAbout(params map[string][]string) (about []string) {
	var q facts.Query
	q.Where, _ = scan.ParseWhere(params["where"]) // an invalid question shows nothing
	for _, text := range params["value"] {
		if v, err := scan.ParseValue(text); err == nil {
			q.Values = append(q.Values, v)
		}
	}
	for _, condition := range params["having"] {
		_ = scan.AddHaving(&q, condition)
	}
	q.By = figures.Names(params["by"])
	return questions.QuerySubjects(q)
}
