package questions

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/internal/domain/expr"
	"weir/internal/lib/fair"
	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/figures"
	"weir/views/query"
	"weir/views/route"
	"weir/views/route/bodies"
)

type factsInput struct {
	Table   string   `path:"table" maxLength:"32" doc:"orders, items or events" example:"orders"`
	Values  []string `query:"value,explode" doc:"a column of the result: count (the default), sum(f), avg(f), min(f), max(f), distinct(f) or a quantile such as p95(f), where f is a field or an expression. It can have a name, conditions and a divisor, as in paid=count(if paid:true)/count" example:"sum(total)"`
	By      []string `query:"by,explode" doc:"comma-separated fields or expressions to group by. An expression can have a name, as in large=total > 100" example:"country"`
	Having  string   `query:"having" doc:"a condition on aggregates, or on the names of values, that selects rows of the result" example:"count >= 20"`
	Window  string   `query:"window" maxLength:"32" doc:"also groups by time: hour, day, week, month, quarter, year, or a duration such as 5m" example:"month"`
	Time    string   `query:"time" maxLength:"64" doc:"the field that from, to and window apply to; defaults to created_at, or to at for events"`
	Sort    []string `query:"sort,explode" doc:"comma-separated columns; a leading minus sorts in descending order"`
	Limit   int      `query:"limit" minimum:"1" maximum:"10000" default:"1000" doc:"maximum number of rows"`
	Convert bool     `query:"convert" doc:"converts money to the base currency, at each day's rate"`
	FactFilter
	route.Formats
	route.Freshness
}

// FactRows is the response body of GET /v1/facts/{table}.
type FactRows struct {
	Table     string         `json:"table"`
	Zone      string         `json:"tz"`
	Columns   []FactColumn   `json:"columns" doc:"start if there is a window, then the labels, then the values"`
	Rows      []FactRow      `json:"rows"`
	Total     int            `json:"total" doc:"the number of rows before the limit"`
	KeptSince *time.Time     `json:"kept_since" doc:"older orders may have been deleted; null if none were"`
	Partial   bool           `json:"partial" doc:"weir is still loading the orders"`
	Warnings  []string       `json:"warnings" doc:"reasons why the rows may be incomplete or inexact"`
	Notes     []query.Caveat `json:"notes,omitempty" doc:"one for each warning but meta.warning, in the same order"`
	Meta      query.Meta     `json:"meta"`
}

// FactColumn describes a column of a result.
type FactColumn struct {
	Name string `json:"name"`
	Kind string `json:"kind" doc:"text, flag, number, ratio, money, time or duration"`
	Role string `json:"role" enum:"start,label,value" doc:"where a row has it: in start, labels or values"`
}

// FactRow is one group of a result.
type FactRow struct {
	Start    *time.Time        `json:"start,omitempty" doc:"of the window"`
	Labels   map[string]string `json:"labels" doc:"written as conditions take them, with (none) for unknown"`
	Values   map[string]any    `json:"values" doc:"money is a string of minor units, a time is RFC 3339, a duration is seconds, and unknown is null"`
	Estimate bool              `json:"estimate,omitempty" doc:"its quantiles are estimates, to save memory"`
	Currency string            `json:"currency,omitempty" doc:"of the row's money"`
	Exponent *int              `json:"exponent,omitempty" doc:"decimal places of the currency"`
}

// The memory of a FactRow while it is encoded, and what each label or value adds to it.
const factRowBytes, factCellBytes = 700, 100

type factRowsOutput struct{ Body FactRows }

func (s *Routes) queryFacts(ctx context.Context, in *factsInput) (*factRowsOutput, error) {
	q, err := s.parseFacts(ctx, in)
	if err != nil {
		return nil, err
	}
	r, err := s.Open(ctx)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	meta, err := r.fresh(in.Freshness)
	if err != nil {
		return nil, err
	}
	result, err := r.Run(ctx, q)
	if err != nil {
		return nil, err
	}
	rowBytes := factRowBytes + factCellBytes*(len(q.Values)+len(result.By))
	if err := fair.Reserve(ctx, len(result.Groups)*rowBytes); err != nil {
		return nil, s.Problem(err)
	}
	if len(result.Groups) < result.Total {
		r.Warn("Only the first %d of %d rows are shown.", len(result.Groups), result.Total)
	}
	extent := r.Source.Extent()
	out := FactRows{Table: in.Table, Zone: q.Zone.String(), Columns: factColumns(r.Source.Schema(), &q, &result),
		Rows: make([]FactRow, len(result.Groups)), Total: result.Total, KeptSince: bodies.Instant(extent.KeptSince),
		Partial: extent.Partial, Warnings: append([]string{}, r.Warnings...), Meta: meta,
		Notes: figures.Notes(r.Warnings, r.Weighed)}
	labels, _ := figures.LabelNames(result.By) // parseFacts has checked them
	for i, g := range result.Groups {
		out.Rows[i] = factRow(&q, &result, labels, g)
	}
	return &factRowsOutput{out}, nil
}

