package promql

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"weir/internal/domain/metric"
	"weir/internal/domain/window"
	"weir/internal/event"
	"weir/views/query"
)

const (
	// aliveWindows is how far back a series is looked for that has no rows any more, and after how many windows a
	// counter restarts.
	aliveWindows = 60
	// leastHold is how long the newest sample of a short window holds.
	leastHold = 5 * time.Minute
)

// hold is how long the newest sample of a series holds, unless another one or the end of the series comes before.
func hold(w window.Window) time.Duration { return max(leastHold, w.Advance) }

// sample is a value at a time, in Unix milliseconds.
type sample struct {
	at int64
	v  float64
}

// line is one series with its samples, oldest first. Where it has a gap it has a stale marker.
type line struct {
	labels  labels.Labels
	samples []sample
}

// notes are what whoever asked should know of an answer.
type notes []string

// lines reads what a selection has between two times, both inclusive.
func (r *reader) lines(ctx context.Context, s *selection, from, to event.UnixMilli) ([]line, notes, error) {
	defer r.rowMemory.Release()
	var told notes
	w := s.window
	if oldest := r.watermark.Add(-w.Retention); w.Fixed() && from < oldest {
		told = append(told, fmt.Sprintf("window %s of %s is kept for %s, back to %s; use a coarser window to see older data",
			w.Name, s.form.of.Name, window.FormatSpan(w.Retention), oldest.Time().Format(time.RFC3339)))
		from = oldest
	}
	if since := r.countedSince(s); since > from && since > r.watermark.Add(-w.Retention) {
		told = append(told, fmt.Sprintf("window %s of %s has only been counted since %s; earlier values are "+
			"missing or too low", w.Name, s.form.of.Name, since.Time().Format(time.RFC3339)))
	}
	span := r.span(s, from, to)
	skipped := r.skipped
	r.isLimited = false
	series, first, err := r.readRows(ctx, s, span.read, span.end)
	if err != nil {
		return nil, told, err
	}
	told = append(told, r.warnOfEstimates(s, series)...)
	series, leftOut, err := r.withSilent(ctx, s, &span, series)
	if err != nil {
		return nil, told, err
	}
	unfinished, err := r.warnOfUnfinished(ctx, s, span, from, to)
	if err != nil {
		return nil, told, err
	}
	told = slices.Concat(told, leftOut, unfinished, r.warnOfImports(s, span, from), r.doubts)
	if n := r.skipped - skipped; n > 0 {
		told = append(told, fmt.Sprintf("skipped %d damaged rows of %s; see the server log for their keys", n, s.form.name))
	}
	if !span.counted {
		span.first = max(span.first, first)
	}
	var out []line
	unknown := 0
	for _, x := range series {
		scale, ok := s.scale(x.values)
		if !ok {
			unknown++
			continue
		}
		more, err := r.build(s, x, span, scale)
		if err != nil {
			return nil, told, err
		}
		out = append(out, more...)
	}
	if unknown > 0 {
		told = append(told, fmt.Sprintf("omitted %d series of %s: their currency isn't in ISO 4217, so amounts can't "+
			"be converted to major units", unknown, s.form.name))
	}
	return out, told, nil
}

// warnOfEstimates returns the warnings for series that were just read, if their rows have sketches or merged series.
func (r *reader) warnOfEstimates(s *selection, series []*rows) (told notes) {
	f := s.form
	if len(series) > 0 && !f.fromFacts && f.of.IsEstimated() && f.part != theEvents && f.part != theSum {
		told = append(told, "the values of "+f.name+" are estimates; GET /v1/metrics/"+f.of.Name+
			" answers from the facts where it can")
	}
	if r.isLimited {
		told = append(told, "partial result: "+f.name+" has more series than its max_series, so some are merged into "+
			metric.Other)
	}
	return told
}

// countedSince is when the selection's window began to count; 0 = always.
func (r *reader) countedSince(s *selection) (at event.UnixMilli) {
	if s.form.of == nil || s.form.alerts || s.form.fromFacts {
		return 0 // these are counted from their own tables
	}
	from := []*metric.Metric{s.form.of}
	if d := s.form.of.Derived; d != nil { // nothing is kept under its own name
		from = from[:0]
		for _, p := range slices.Concat(d.Over, d.Under) {
			from = append(from, p.Metric)
		}
	}
	for _, m := range from {
		at = max(at, r.progress.Definitions.Since(m, s.window.Name))
	}
	if at == metric.NotYet {
		return r.watermark
	}
	return at
}

// span is a run of windows, by their starts: what is read, and what has samples. The ends are exclusive.
type span struct {
	read, first, end event.UnixMilli
	shown            int64 // samples before this are left out
	counted          bool  // there were rows before the span
}

// span finds the windows whose ends lie between two times and which are finished.
func (r *reader) span(s *selection, from, to event.UnixMilli) span {
	w := s.window
	if !w.Fixed() { // one row for all time, read at the watermark
		if r.watermark < from || r.watermark > to {
			return span{}
		}
		return span{read: 0, end: 1, first: r.watermark, shown: int64(from)}
	}
	size := event.UnixMilli(w.Size.Milliseconds())
	first := ceil(from-size, w.Advance)
	end := window.Floor(min(to, r.finishedUntil(w))-size, w.Advance).Add(w.Advance)
	out := span{read: first, first: first, end: end, shown: int64(from)}
	if s.form.dense() {
		period := aliveWindows * w.Advance
		out.read = max(0, window.Floor(first, period).Add(-period))
		out.first = out.read
		if s.form.counter {
			out.first = max(0, window.Floor(first, period))
		}
	}
	return out
}

