package figures

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"weir/internal/domain/metric"
	"weir/internal/event"
	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/query"
)

// reading collects a figure's series for one period from the facts. Each term is one query.
type reading struct {
	*question
	reader    *Reader
	figure    Figure
	shape     *query.Query
	query     facts.Query // what all terms share; By has the series' labels
	series    map[string]*series
	prefer    []query.Series // see part
	converted *query.Converted
	isRough   bool // its quantiles are estimates
	unlimited bool // it may have more than query.MaxPoints
}

type series struct {
	labels map[string]string
	points map[facts.Period][]tally // by window; one tally for each term
}

// keyOf returns a string that identifies a series and sorts by its labels.
func keyOf(labels map[string]string) string {
	names, key := make([]string, 0, 8), make([]byte, 0, 128) // both stay on the stack
	for name := range labels {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		key = append(append(key, labels[name]...), 0)
	}
	return string(key)
}

// readFacts answers the question for one period from the facts.
func (q *question) readFacts(ctx context.Context, reader *Reader, part part) (_ *query.Answer, err error) {
	var r *reading
	if q.hopsOverFacts() {
		r, err = q.countHopping(ctx, reader)
	} else {
		r, err = q.count(ctx, reader, part)
	}
	if err != nil {
		return nil, err
	}
	return r.answer()
}

// count runs the question's queries for one period, and returns their tallies.
func (q *question) count(ctx context.Context, reader *Reader, part part) (*reading, error) {
	r := &reading{question: q, reader: reader, figure: q.figure.Where(q.Where), series: map[string]*series{},
		query: facts.Query{Period: part.period, Zone: q.zone, Window: part.window, By: q.by}, prefer: part.prefer}
	if q.figure.HasMoney(reader.Source.Schema()) {
		r.query.By = addOnce(q.by, facts.Currency)
		r.query.Convert = q.Params.Get("convert") == "true"
		r.query.RatedOnly = r.query.Convert
	}
	for _, t := range r.figure.Terms() { // labels such as total are in the row's currency
		if slices.ContainsFunc(q.by, func(name string) bool { return isMoney(reader.Source.Schema(), t.Table, name) }) {
			r.query.By, r.query.Convert = addOnce(q.by, facts.Currency), false
		}
	}
	var err error
	def := &metric.Metric{Name: q.Name, Kind: r.figure.Kind, Unit: r.figure.Unit, Quantile: r.figure.Quantile,
		Labels: []string{"country"}} // the example in errors
	if r.shape, err = query.ParseShape(def, r.query.By, q.Params); err != nil {
		return nil, err
	}
	if r.shape.SeriesN > 0 {
		err = r.readLargest(ctx)
	} else {
		err = r.addTerms(ctx, "")
	}
	if err == nil {
		err = r.markUnknown(ctx, part.prefer)
	}
	return r, err
}

// HasMoney reports whether the figure is computed from money, and so depends on the currency.
func (f Figure) HasMoney(schema *facts.Schema) bool {
	return slices.ContainsFunc(f.Terms(), func(t Term) bool {
		return (t.Function == facts.Sum || t.Function == facts.Quantile) && isMoney(schema, t.Table, t.Field)
	})
}

func isMoney(schema *facts.Schema, t facts.Table, field string) bool {
	return scan.KindOf(schema, t, field) == facts.Money
}

// queryOf returns the query for a term. It doesn't group by labels that are the same for all its rows.
func (r *reading) queryOf(t Term) facts.Query {
	q := r.query
	q.Table, q.Time, q.Where, q.Values = t.Table, t.Time, t.Where, valuesOf(t, r.shape.Quantiles)
	q.By = slices.DeleteFunc(slices.Clone(q.By), func(name string) bool {
		return name == stageLabel && t.Stage != "" || name == facts.Currency && q.Convert
	})
	if r.figure.Of != "" {
		q.By = addOnce(q.By, r.figure.Of)
	}
	return q
}

// maxGroups limits the memory of one term's series, before any are merged into (other).
const maxGroups = 50_000

var errTooManyGroups = invalid("by", "the result has more than %d groups; use top with a single field, a shorter "+
	"range or a coarser window", maxGroups)

// addTerms adds the rows that pass the conditions to the series. If merged names a field, its label is (other).
func (r *reading) addTerms(ctx context.Context, merged string, where ...facts.Condition) error {
	for i, t := range r.figure.Where(where).Terms() {
		q := r.queryOf(t)
		if q.By = without(q.By, merged); r.figure.Of == "" { // a top list's entries are small
			q.Limit = maxGroups
		}
		if err := r.addTerm(ctx, i, t, q); err != nil {
			return err
		}
	}
	return nil
}

