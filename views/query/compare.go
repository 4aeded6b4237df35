package query

import (
	"maps"
	"math/big"
	"slices"
	"strings"
	"time"

	"weir/internal/domain/window"
	"weir/internal/event"
)

// comparePrevious compares each point with its counterpart in the period of the same length right before.
const comparePrevious = "previous"

// Previous is a point's counterpart in the period before.
type Previous struct {
	Start    time.Time `json:"start"`
	End      time.Time `json:"end"`
	Value    any       `json:"value" doc:"same format as the point's value"`
	Estimate bool      `json:"estimate,omitempty" doc:"value is an estimate, and so are delta and change"`
	Count    int64     `json:"count"`
	Delta    any       `json:"delta" doc:"the point's value minus this one; null if either is null"`
	Change   *float64  `json:"change" doc:"delta as a fraction of this value; null if this value is zero or null"`
}

// Compared is the period that an answer is compared with.
type Compared struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

func (q *Query) parseCompare(text string) error {
	switch {
	case text == "":
	case text != comparePrevious:
		return wrong("compare", "unknown value %q; use %s", text, comparePrevious)
	case q.from.kind == 0:
		return wrong("compare", "requires from; a range without a start has no previous period")
	default:
		q.Compare = true
	}
	return nil
}

// before is the plan of the period before, and how far each start moved.
func (q *Query) before(now Plan, p Progress, clock time.Time) (Plan, func(Point) time.Time, error) {
	to := now.To
	if to == endOfTime {
		to = q.endOf(p, clock)
	}
	plan := Plan{Watermark: now.Watermark}
	var err error
	counterpart := func(Point) time.Time { return time.Time{} } // window=all: there is one point
	switch {
	case q.unit != nil:
		if plan, err = q.unitsBefore(now, p); err == nil {
			at := make(map[event.UnixMilli]event.UnixMilli, len(now.Spans))
			for i, s := range now.Spans {
				at[s.From] = plan.Spans[i].From
			}
			counterpart = func(pt Point) time.Time { return at[event.UnixMilli(pt.Start.UnixMilli())].Time() }
		}
	case q.Window == WindowAll:
		length := time.Duration(to-now.From) * time.Millisecond
		whole := func(t event.UnixMilli) event.UnixMilli { return window.Floor(t, q.finestKept(t, p.Watermark).Size) }
		// Where only longer windows are left, the period begins earlier. It ends earlier too, so that it is as long as the range.
		if len(now.cuts) > 0 { // the range needs subtotals, so the period before is read in the same way
			plan.From, plan.To = now.From.Add(-length), now.From
			if q.cover(&plan, q.def.tiles, plan.From, plan.To) {
				plan.Segments = q.counting(plan.Segments, p)
				break
			}
		}
		plan.From = whole(now.From.Add(-length))
		plan.To = plan.From.Add(length)
		if end := whole(plan.To); end > plan.From {
			plan.To = end
		}
		plan.Segments = q.counting(tile(nil, q.def.tiles, plan.From, plan.To), p)
		err = q.allKept(plan.Segments, p.Watermark)
	default:
		w, _ := q.def.window(q.Window)
		if w.Trails() {
			return plan, nil, wrong("compare", "window %s is a sliding window, so it has no previous period", w.Name)
		}
		from := now.From
		if len(now.Segments) > 0 {
			from = now.Segments[0].From
		}
		length := time.Duration(to-from) * time.Millisecond
		length = (length + w.Advance - 1) / w.Advance * w.Advance
		plan.From, plan.To = from.Add(-length), from
		plan.Segments = []Segment{{w, plan.From, plan.To}}
		counterpart = func(pt Point) time.Time { return pt.Start.Add(-length) }
		err = q.allKept(plan.Segments, p.Watermark)
	}
	if wrongParam, ok := IsParam(err); ok {
		err = wrong("compare", "cannot read the previous period: %s", wrongParam.Detail)
	}
	return plan, counterpart, err
}