func ceil(t event.UnixMilli, step time.Duration) event.UnixMilli {
	if f := window.Floor(t, step); f != t {
		return f.Add(step)
	}
	return t
}

// scale is what values are divided by: money goes from minor to major units. It is false where that is not known.
func (s *selection) scale(values []string) (float64, bool) {
	if s.form.of.Unit != metric.Money || s.form.part == theEvents {
		return 1, true
	}
	for n, i := range s.keep {
		if s.form.of.Labels[i] == currencyKey {
			if digits := query.Exponent(values[n]); digits != nil {
				return math.Pow10(*digits), true
			}
		}
	}
	return 0, false
}

// build makes the series of one label set: several where it has quantiles or ranks.
func (r *reader) build(s *selection, x *rows, span span, scale float64) ([]line, error) {
	switch s.form.part {
	case theQuantiles:
		return r.quantiles(s, x, span, scale)
	case theTop:
		return r.ranks(s, x, span)
	}
	at := make([]point, 0, len(x.list))
	for i := range x.list {
		p, ok, err := s.point(&x.list[i], scale)
		if err != nil {
			return nil, err
		}
		if ok {
			at = append(at, p)
		}
	}
	samples, err := r.spread(s, at, span)
	if err != nil || len(samples) == 0 {
		return nil, err
	}
	return r.appendLine(nil, line{s.labels(x.values), samples})
}

// appendLine charges for the labels of a series, which can repeat a long matcher. Its samples are already charged.
func (r *reader) appendLine(to []line, l line) ([]line, error) {
	return append(to, l), r.memory.Add(2*seriesBytes + int(l.labels.ByteSize()))
}

// point is the value of one window.
type point struct {
	start event.UnixMilli
	v     float64
}

func (s *selection) point(row *row, scale float64) (p point, ok bool, err error) {
	p.start = row.start
	if row.answered != nil && s.form.part != theEvents {
		p.v = answeredValue(row.answered, scale)
		return p, true, nil
	}
	switch s.form.part {
	case theEvents:
		p.v = float64(row.count)
	case theSum:
		p.v = float64(row.sum) / s.form.of.Scale() / scale
	case theRatio:
		if row.count == 0 {
			return p, false, nil
		}
		p.v = float64(row.sum) / float64(row.count) / s.form.of.Derived.Scale() / scale
	default:
		switch s.form.of.Kind {
		case metric.Count:
			p.v = float64(row.count)
		case metric.Sum:
			p.v = float64(row.sum) / s.form.of.Scale() / scale
		default:
			n, err := s.form.of.Number(row.cell)
			p.v = float64(n) / scale
			return p, true, err
		}
	}
	return p, true, nil
}

func (r *reader) quantiles(s *selection, x *rows, span span, scale float64) ([]line, error) {
	wanted := make([]float64, len(s.quantiles))
	for i, q := range s.quantiles {
		wanted[i] = q.at
	}
	points := make([][]point, len(wanted))
	for _, row := range x.list {
		if row.answered != nil {
			for i, at := range wanted {
				if v, ok := row.answered.Quantiles[quantileKey(at)]; ok {
					points[i] = append(points[i], point{row.start, v / scale})
				}
			}
			continue
		}
		values, err := metric.QuantilesOf(row.cell, wanted...)
		if err != nil {
			return nil, err
		}
		for i, v := range values {
			points[i] = append(points[i], point{row.start, v / s.form.of.Scale() / scale})
		}
	}
	var out []line
	for i, q := range s.quantiles {
		samples, err := r.spread(s, points[i], span)
		if err != nil {
			return nil, err
		}
		if len(samples) == 0 {
			continue
		}
		if out, err = r.appendLine(out, line{s.labels(x.values, labelQuantile, q.text), samples}); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// topShown is how many values of a top-k metric have a series in one window.
const topShown = 20

func (r *reader) ranks(s *selection, x *rows, span span) ([]line, error) {
	points := map[string][]point{}
	var order []string
	for _, row := range x.list {
		for i, e := range row.cell.GetTop() {
			if i == topShown {
				break
			}
			if !s.allows(e.Value) {
				continue
			}
			if points[e.Value] == nil {
				if r.series--; r.series < 0 {
					return nil, errTooManySeries
				}
				order = append(order, e.Value)
			}
			points[e.Value] = append(points[e.Value], point{row.start, float64(e.Count)})
		}
	}
	var out []line
	for _, v := range order {
		samples, err := r.spread(s, points[v], span)
		if err != nil {
			return nil, err
		}
		if len(samples) == 0 {
			continue
		}
		if out, err = r.appendLine(out, line{s.labels(x.values, labelValue, v), samples}); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (s *selection) allows(value string) bool {
	for _, m := range s.values {
		if !m.Matches(value) {
			return false
		}
	}
	return true
}
