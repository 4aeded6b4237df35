package monitors

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/domain/window"
	"weir/internal/event"
	"weir/topology/rulebook"
	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/figures"
	"weir/views/query"
	"weir/views/sales/incidents"
	"weir/views/sales/monitors/monitor"
)

// subject is what a monitor watches.
type subject struct {
	def       *metric.Metric    // nil if there is no such figure
	figure    *figures.Figure   // with the filter; nil if the stream answers
	where     []facts.Condition // that filter
	hasFigure bool              // the facts count the same
}

func (s subject) isStock() bool { return s.figure != nil && s.figure.IsStock }

// subjectOf returns what a monitor watches, and the mistake that keeps it from being asked. It takes the given source,
// or else that of figures.SourceOf, unless only the other one accepts the monitor.
func subjectOf(catalogue *query.Catalogue, m *monitor.Monitor, source string) (subject, error) {
	streamed, refusal := streamedSubject(catalogue, m)
	figure, hasFigure := figures.Lookup(catalogue.Set(), m.Metric)
	streamed.hasFigure = hasFigure
	canStream := streamed.def != nil && refusal == nil
	if !hasFigure || canStream && cmp.Or(source, figures.SourceOf(catalogue, m.Metric, nil, m.Where)) == figures.Stream {
		return streamed, refusal
	}
	stored, err := storedSubject(catalogue.Set(), figure, m)
	if err != nil && canStream {
		return streamed, nil
	}
	return stored, err
}

func streamedSubject(catalogue *query.Catalogue, m *monitor.Monitor) (subject, error) {
	s := subject{def: catalogue.Get(m.Metric)}
	_, err := catalogue.Parse(m.Metric, url.Values{"where": m.Where, "window": {query.WindowAll}})
	if refusal, ok := query.IsParam(err); ok && s.def != nil { // Monitor.Check reports an unknown metric
		return s, &rulebook.FieldError{Field: strings.Replace(refusal.Param, "window", "metric", 1),
			Message: refusal.Detail}
	}
	return s, nil
}

func storedSubject(set *metric.Set, figure figures.Figure, m *monitor.Monitor) (subject, error) {
	where, err := scan.ParseWhere(m.Where)
	s := subject{def: new(*figure.Definition(set)), figure: new(figure.Where(where)), where: where, hasFigure: true}
	s.def.Windows = figures.Windows()
	schema := facts.NewSchema()
	for _, t := range s.figure.Terms() {
		if err == nil {
			err = scan.CheckWhere(schema, t.Table, t.Where)
		}
	}
	if p, ok := query.IsParam(err); ok {
		return s, &rulebook.FieldError{Field: "where", Message: p.Detail}
	}
	if field := figure.LaterField(set, where); field != "" && !m.IsFixed() {
		return s, &rulebook.FieldError{Field: "when", Message: fmt.Sprintf("this depends on the field %s, which "+
			"changes after an order is placed, so it has no normal range; use below or above with a limit", field)}
	}
	return s, nil
}

// errMerged means that the streaming metric has counted some of the monitor's events without their labels.
var errMerged = refusedError("its metric has more series than its max_series, or got the filter's label only " +
	"lately; raise max_series, or wait for a whole period")

// withTest prepares a copy of a test, and passes it to run. If the stream turns out to have merged the events that the
// monitor needs, it does so again on the facts.
func withTest(of test, run func(*test) error) error {
	try := func(source string) error {
		t := of
		defer t.close()
		if err := t.prepare(source); err != nil {
			return err
		}
		return run(&t)
	}
	if of.Figures == nil {
		return try(figures.Stream)
	}
	if err := try(""); !errors.Is(err, errMerged) {
		return err
	}
	return try(figures.Facts)
}

// openFacts opens the snapshot that all of the test's queries read. It returns figures.ErrBehind if that may lack
// events.
func (t *test) openFacts() error {
	if t.Figures == nil {
		return errors.New("this server has no facts")
	}
	t.sources, t.release = t.Figures(t.ctx)
	t.params.Set("tz", t.Catalogue.CurrentShop().Location().String()) // for fields such as weekday
	return t.sources.CheckCurrent(t.now.Truncate(time.Minute))
}

