package figures

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"weir/internal/domain/expr"
	"weir/internal/domain/metric"
	"weir/internal/domain/window"
	"weir/internal/lib/zones"
	"weir/views/facts"
	"weir/views/query"
)

// The values of the source parameter.
const (
	Auto   = "auto"
	Facts  = "facts"
	Stream = "stream"
)

// Sources answers questions about figures from the streaming metrics or from the facts.
type Sources struct {
	Catalogue *query.Catalogue
	Progress  query.Progress // of the metrics
	Now       time.Time
	// Stream runs a query on the metrics. Its results may be shared.
	Stream func(*query.Query) (*query.Answer, error)
	// FirstOrder returns when the metrics counted their first order, or nil.
	FirstOrder func() (*time.Time, error)
	// Facts is called only if the facts are needed, because opening them can wait.
	Facts func() (*Reader, error)
	// LacksFacts is set if the server has no store of facts. The stream then answers requests that name no source.
	LacksFacts bool
	// AwaitsOrders is set while imported events wait for orders that the files didn't have.
	AwaitsOrders bool
	Unchecked    Unchecked

	// Open also sets these. Orders is the progress of the orders table, and MayAsk checks the role for each Timeline.
	Orders query.Progress
	MayAsk func(*facts.Schema, *facts.Query) error
}

// Request asks for a figure.
type Request struct {
	Name   string
	Source string            // empty is like Auto, but a stored window reaches back only as far as it is kept
	Params url.Values        // as for query.Catalogue.Parse
	Where  []facts.Condition // the parameter where, parsed
	// Annotate, if set, adds normal ranges to the stream's answer. Those are cheaper than the facts', so Auto then
	// accepts that the stream rounds the earlier period.
	Annotate func(*query.Query, url.Values, *query.Answer) (*query.Answer, error)
}

// question is a parsed request.
type question struct {
	Sources
	Request
	metric          *metric.Metric // nil if only facts have the figure
	figure          Figure
	hasFigure       bool
	window, compare string
	windows         windows       // nil for the whole range, and for windows that overlap
	stored          metric.Window // the metric's window of that name, if it has one
	zone            *time.Location
	by, names       []string // fields or expressions, and their labels in the answer
	period          facts.Period
	moves           bool  // the period's start is relative
	newest          int64 // how far the data reaches
	factsFailed     bool  // they may have taken until their deadline, so they get no second try
}

func (q *question) time(at int64) time.Time { return time.UnixMilli(at).In(q.zone) }

// Names returns the names or expressions in a parameter that can be repeated or comma-separated, without duplicates.
// Spaces also separate names.
func Names(lists []string) (names []string) {
	isExpression := func(word string) bool { return !expr.IsName(strings.TrimPrefix(word, "-")) }
	for _, list := range lists {
		for _, entry := range expr.Split(list, ",") {
			words := strings.Fields(entry)
			if len(words) > 1 && (slices.ContainsFunc(words, isExpression) || expr.CheckSyntax(entry) == nil) {
				words = []string{strings.TrimSpace(entry)}
			}
			names = addOnce(names, words...)
		}
	}
	return names
}

// LabelNames returns what a result calls the entries of by. An expression can have a name, as in large=total > 100.
func LabelNames(by []string) ([]string, error) {
	names := make([]string, len(by))
	for i, entry := range by {
		name, source := expr.CutName(entry)
		if slices.Contains(names[:i], name) || name != source && (name == facts.Currency || name == stageLabel) {
			return nil, invalid("by", "the name %.64q is taken; choose another", name)
		}
		names[i] = name
	}
	return names, nil
}