// addTerm runs the query of the figure's ith term, and adds its groups to the series.
func (r *reading) addTerm(ctx context.Context, i int, t Term, q facts.Query) error {
	result, err := r.reader.Run(ctx, q)
	if err != nil {
		return err
	}
	if result.Total > len(result.Groups) {
		return errTooManyGroups
	}
	r.noteConversion(result.Converted, i >= len(r.figure.Over) || r.figure.Kind != metric.Ratio)
	incomplete := false
	r.isRough = r.isRough || result.Approximate
	unknown := r.reader.Has(NoShipments) && t.Where[0].Field == unshipped.Field
	isMinor, minor := r.minorGroups(t, &result), tally{}
	for _, g := range result.Groups {
		c := tallyOf(g.Values)
		if c.rows == 0 {
			continue
		}
		incomplete = incomplete || c.known < c.rows
		if unknown {
			c.value = math.NaN()
		} else if isMinor != nil && isMinor(g) {
			minor.merge(c, t)
			continue
		}
		if of := slices.Index(result.By, r.figure.Of); of >= 0 && g.Labels[of] != metric.None {
			c.top = []query.TopEntry{{Value: g.Labels[of], Count: int64(c.value)}}
		}
		r.tallies(r.labelsOf(t, result.By, g), facts.Period{From: g.Start, To: g.End})[i].merge(c, t)
	}
	if minor.rows > 0 {
		r.tallies(r.labelsOf(t, nil, facts.Group{}), facts.Period{})[i].merge(minor, t)
	}
	if incomplete && t.Function == facts.Sum {
		r.reader.Warn(lacksValue, t.Field)
	}
	return nil
}

func (r *reading) labelsOf(t Term, by []string, g facts.Group) map[string]string {
	labels := make(map[string]string, len(r.query.By))
	for _, name := range r.query.By {
		switch at := slices.Index(by, name); {
		case at >= 0:
			labels[name] = g.Labels[at]
		case name == stageLabel:
			labels[name] = t.Stage
		case name == facts.Currency:
			labels[name] = r.converted.Currency
		default:
			labels[name] = metric.Other
		}
	}
	return labels
}

// noteConversion adds a term's conversion to the answer's. As for metrics, a ratio counts only its denominator.
func (r *reading) noteConversion(c *facts.Conversion, counts bool) {
	if c == nil {
		return
	}
	if r.converted == nil {
		r.converted = &query.Converted{Currency: c.Currency, Missing: []string{}}
	}
	if r.converted.Missing = addOnce(r.converted.Missing, c.Missing...); counts {
		r.converted.Count += c.Count
		r.converted.Of += c.Of
	}
}

// tallies returns the tallies of a point, which it creates if necessary.
func (r *reading) tallies(labels map[string]string, window facts.Period) []tally {
	key := keyOf(labels)
	if r.series[key] == nil {
		r.series[key] = &series{labels, map[facts.Period][]tally{}}
	}
	points := r.series[key].points
	if points[window] == nil {
		points[window] = make([]tally, len(r.figure.Over)+len(r.figure.Under))
	}
	return points[window]
}

func (r *reading) answer() (*query.Answer, error) {
	f, extent := r.figure, r.reader.Source.Extent()
	a := &query.Answer{Metric: f.Name, Kind: f.Kind, Unit: f.Unit, Window: r.query.Window, Series: []query.Series{},
		Meta: r.Progress.Meta(), Converted: r.converted, Source: Facts}
	a.Meta.Loading = extent.Partial && !extent.Behind
	if a.Meta.Partial = extent.Partial; a.Window != query.WindowAll {
		a.Zone = r.zone.String()
	}
	if extent.KeptSince != 0 {
		a.KeptSince = query.Known(r.time(extent.KeptSince))
	}
	whole := facts.Period{From: cmp.Or(r.query.Period.From, extent.First),
		To: cmp.Or(r.query.Period.To, max(extent.Last, r.newest)+1)}
	byStart, points := func(a, b facts.Period) int { return cmp.Compare(a.From, b.From) }, 0
	for _, key := range slices.Sorted(maps.Keys(r.series)) {
		s := r.series[key]
		if points += len(s.points); points > query.MaxPoints && !r.unlimited {
			return nil, errTooManyPoints
		}
		out := query.Series{Labels: s.labels}
		if f.Unit == metric.Money {
			out.Exponent = query.Exponent(s.labels[facts.Currency])
		}
		for _, window := range slices.SortedFunc(maps.Keys(s.points), byStart) {
			p := r.place(f.point(s.points[window], r.shape), cmp.Or(window, whole))
			p.Estimate = r.isRough
			out.Points = append(out.Points, p)
		}
		a.Series = append(a.Series, out)
	}
	return a, nil
}

var errTooManyPoints = invalid("by", "the result has more than %d points; use top, a shorter range, a coarser window "+
	"or fewer fields", query.MaxPoints)

// place returns the point with its window. Figures that aren't metrics follow the orders' state, so they are never
// final.
func (q *question) place(p query.Point, window facts.Period) query.Point {
	p.Start, p.End = q.time(window.From), q.time(window.To)
	p.Final = q.metric != nil && event.UnixMilli(window.To).Add(q.metric.Grace) <= q.Progress.Watermark
	return p
}
