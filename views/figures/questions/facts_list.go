package questions

import (
	"context"
	"maps"
	"time"

	"weir/internal/domain/access"
	"weir/internal/domain/metric"
	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/figures"
	"weir/views/query"
	"weir/views/route"
	"weir/views/route/bodies"
)

func (s *Routes) registerFacts(r route.Router) {
	route.Add(r, access.Viewer, route.Op{ID: "list-facts", Path: "GET /v1/facts", Tag: "metrics",
		Summary: "List the tables, fields and metrics that questions can use", Errors: []int{503}}, s.listFacts)
	route.Add(r, access.Viewer, route.Op{ID: "query-facts", Path: "GET /v1/facts/{table}", Tag: "metrics",
		Reveals: "where",
		Follows: route.OnOrders,
		Queued:  true, Summary: "Filter, group and sort orders, items or events", Errors: []int{404, 422, 503},
		Description: "Money is grouped by currency unless it is converted. A query that needs too much memory or time " +
			"gets a 422 that says how to narrow it."}, s.queryFacts)
	route.Add(r, access.Viewer, route.Op{ID: "propose-metric", Path: "GET /v1/metrics/{name}/definition",
		Tag: "metrics", Summary: "Get the definition that turns a question into a windowed metric",
		Errors: []int{404, 422}}, s.proposeMetric)
	route.Add(r, access.Viewer, route.Op{ID: "explain-change", Path: "GET /v1/metrics/{name}/why", Tag: "metrics",
		Reveals: "where",
		Follows: route.OnOrders,
		Queued:  true, Summary: "Explain how a metric changed between two periods", Errors: []int{404, 422, 503}},
		s.explainChange)
}

// FactCatalogue is the response body of GET /v1/facts.
type FactCatalogue struct {
	Tables        []FactTable          `json:"tables"`
	Figures       []FigureInfo         `json:"figures"`
	Bridge        []figures.BridgeLine `json:"bridge" doc:"the sum from sales to the money captured; empty if the shop has redefined one of its metrics"`
	FirstOrder    *time.Time           `json:"first_order" doc:"null without orders"`
	LastOrder     *time.Time           `json:"last_order" doc:"null without orders"`
	KeptSince     *time.Time           `json:"kept_since" doc:"older orders may have been deleted; null if none were"`
	Partial       bool                 `json:"partial" doc:"weir is still loading the orders"`
	DisputeLimits map[string]float64   `json:"dispute_limits" doc:"the shop's limit for dispute_rate by card brand, from 0 to 1"`
	Meta          query.Meta           `json:"meta"`
}

// FactTable describes one table of facts.
type FactTable struct {
	Name   string      `json:"name"`
	Fields []FactField `json:"fields"`
}

// FactField describes a field that questions can filter, group and sort by.
type FactField struct {
	Name     string `json:"name"`
	Help     string `json:"help"`
	Kind     string `json:"kind" doc:"text, flag, number, money, time or duration"`
	Personal bool   `json:"personal" doc:"roles that see masks can only count its values, and compare them with masks"`
}

// FigureInfo describes a figure that GET /v1/metrics/{name} can answer from the facts.
type FigureInfo struct {
	Name        string      `json:"name"`
	Title       string      `json:"title" doc:"what people call it"`
	Description string      `json:"description"`
	Kind        metric.Kind `json:"kind"`
	Unit        string      `json:"unit"`
	Quantile    *float64    `json:"quantile,omitempty" doc:"of a minimum (0), percentile or maximum (1): the one that is its value"`
	Table       string      `json:"table" doc:"the table that it counts; for a ratio, that of its numerator"`
	Fields      []string    `json:"fields" doc:"the fields for by and where"`
	Live        bool        `json:"live" doc:"it is also a windowed metric"`
	Listed      bool        `json:"listed" doc:"offer it on its own; the others are replaced, or are details of another metric"`
	ReplacedBy  string      `json:"replaced_by,omitempty" doc:"if it is kept for compatibility, the metric to offer instead"`
	Stock       bool        `json:"stock,omitempty" doc:"it is a backlog, which only has a present value: ask without from"`
	Normal      bool        `json:"normal,omitempty" doc:"it can have a normal range, unless a field that changes later filters it"`
}

type factCatalogueOutput struct{ Body FactCatalogue }

func (s *Routes) listFacts(ctx context.Context, in *route.Freshness) (*factCatalogueOutput, error) {
	r, err := s.Open(ctx)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	schema, extent, set := r.Source.Schema(), r.Source.Extent(), s.Catalogue.Set()
	out := FactCatalogue{FirstOrder: bodies.Instant(extent.First), LastOrder: bodies.Instant(extent.Last),
		KeptSince: bodies.Instant(extent.KeptSince), Partial: extent.Partial, DisputeLimits: map[string]float64{},
		Bridge: figures.Bridge(set)}
	if out.Meta, err = r.fresh(*in); err != nil {
		return nil, err
	}
	maps.Copy(out.DisputeLimits, s.DisputeLimits)
	all := s.describe(schema, set)
	out.Tables, out.Figures = all.tables, all.figures
	return &factCatalogueOutput{out}, nil
}

// described has the tables and figures of a schema and a set of metrics. It is never modified.
type described struct {
	schema  *facts.Schema
	set     *metric.Set
	tables  []FactTable
	figures []FigureInfo
}

// describe repeats its last result if it can, because every open page asks for it each second.
func (s *Routes) describe(schema *facts.Schema, set *metric.Set) *described {
	if last := s.overview.described.Load(); last != nil && last.schema == schema && last.set == set {
		return last
	}
	out := &described{schema: schema, set: set}
	for _, t := range facts.Tables {
		table := FactTable{Name: t.String()}
		for _, c := range scan.Fields(schema, t) {
			table.Fields = append(table.Fields, FactField{c.Name, c.Help, string(c.Kind), c.Personal})
		}
		out.tables = append(out.tables, table)
	}
	for _, f := range figures.All(set) {
		out.figures = append(out.figures, FigureInfo{Name: f.Name, Description: f.Help, Kind: f.Kind, Unit: f.Unit,
			Table: f.Over[0].Table.String(), Fields: f.Fields(schema), Live: set.Lookup(f.Name) != nil,
			Quantile: f.Quantile, Stock: f.IsStock, Normal: f.LaterField(set, nil) == "",
			Title: figures.Title(f.Name), Listed: figures.IsListed(set, f.Name), ReplacedBy: figures.ReplacedBy(set, f.Name)})
	}
	s.overview.described.Store(out)
	return out
}