func (s Sources) parse(req Request) (*question, error) {
	get := req.Params.Get
	q := &question{Sources: s, Request: req, metric: s.Catalogue.Get(req.Name), window: cmp.Or(get("window"), "day"),
		compare: get("compare"), by: Names(req.Params["by"]), newest: Newest(s.Progress, s.Now)}
	q.figure, q.hasFigure = Lookup(s.Catalogue.Set(), req.Name)
	for _, field := range q.by {
		q.figure = q.figure.about(field)
	}
	if q.metric != nil {
		q.window = cmp.Or(get("window"), q.metric.Windows[0].Name)
		q.stored, _ = query.StoredWindow(q.metric, q.window)
	}
	var err error
	if q.names, err = LabelNames(q.by); err != nil {
		return nil, err
	}
	for i, entry := range q.by {
		_, q.by[i] = expr.CutName(entry)
	}
	if q.zone, err = zones.Parse(get("tz")); err != nil {
		return nil, invalid("tz", "%s", err)
	}
	if q.period, err = ParsePeriod(get("from"), get("to"), q.zone, s.Progress.Now(), s.Now); err != nil {
		return nil, err
	}
	from, _ := query.ParseBound("from", get("from"))
	q.moves = from.Moves()
	if q.windows, _ = parseWindows(q.window, q.zone); q.windows != nil { // each source reports an unknown window
		if q.moves {
			q.period.From = q.windows(q.period.From).From
		}
		q.period = facts.Period{From: q.windows.ceil(q.period.From), To: q.windows.ceil(q.period.To)}
	}
	switch {
	case q.compare != "" && q.compare != Previous && q.compare != Year && !IsChosen(q.compare):
		return nil, invalid("compare", "unknown value %.64q; use %s, %s, %s or a date such as 2026-11-27", q.compare,
			Previous, Week, Year)
	case q.compare != "" && from.Open():
		return nil, invalid("compare", "requires from; a range without a start has no earlier period")
	case IsChosen(q.compare):
		return q, q.checkChosen()
	}
	return q, nil
}

// checkChosen refuses a comparison with a period that isn't earlier, or whose windows don't match those of the range.
func (q *question) checkChosen() error {
	earlier := shiftInDays(q.compare, q.period, q.zone)
	if earlier.days <= 0 {
		return invalid("compare", "%s isn't before the first day of the range; choose an earlier date", q.compare)
	}
	if start, _ := earlier.back(q.period.From); q.windows != nil && q.windows(start).From != start {
		return invalid("compare", "the earlier period must start with a whole %s; choose another date, or window=day",
			q.window)
	}
	return nil
}

// Answer answers a request from the source that it names. Otherwise that is the stream if its answer is exact, and else
// the facts. If those don't cover the range, the stream's estimate is the better answer.
func (s Sources) Answer(ctx context.Context, req Request) (*query.Answer, error) {
	q, err := s.parse(req)
	if err != nil {
		return nil, err
	}
	if w := q.stored; req.Source == "" && w.Name != "" && w.Fixed() && w.Name != "1d" && req.Params.Get("from") == "" {
		q.period.From = max(0, int64(window.Floor(s.Progress.Watermark.Add(-w.Retention), w.Advance)))
	}
	if s.LacksFacts {
		q.Source = cmp.Or(q.Source, Stream)
	}
	a, err := q.answer(ctx)
	if err == nil {
		err = q.addMissingCurrencies(ctx, a)
	}
	if err != nil {
		return nil, err
	}
	if s.AwaitsOrders {
		a.Warnings = addOnce(a.Warnings, AwaitsOrders)
	}
	if q.hasFigure && q.figure.Over[0].Stage != "" && !slices.Contains(q.by, stageLabel) &&
		!slices.ContainsFunc(q.Where, selectsStage) {
		a.Warnings = addOnce(a.Warnings, "An order counts once for each stage that it has reached. Split by stage.")
	}
	return s.WarnOf(req, a), nil
}

func (q *question) answer(ctx context.Context) (*query.Answer, error) {
	switch s, req := q.Sources, q.Request; {
	case q.metric == nil && !q.hasFigure:
		return nil, NotFound(s.Catalogue.Set(), req.Name)
	case !q.hasFigure && req.Source == Facts:
		return nil, invalid("source", "the facts don't have what %s counts; use source=stream", req.Name)
	case q.metric == nil && req.Source == Stream:
		return nil, invalid("source", "%s isn't a windowed metric; use source=facts", req.Name)
	case q.metric == nil || req.Source == Facts:
		return q.fromFacts(ctx)
	case q.hasFigure && req.Source != Stream && q.compare == "" && q.metric.IsEstimated():
		if exact := q.improve(ctx, new(query.Answer)); exact != nil { // merging the sketches would be wasted
			return exact, nil
		}
	}
	stream := &streamed{question: q}
	a, err := stream.answer()
	switch {
	case q.Source == Stream || !q.hasFigure:
	case errors.As(err, new(*query.ParamError)):
		return q.insteadOf(ctx, err)
	case err == nil && (stream.inexact || stream.rounded && q.Annotate == nil):
		if exact := q.improve(ctx, a); exact != nil {
			return exact, nil
		}
		q.improvePoints(ctx, a)
	case err == nil && a.Kind == metric.Ratio && isAllZero(a):
		a.Warnings = addOnce(a.Warnings, q.gaps(ctx)...)
	}
	return a, err
}

