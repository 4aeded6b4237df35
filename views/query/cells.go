package query

import (
	"errors"
	"math"
	"net/url"
	"strconv"
	"strings"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/domain/window"
	"weir/internal/event"
)

// fill writes a cell as the point's value.
func (q *Query) fill(p *Point, c *table.Cell) error {
	p.Count = c.GetCount()
	switch q.Def.Kind {
	case metric.Quantiles:
		return q.fillQuantiles(p, c)
	case metric.Ratio:
		return errors.New("a ratio has no cells")
	}
	n, err := q.Def.Number(c)
	switch q.Def.Kind {
	case metric.Count, metric.Distinct:
		p.Value = n
	case metric.Top:
		p.Value = n
		for _, e := range c.GetTop() {
			if e.Value == metric.None || len(p.Top) == q.TopN { // as in the facts, rows without a value aren't an entry
				continue
			}
			entry := TopEntry{Value: metric.Shown(q.Def.Of, e.Value), Count: e.Count, Error: e.Error}
			if q.nameOf != nil {
				entry.Name = q.nameOf(e.Value)
			}
			p.Top = append(p.Top, entry)
		}
	default:
		p.Value = metric.FormatDecimal(n, q.Def.Decimals)
	}
	return err
}

// fillQuantiles sets the point's quantiles, minimum and maximum.
func (q *Query) fillQuantiles(p *Point, c *table.Cell) error {
	if c.GetCount() == 0 {
		return nil
	}
	values, err := metric.QuantilesOf(c, q.Quantiles...)
	if err != nil || values == nil {
		return err
	}
	scale := q.Def.Scale()
	for i := range values {
		values[i] /= scale
	}
	q.SetQuantiles(p, values)
	if c.Ranged {
		p.Min, p.Max = float64(c.Min)/scale, float64(c.Max)/scale
	}
	return nil
}

// SetQuantiles gives a point the values of the query's quantiles. Its own value is the metric's main quantile, or the
// first one if that wasn't asked for. Money is rounded to minor units.
func (q *Query) SetQuantiles(p *Point, values []float64) {
	p.Quantiles = make(map[string]float64, len(q.Quantiles))
	for i, at := range q.Quantiles {
		var shown any = values[i]
		if q.Def.Unit == metric.Money {
			values[i] = math.Round(values[i])
			shown = strconv.FormatInt(int64(values[i]), 10)
		}
		p.Quantiles[strconv.FormatFloat(at, 'g', -1, 64)] = values[i]
		if at == q.Def.MainQuantile() || i == 0 {
			p.Value = shown
		}
	}
}

// Slide returns the value of a sliding window at the given time (see Metric.SlidingValue). It adds the row's own count
// of late events, which belongs to no slice.
func Slide(m *metric.Metric, w window.Window, row *table.Cell, at event.UnixMilli) (*table.Cell, error) {
	sum, err := m.SlidingValue(w, row, at)
	if err != nil {
		return nil, err
	}
	sum.Late += row.Late
	return sum, nil
}

// escapeLabel writes a label's value as row keys have it.
func escapeLabel(v string) string {
	key := metric.Key{Labels: []string{v}}.String()
	return key[strings.LastIndexByte(key, '/')+1:]
}

// plainLabel is the inverse of escapeLabel.
func plainLabel(token string) (string, error) {
	if token == "%" { // how keys write an empty value
		return "", nil
	}
	return url.PathUnescape(token)
}
