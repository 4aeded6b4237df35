package incidents

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"weir/internal/domain/expr"
	"weir/internal/domain/incident"
	"weir/internal/domain/metric"
	"weir/views/figures/normal"
	"weir/views/query"
)

// Monitor is one of the user's monitors, ready to be evaluated.
type Monitor struct {
	ID, Title, Severity, Metric string
	Where                       []string // conditions as in questions, such as country:DE; never personal data
	UsesFacts                   bool     // versions that only monitor streaming metrics take it for broken
	Page                        string   // for a monitor on weir itself: where the dashboard shows the cause
	// Evaluate reads the metric at an event time. Its last argument is set if the monitor has an open incident.
	Evaluate func(src query.Metrics, at time.Time, open bool) (Reading, error)
}

// Reading is the result of evaluating a monitor.
type Reading struct {
	Known        bool // if not, as while learning, the monitor stays as it is
	Firing       bool
	Since        time.Time // start of the measured period
	Until        time.Time // its end; zero if the value isn't that of a period
	Value, Limit float64   // Limit is the normal value if the monitor has no fixed limit
	Summary      string    // both, in a sentence
	// Began is the first bad minute, if the monitor has just begun to fire and that is known.
	Began time.Time
	// Recovery states the newest figure, if that is good again and the monitor only fires because of an earlier one.
	Recovery string
	// Orders has parameters that replace those of the incident's link to its orders. An empty value removes one.
	Orders string
	// Problem says why the evaluation failed, and what to do about it. Every role may see it.
	Problem string
	// Waiting says why the reading isn't known although nothing has failed, in a sentence.
	Waiting string
}

// brokenAfter is how long a monitor must fail at every check before its problem is shown. That outlasts a restart, and
// one query that runs into its timeout.
const brokenAfter = 2 * time.Minute

// beforeRecovery introduces the figure that met the condition, in the summary of an incident that is recovering.
const beforeRecovery = " Earlier: "

// evaluateMonitors opens, updates and resolves the monitors' incidents. A silent shop is one incident, so it opens no
// others. Deleting a monitor resolves its incident. The verdict gets the problems of monitors that keep failing, and
// says which monitors are waiting.
func (k *checker) evaluateMonitors(c *contents, src query.Metrics, at, now time.Time) error {
	if k.Monitors == nil {
		return nil
	}
	at = at.Truncate(time.Second)
	unresolved := map[string]*record{} // by monitor
	for _, r := range c.records {
		if r.Incident.Monitor != "" && !r.isProblem() && r.Incident.EndedAt == nil {
			unresolved[r.Incident.Monitor] = r
		}
	}
	var errs []error
	failingSince, problems := map[string]time.Time{}, map[string]string{}
	waiting := map[string]string{}
	for _, m := range k.Monitors() {
		old := unresolved[m.ID]
		if old == nil && c.verdict.State == string(normal.NoData) {
			waiting[m.ID] = waitsForEvents
			continue
		}
		reading, err := m.Evaluate(src, at, old != nil)
		if err != nil {
			errs = append(errs, fmt.Errorf("monitor %s: %w", m.ID, err))
		}
		if reading.Problem != "" {
			failingSince[m.ID] = cmp.Or(k.failingSince[m.ID], now)
			if now.Sub(failingSince[m.ID]) >= brokenAfter {
				problems[m.ID] = reading.Problem
			}
		}
		// A period that reaches back before the live feed lacks whatever the import didn't have.
		isTooEarly := old == nil && reading.Since.Before(c.liveSince())
		known := err == nil && reading.Known && !isTooEarly
		if why := k.whyWaiting(c, &reading, isTooEarly); why != "" {
			waiting[m.ID] = why
		}
		if known && reading.Firing {
			if reading.Began.Before(c.liveSince()) {
				reading.Began = time.Time{}
			}
			in := m.incident(&reading, old, at)
			k.countPayments(&in, m.Where, src, at, now)
			c.put(in, nil, now)
		}
		if !known || reading.Firing {
			delete(unresolved, m.ID)
		}
	}
	k.failingSince, c.verdict.Broken = failingSince, problems
	c.verdict.Waiting = waiting
	for _, r := range unresolved {
		in, end := r.Incident, slices.MaxFunc([]time.Time{at, r.Incident.OpenedAt}, time.Time.Compare)
		if _, reported, ok := strings.Cut(in.Summary, beforeRecovery); ok {
			in.Summary = reported
		}
		link, _ := url.ParseQuery(in.Orders)
		if in.EndedAt = &end; in.Orders != "" && !link.Has("to") {
			in.Orders += "&" + url.Values{"to": {timeParam(end.Truncate(time.Minute))}}.Encode()
		}
		c.put(in, nil, now)
	}
	return errors.Join(errs...)
}

// incident returns the incident of a monitor that is firing. It continues the old one, if there is one.
func (m *Monitor) incident(r *Reading, old *record, at time.Time) incident.Incident {
	prefix := "i-"
	if m.UsesFacts {
		prefix = incident.FactsID
	}
	in := incident.Incident{ID: newID(prefix, m.ID, at.UnixMilli()), Kind: kindLimit, Severity: m.Severity,
		Monitor: m.ID,
		Title:   cmp.Or(m.Title, m.ID), Summary: r.Summary, Metric: m.Metric, Labels: map[string]string{},
		Since: cmp.Or(r.Began, r.Since, at).UTC(), OpenedAt: at, Actual: incident.IncidentActual{Value: r.Value},
		Normal: incident.IncidentNormal{Value: r.Limit}, Works: []incident.IncidentSlice{}, Also: []string{},
		Errors: []incident.IncidentError{}}
	if !r.Until.IsZero() {
		in.Actual.From, in.Actual.To = new(r.Since.UTC()), new(r.Until.UTC())
	}
	if r.Recovery != "" {
		in.Summary = "Recovering: " + r.Recovery + beforeRecovery + r.Summary
	}
	if old != nil { // receivers filter by severity, so it must not change
		was := &old.Incident
		in.ID, in.Severity, in.Since, in.OpenedAt = was.ID, was.Severity, was.Since, was.OpenedAt
	}
	link, _ := url.ParseQuery(ordersQuery(m.Metric, &in, m.Where))
	replaced, _ := url.ParseQuery(r.Orders)
	maps.Copy(link, replaced)
	maps.DeleteFunc(link, func(name string, _ []string) bool { return link.Get(name) == "" })
	in.Orders = link.Encode()
	values := url.Values{}
	for _, filter := range m.Where {
		// Other comparisons than equality name no slice.
		if short, _ := expr.ParseShort(filter); short.Operator == ":" {
			value, _ := url.PathUnescape(short.Value) // the monitor has been checked
			values.Add(short.Field, value)
		}
	}
	for label, allowed := range values {
		if len(allowed) == 1 {
			in.Labels[label] = cmp.Or(allowed[0], metric.None)
		}
	}
	return in
}