// insteadOf answers from the facts after the stream has rejected the query. If the facts reject it too and the request
// has no source parameter, it returns the stream's error, because that one lists the metric's own labels and windows.
func (q *question) insteadOf(ctx context.Context, refusal error) (*query.Answer, error) {
	a, err := q.fromFacts(ctx)
	if _, isRefused := query.IsParam(err); isRefused && q.Source == "" && !q.hasExpressions() {
		return nil, refusal
	}
	return a, err
}

func (q *question) hasExpressions() bool {
	return slices.ContainsFunc(q.by, func(entry string) bool { return !expr.IsName(entry) }) ||
		slices.ContainsFunc(q.Where, func(c facts.Condition) bool { return c.Operator == facts.Holds })
}

// nameLabels gives the labels in an answer from the facts the names that the question has for them.
func (q *question) nameLabels(a *query.Answer) {
	for n, s := range a.Series {
		named := make(map[string]string, len(s.Labels))
		for name, value := range s.Labels {
			if !slices.Contains(q.by, name) {
				named[name] = value
			}
		}
		for i, entry := range q.by {
			named[q.names[i]] = s.Labels[entry]
		}
		a.Series[n].Labels = named
	}
}

// addMissingCurrencies gives a converted total the own totals of the currencies that it leaves out.
func (q *question) addMissingCurrencies(ctx context.Context, a *query.Answer) error {
	if a.Converted == nil || len(a.Converted.Missing) == 0 || q.window != query.WindowAll ||
		len(without(q.by, facts.Currency)) > 0 {
		return nil
	}
	each := *q
	each.Params, each.compare, each.Annotate = maps.Clone(q.Params), "", nil
	each.Params.Del("convert")
	each.Params.Del("compare")
	totals, err := each.answer(ctx)
	if err != nil {
		return err
	}
	a.Converted = new(*a.Converted) // the stream's is shared
	for _, s := range totals.Series {
		if code, p := s.Labels[facts.Currency], s.Points[0]; slices.Contains(a.Converted.Missing, code) {
			a.Converted.Totals = append(a.Converted.Totals,
				query.OwnTotal{Currency: code, Exponent: s.Exponent, Value: p.Value, Estimate: p.Estimate})
		}
	}
	return nil
}

func isAllZero(a *query.Answer) bool {
	return len(a.Series) > 0 && !slices.ContainsFunc(a.Series, func(s query.Series) bool {
		return slices.ContainsFunc(s.Points, func(p query.Point) bool { return p.Value != nil && p.Value != 0.0 })
	})
}

// gaps returns warnings about data that the figure needs and the shop doesn't send. In the stream, that looks like a
// rate of zero.
func (q *question) gaps(ctx context.Context) []string {
	r, err := q.Facts()
	if err != nil {
		return nil
	}
	for _, t := range q.figure.Over {
		if r.checkGaps(ctx, facts.Query{Table: t.Table, Period: q.period, Zone: q.zone, Where: t.Where}) != nil {
			return nil
		}
	}
	return r.Warnings
}

// since returns the earliest time that an answer is about.
func (q *question) since(a *query.Answer) int64 {
	if a.Compared != nil {
		return a.Compared.From.UnixMilli()
	}
	return q.period.From
}

func (q *question) fromFacts(ctx context.Context) (*query.Answer, error) {
	r, err := q.Facts()
	if err != nil {
		return nil, err
	}
	read := func(p part) (*query.Answer, error) { return q.readFacts(ctx, r, p) }
	a, err := read(part{period: q.period, window: q.window})
	if extent := r.Source.Extent(); err == nil && q.compare != "" {
		c := comparison{question: q, read: read, period: q.period, first: max(extent.First, extent.KeptSince),
			last: max(q.newest, min(extent.Last, q.Now.UnixMilli())), lastOrder: extent.Last}
		a, err = c.addTo(a)
	}
	if err != nil {
		return nil, err
	}
	a.Warnings, a.Notes = addOnce(a.Warnings, r.Warnings...), r.Weighed
	if !slices.Equal(q.by, q.names) {
		q.nameLabels(a)
	}
	return a, q.nameProducts(ctx, r, a, facts.Period{From: q.since(a), To: q.period.To})
}