// factsRequest returns the request for a figure. It has the monitor's filter if the parameters do.
func (t *test) factsRequest(name string, params url.Values) figures.Request {
	req := figures.Request{Name: name, Params: params}
	if params.Has("where") {
		req.Where = t.where
	}
	return req
}

// refusedError is the reason that the facts gave for refusing a query. It is written for users.
type refusedError string

func (e refusedError) Error() string { return string(e) }

// timeline reads a figure from the facts. Its errors are never a ParamError, which callers take for a period that isn't
// kept, but which here means that the query was too slow or too large.
func (t *test) timeline(name string, params url.Values, from, to time.Time, window string) (figures.Timeline, error) {
	line, err := t.sources.Timeline(t.ctx, t.factsRequest(name, params).Between(from, to, window))
	if p, ok := query.IsParam(err); ok {
		err = refusedError(p.Detail)
	}
	return line, err
}

// factsTotal is like total, for a test that reads the facts.
func (t *test) factsTotal(name string, params url.Values, from, to time.Time) (*query.Answer, error) {
	if name == t.m.Metric && params != nil {
		if a, ok := t.prefetched.Total(from, to); ok {
			return a, nil
		}
	}
	if t.isStock() {
		from = time.Time{}
	}
	line, err := t.timeline(name, params, from, to, query.WindowAll)
	if err != nil {
		return nil, err
	}
	return line.Answer(), nil
}

// prefetch reads a range by window, so that the tests of many periods in it share one scan.
func (t *test) prefetch(from, to time.Time, size time.Duration) (err error) {
	if from.Before(to) {
		t.prefetched, err = t.timeline(t.m.Metric, t.params, from, to, fmt.Sprintf("%dm", size/time.Minute))
	}
	return err
}

// factsSteps adapts the steps of a preview to what the facts can read in one scan, and returns the size of that scan's
// windows. Distinct counts and quantiles don't add up, so their periods must not overlap. From a day on, that would
// leave too few tests, so each gets a query of its own, and the size is 0.
func (t *test) factsSteps(over, every time.Duration, to time.Time) (_ time.Duration, _ time.Time, size time.Duration) {
	switch {
	case t.figure.Adds() && over%time.Hour == 0 && every%time.Hour == 0:
		return every, to, time.Hour
	case t.figure.Adds() && over%quarter == 0:
		return every, to, quarter
	case t.figure.Adds():
		return every, to, time.Minute
	case over < day:
		return over, window.Floor(event.UnixMilli(to.UnixMilli()), over).Time().UTC(), over
	}
	return day, to, 0
}

// runStock tests a stock, such as the orders that wait to be shipped. The facts only know it as it is now, so the
// monitor's period is how old an order must be to count.
//
// Orders reach that age all the time, and are shipped all the time. So that the monitor doesn't flap, it goes on firing
// if the orders that reach the age within 15 minutes would make it fire again.
func (t *test) runStock() (result, error) {
	now, age := t.now.Truncate(time.Minute), t.m.Period()
	r, err := t.run(now.Add(-age), age)
	if err == nil && t.isFiring && r.Known && !r.Firing && !t.m.IsBelow() {
		var soon result
		if soon, err = t.run(now.Add(-max(0, age-calm)), age); soon.Firing {
			r = soon
		}
	}
	r.Since = now.UTC()
	return r, err
}

// reading returns a result as incidents need it.
func (t *test) reading(r result) incidents.Reading {
	if r.Summary = t.summary(r); t.figure != nil {
		r.Orders = url.Values{"source": {figures.Facts}, "tz": t.params["tz"]}.Encode()
	}
	if t.isStock() {
		r.Orders += "&" + url.Values{"from": {""}, "to": {r.Until.Format(time.RFC3339)}}.Encode()
	} else {
		r.Reading.Until = r.Until
	}
	return r.Reading
}