func (s *Routes) parseFacts(ctx context.Context, in *factsInput) (facts.Query, error) {
	q, err := s.ParseFilter(ctx, in.FactFilter)
	if err != nil {
		return q, err
	}
	if q.Table, err = scan.ParseTable(in.Table); err != nil {
		return q, huma.Error404NotFound("there is no such table; use orders, items or events")
	}
	q.Time, q.By, q.Limit, q.Convert = in.Time, figures.Names(in.By), in.Limit, in.Convert
	if in.Window != query.WindowAll {
		q.Window = in.Window
	}
	for _, list := range in.Sort {
		if slices.Contains(in.Values, strings.TrimPrefix(list, "-")) { // a value's conditions can contain commas
			q.Sort = append(q.Sort, list)
		} else {
			q.Sort = append(q.Sort, figures.Names([]string{list})...)
		}
	}
	if len(in.Values) == 0 {
		in.Values = []string{"count"}
	}
	for _, text := range in.Values {
		v, err := scan.ParseValue(text)
		if err != nil {
			return q, s.Problem(err)
		}
		i := slices.IndexFunc(q.Values, func(other facts.Value) bool { return other.Name == v.Name })
		if i >= 0 && in.Values[i] != text {
			return q, route.WrongField("query.value", "two values are named "+v.Name+"; rename one", nil)
		}
		q.Values = append(q.Values, v)
	}
	if in.Having != "" {
		err = scan.AddHaving(&q, in.Having)
	}
	if err == nil {
		_, err = figures.LabelNames(q.By)
	}
	if err != nil {
		return q, s.Problem(err)
	}
	return q, nil
}

func factColumns(schema *facts.Schema, q *facts.Query, result *facts.Result) (columns []FactColumn) {
	if q.Window != "" {
		columns = append(columns, FactColumn{"start", string(facts.Time), "start"})
	}
	for _, entry := range result.By {
		name, source := expr.CutName(entry)
		columns = append(columns, FactColumn{name, string(scan.KindOf(schema, q.Table, source)), "label"})
	}
	for i, v := range q.Values {
		if v.IsHidden {
			continue
		}
		kind := string(result.Kinds[i])
		if v.Under != nil && result.Kinds[i] == facts.Number {
			kind = "ratio"
		}
		columns = append(columns, FactColumn{v.Name, kind, "value"})
	}
	return columns
}

func factRow(q *facts.Query, result *facts.Result, labels []string, g facts.Group) FactRow {
	row := FactRow{Labels: make(map[string]string, len(g.Labels)), Values: make(map[string]any, len(g.Values))}
	row.Estimate = result.Approximate
	if q.Window != "" {
		row.Start = new(time.UnixMilli(g.Start).In(q.Zone))
	}
	for i, name := range labels {
		row.Labels[name] = g.Labels[i]
	}
	if row.Currency = row.Labels[facts.Currency]; result.Converted != nil {
		row.Currency = result.Converted.Currency
	}
	row.Exponent = query.Exponent(row.Currency)
	for i, v := range g.Values {
		var value any = v
		switch kind := result.Kinds[i]; {
		case q.Values[i].IsHidden:
			continue
		case math.IsNaN(v) || math.IsInf(v, 0):
			value = nil
		case kind == facts.Money:
			value = figures.Integer(v)
		case kind == facts.Time:
			value = time.UnixMilli(int64(v)).In(q.Zone)
		}
		row.Values[q.Values[i].Name] = value
	}
	return row
}

// table returns the rows for CSV. Money is followed by its currency, unless a label already names it.
func (f FactRows) table() *route.Table {
	var names []string
	hasMoney := false
	for _, c := range f.Columns {
		names, hasMoney = append(names, c.Name), hasMoney || c.isAmount()
	}
	converted := hasMoney && (!slices.Contains(names, facts.Currency) ||
		slices.ContainsFunc(f.Rows, func(r FactRow) bool { return r.Currency != r.Labels[facts.Currency] }))
	if converted {
		names = append(names, "converted_to")
	}
	if hasMoney {
		names = append(names, "exponent")
	}
	hasEstimates := slices.ContainsFunc(f.Rows, func(r FactRow) bool { return r.Estimate })
	if hasEstimates {
		names = append(names, "estimate")
	}
	return route.List("", names, f.Rows, func(r *FactRow) (cells []any) {
		for _, c := range f.Columns {
			cells = append(cells, r.cell(c))
		}
		if converted {
			cells = append(cells, r.Currency)
		}
		if hasMoney {
			cells = append(cells, route.Decimals{Exponent: r.Exponent})
		}
		if hasEstimates {
			cells = append(cells, r.Estimate)
		}
		return cells
	})
}

func (c FactColumn) isAmount() bool { return c.Role == "value" && c.Kind == string(facts.Money) }

func (r *FactRow) cell(c FactColumn) any {
	switch {
	case c.Role == "start":
		return r.Start
	case c.Role == "label":
		return r.Labels[c.Name]
	case c.isAmount():
		return route.Amount{Minor: r.Values[c.Name], Exponent: r.Exponent}
	}
	return r.Values[c.Name]
}
