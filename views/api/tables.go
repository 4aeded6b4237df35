package api

import (
	"encoding/json"
	"slices"
	"strings"

	"weir/topology/metric"
	"weir/views/panels"
	"weir/views/query"
	"weir/views/search"
)

// The lists that can be had as tables.

// tableOf is a body as a table; nil where it is none.
func tableOf(v any) tabular {
	switch v := v.(type) {
	case *query.Answer:
		return metricTable{v}
	case FactRows:
		return v.table()
	case AlertList:
		return listTable[search.Summary]{v.Next, alertColumns, v.Alerts, alertCells}
	case CaseList:
		return listTable[CaseSummary]{v.Next, caseColumns, v.Cases, caseCells}
	case OrderList:
		return v.table()
	case Timeline:
		columns := slices.Concat(timelineColumns, attributeColumns(), []string{"undone"})
		return listTable[TimelineEntry]{v.Next, columns, v.Entries, func(e *TimelineEntry) []any {
			return slices.Concat(timelineCells(e), attributeCells(e.Attributes), []any{e.Undone})
		}}
	case revisionList:
		return listTable[Revision]{v.Next, revisionColumns, v.Revisions, revisionCells}
	case Rules:
		return listTable[Rule]{v.Next, ruleColumns, v.Rules, ruleCells}
	case Definitions:
		return listTable[Definition]{v.Next, definitionColumns, v.Metrics, definitionCells}
	case Monitors:
		return listTable[CurrentMonitor]{v.Next, monitorColumns, v.Monitors, monitorCells}
	case PanelList:
		return listTable[panels.Panel]{v.Next, panelColumns, v.Panels, panelCells}
	case AuditList:
		return listTable[AuditRecord]{v.Next, auditColumns, v.Records, auditCells}
	case EntityList:
		return listTable[EntityRef]{v.Next, entityColumns, v.Entities, func(e *EntityRef) []any { return []any{e.Entity} }}
	}
	return nil
}

// listTable has a row for each item of a page.
type listTable[T any] struct {
	cursor string // of the page after
	names  []string
	items  []T
	cells  func(*T) []any // in the order of names
}

func (l listTable[T]) next() string      { return l.cursor }
func (l listTable[T]) columns() []string { return l.names }
func (l listTable[T]) each(row func(cells []any, line any) error) error {
	for i := range l.items {
		if err := row(l.cells(&l.items[i]), &l.items[i]); err != nil {
			return err
		}
	}
	return nil
}

// metricTable has a row for each point, and of top-k metrics for each of its entries.
type metricTable struct{ *query.Answer }

func (m metricTable) next() string { return "" }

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
	return out
}

func (m metricTable) each(row func(cells []any, line any) error) error {
	names := m.labels()
	quantiles, named, compared := m.shape()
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
					cells = append(cells, decimals{s.Exponent})
				}
				for _, q := range quantiles {
					cells = append(cells, p.Quantiles[q])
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
		return amount{v, s.Exponent}
	}
	if text, ok := v.(string); ok {
		return json.Number(text)
	}
	return v
}

func (m metricTable) previousCells(s *query.Series, p *query.Previous) []any {
	if p == nil {
		return make([]any, 4)
	}
	return []any{p.Start, m.value(s, p.Value), m.value(s, p.Delta), p.Change}
}

var alertColumns = []string{"id", "rule", "title", "entity", "severity", "score", "case_score", "typology", "status", "snoozed_until", "assignee", "episode", "shadow",
	"held", "started", "last", "hits", "orders", "at_risk_amount", "at_risk_currency", "at_risk_exponent", "reason", "revision"}

func alertCells(a *search.Summary) []any {
	cells := []any{a.ID, a.Rule, a.Title, a.Entity, a.Severity, a.Score, a.CaseScore, a.Typology, a.Status, a.SnoozedUntil, a.Assignee, a.Episode,
		a.Shadow, a.Held, a.Started, a.Last, a.Hits, a.Orders}
	return append(append(cells, moneyCells(a.AtRisk)...), a.Reason, a.Revision)
}

var timelineColumns = []string{"time", "arrived_at", "kind", "what", "order_id", "alert", "rule", "title", "severity", "author", "reason", "source", "reference", "amount",
	"currency", "exponent", "topic", "partition", "offset", "event_id"}

func timelineCells(e *TimelineEntry) []any {
	cells := []any{e.Time, e.ArrivedAt, e.Kind, e.What, e.OrderID, e.Alert, e.Rule, e.Title, e.Severity, e.Author, e.Reason, e.Source, e.Reference}
	cells = append(cells, moneyCells(e.Amount)...)
	if e.Place == nil {
		return append(cells, nil, nil, nil, nil)
	}
	return append(cells, e.Place.Topic, int64(e.Place.Partition), e.Place.Offset, e.Place.ID)
}

var revisionColumns = []string{"revision", "at", "author", "comment", "effects"}

func revisionCells(r *Revision) []any {
	effects := make([]string, len(r.Effects))
	for i, e := range r.Effects {
		effects[i] = e.Kind + " " + e.ID + " " + e.Change
	}
	return []any{r.Revision, r.At, r.Author, r.Comment, strings.Join(effects, "; ")}
}

var ruleColumns = []string{"id", "title", "state", "version", "severity", "score", "kind", "entity", "typology", "author", "changed_at", "reason", "text"}

func ruleCells(r *Rule) []any {
	return []any{r.ID, r.Title, r.State, r.Version, r.Severity, r.Score, r.Kind, r.Entity, r.Typology, r.Author,
		r.ChangedAt, r.Reason, r.Text}
}

var definitionColumns = []string{"name", "description", "kind", "unit", "on", "labels", "windows", "version", "author",
	"changed_at", "text"}

func definitionCells(d *Definition) []any {
	return []any{d.Name, d.Description, string(d.Kind), d.Unit, d.On, strings.Join(d.Labels, ","),
		strings.Join(d.Windows, ","), d.Version, d.Author, d.ChangedAt, d.Text}
}

var monitorColumns = []string{"id", "title", "metric", "where", "when", "limit", "for", "severity", "problem",
	"version", "author", "changed_at", "text"}

func monitorCells(m *CurrentMonitor) []any {
	return []any{m.ID, m.Title, m.Metric, strings.Join(m.Where, ","), m.When, m.Limit, m.For, m.Severity, m.Problem,
		m.Version, m.Author, m.ChangedAt, m.Text}
}

var panelColumns = []string{"id", "title", "metric", "where", "by", "compare", "quantile", "worse"}

func panelCells(p *panels.Panel) []any {
	return []any{p.ID, p.Title, p.Metric, strings.Join(p.Where, ","), strings.Join(p.By, ","), p.Compare, p.Quantile,
		p.Worse}
}

var entityColumns = []string{"entity"}