// unitsBefore are as many units of the calendar as the plan has, right before them.
func (q *Query) unitsBefore(now Plan, p Progress) (Plan, error) {
	plan := Plan{Watermark: now.Watermark}
	if len(now.Spans) == 0 {
		return plan, nil
	}
	start := now.Spans[0].From.Time().In(q.zone)
	spans := make([]Span, len(now.Spans))
	for i := len(spans) - 1; i >= 0; i-- {
		start = q.unit.floor(start.Add(-time.Minute))
		spans[i] = q.span(start)
		if err := q.composed(spans[i], p.Watermark); err != nil {
			return plan, err
		}
	}
	plan.Spans = spans
	q.coverSpans(&plan, p)
	plan.From, plan.To = spans[0].From, spans[len(spans)-1].To
	return plan, nil
}

func (q *Query) allKept(segments []Segment, watermark event.UnixMilli) error {
	for _, s := range segments {
		if err := q.kept(s, watermark); err != nil {
			return err
		}
	}
	return nil
}

// withFallen adds a point without events for each stored window that has begun, and has events only in the earlier
// period. Comparisons by the calendar do that themselves, but can't pair windows that overlap.
func (q *Query) withFallen(series, before []Series, earlier Plan) []Series {
	length := earlier.To.Time().Sub(earlier.From.Time())
	byStart := func(a, b Point) int { return a.Start.Compare(b.Start) }
	for _, was := range before {
		i := slices.IndexFunc(series, func(s Series) bool { return maps.Equal(s.Labels, was.Labels) })
		if i < 0 {
			i, series = len(series), append(series, Series{Labels: was.Labels, Exponent: was.Exponent})
		}
		for _, p := range was.Points {
			zero := Point{Start: p.Start.Add(length), End: p.End.Add(length), Value: ZeroOf(q.Def.Kind)}
			zero.Final = !zero.End.Add(q.Def.Grace).After(earlier.Watermark.Time())
			at, found := slices.BinarySearchFunc(series[i].Points, zero, byStart)
			if !found && !zero.Start.After(earlier.Watermark.Time()) {
				series[i].Points = slices.Insert(series[i].Points, at, zero)
			}
		}
	}
	return slices.DeleteFunc(series, func(s Series) bool { return len(s.Points) == 0 })
}

// compare gives each point its counterpart among the earlier series.
func compare(series, earlier []Series, by []string, counterpart func(Point) time.Time, all bool) {
	type place struct {
		labels string
		start  time.Time
	}
	at := func(s *Series, start time.Time) place {
		parts := make([]string, len(by))
		for i, l := range by {
			parts[i] = s.Labels[l]
		}
		if all {
			start = time.Time{}
		}
		return place{strings.Join(parts, "\x00"), start.UTC()}
	}
	found := map[place]Point{}
	for i := range earlier {
		for _, p := range earlier[i].Points {
			found[at(&earlier[i], p.Start)] = p
		}
	}
	for i := range series {
		for n := range series[i].Points {
			p := &series[i].Points[n]
			was, ok := found[at(&series[i], counterpart(*p))]
			if !ok {
				continue
			}
			p.CompareWith(was)
		}
	}
}

// CompareWith sets the point's counterpart in an earlier period, and the difference between them.
func (p *Point) CompareWith(earlier Point) {
	p.Previous = &Previous{Start: earlier.Start, End: earlier.End, Value: earlier.Value, Count: earlier.Count,
		Estimate: earlier.Estimate}
	p.Previous.Delta, p.Previous.Change = difference(p.Value, earlier.Value)
}

// difference is a − b in the form of the values, and as a share of b.
func difference(a, b any) (delta any, change *float64) {
	switch x := a.(type) {
	case string:
		y, ok := b.(string)
		p, isA := new(big.Rat).SetString(x)
		q, isB := new(big.Rat).SetString(y)
		if !ok || !isA || !isB {
			return nil, nil
		}
		d := new(big.Rat).Sub(p, q)
		if q.Sign() != 0 {
			share, _ := new(big.Rat).Quo(d, q.Abs(q)).Float64()
			change = &share
		}
		decimals, _ := d.FloatPrec()
		return d.FloatString(decimals), change
	case int64:
		if y, ok := b.(int64); ok {
			return x - y, share(float64(x-y), float64(y))
		}
	case float64:
		if y, ok := b.(float64); ok {
			return x - y, share(x-y, y)
		}
	}
	return nil, nil
}

func share(delta, of float64) *float64 {
	if of == 0 {
		return nil
	}
	if of < 0 {
		of = -of
	}
	s := delta / of
	return &s
}
