package questions

import (
	"encoding/json"
	"slices"
	"strings"

	"weir/internal/domain/metric"
	"weir/views/figures"
	"weir/views/query"
	"weir/views/route"
	"weir/views/route/personal"
)

func maskLabels(m *personal.Mask, labels map[string]string) map[string]string {
	out := make(map[string]string, len(labels))
	for name, value := range labels {
		out[name] = m.Label(name, value)
	}
	return out
}

// metricTable has a row for each point, and of top-k metrics for each of its entries.
type metricTable struct{ *query.Answer }

func tableOfMetric(a *query.Answer) *route.Table {
	return &route.Table{Columns: metricTable{a}.columns(), Each: metricTable{a}.each, KeepsZone: true}
}

func (m metricTable) labels() []string {
	if len(m.Series) == 0 {
		return nil
	}
	var names []string
	for name := range m.Series[0].Labels {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// shape tells which columns the points fill.
func (m metricTable) shape() (quantiles []string, named, compared bool) {
	for _, s := range m.Series {
		for _, p := range s.Points {
			compared = compared || p.Previous != nil
			named = named || slices.ContainsFunc(p.Top, func(e query.TopEntry) bool { return e.Name != "" })
			for q := range p.Quantiles {
				if !slices.Contains(quantiles, q) {
					quantiles = append(quantiles, q)
				}
			}
		}
	}
	slices.Sort(quantiles)
	return quantiles, named, compared
}

func (m metricTable) columns() []string {
	out := append(m.labels(), "start", "end", "value", "count", "final", "late")
	if m.Unit == metric.Money {
		out = append(out, "exponent")
	}
	quantiles, named, compared := m.shape()
	for _, q := range quantiles {
		out = append(out, "q"+q)
	}
	if m.Kind == metric.Top {
		out = append(out, "entry", "entry_count", "entry_error")
	}
	if compared {
		out = append(out, "previous_start", "previous_value", "delta", "change")
	}
	if named {
		out = append(out, "entry_name")
	}
	if m.Converted != nil {
		out = append(out, "converted_count", "converted_of", "missing_rates")
	}
	if m.HasEstimates() {
		out = append(out, "estimate")
	}
	return out
}

func (m metricTable) each(row func(cells []any, line any) error) error {
	names := m.labels()
	quantiles, named, compared := m.shape()
	hasEstimates := m.HasEstimates()
	for _, s := range m.Series {
		for _, p := range s.Points {
			line := query.Row{Labels: s.Labels, Exponent: s.Exponent, Point: p}
			entries := []query.TopEntry{{}}
			if len(p.Top) > 0 {
				entries = p.Top
			}
			for i, e := range entries {
				if m.Kind == metric.Top {
					line.Top = p.Top[i:min(i+1, len(p.Top))]
				}
				cells := make([]any, 0, len(names)+12)
				for _, name := range names {
					cells = append(cells, s.Labels[name])
				}
				cells = append(cells, p.Start, p.End, m.value(&s, p.Value), p.Count, p.Final, p.Late)
				if m.Unit == metric.Money {
					cells = append(cells, route.Decimals{Exponent: s.Exponent})
				}
				for _, q := range quantiles {
					cells = append(cells, m.quantile(&s, p.Quantiles[q]))
				}
				if m.Kind == metric.Top {
					cells = append(cells, e.Value, e.Count, e.Error)
				}
				if compared {
					cells = append(cells, m.previousCells(&s, p.Previous)...)
				}
				if named {
					cells = append(cells, e.Name)
				}
				if c := m.Converted; c != nil {
					cells = append(cells, c.Count, c.Of, strings.Join(c.Missing, " "))
				}
				if hasEstimates {
					cells = append(cells, p.HasEstimate())
				}
				if err := row(cells, line); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// value is a point's value as a cell. Sums are texts in JSON, since they may pass 2^53.
func (m metricTable) value(s *query.Series, v any) any {
	if m.Unit == metric.Money {
		return route.Amount{Minor: v, Exponent: s.Exponent}
	}
	if text, ok := v.(string); ok {
		return json.Number(text)
	}
	return v
}

func (m metricTable) quantile(s *query.Series, v float64) any {
	if m.Unit == metric.Money {
		return m.value(s, figures.Integer(v))
	}
	return v
}

func (m metricTable) previousCells(s *query.Series, p *query.Previous) []any {
	if p == nil {
		return make([]any, 4)
	}
	return []any{p.Start, m.value(s, p.Value), m.value(s, p.Delta), p.Change}
}
