package figures

import (
	"context"
	"maps"
	"slices"

	"weir/internal/figures/facts"
	"weir/topology/metric"
	"weir/views/query"
)

const productID = "product_id"

// nameProducts fills in the names of an answer's products. The shop's catalogue comes first, and then the name in the
// period's latest order.
func (q *question) nameProducts(ctx context.Context, r *Reader, a *query.Answer, period facts.Period) error {
	unnamed := map[string][]*string{}
	name := func(id string, into *string) {
		if q.Catalogue.ProductName != nil {
			*into = q.Catalogue.ProductName(id)
		}
		if *into == "" && id != "" && id != metric.None {
			unnamed[id] = append(unnamed[id], into)
		}
	}
	for i, s := range a.Series {
		name(s.Labels[productID], &a.Series[i].Name)
		for _, p := range s.Points {
			for n := 0; n < len(p.Top) && q.figure.Of == productID; n++ {
				name(p.Top[n].Value, &p.Top[n].Name)
			}
		}
	}
	if len(unnamed) == 0 {
		return nil
	}
	terms := q.figure.Where(q.Where).Terms()
	names := facts.Query{Table: facts.Items, Time: terms[len(terms)-1].Time, Period: period,
		By: []string{productID, "product"}, Sort: []string{"last"},
		Values: []facts.Value{{Name: "last", Aggregate: facts.Aggregate{Function: facts.Max, Field: facts.CreatedAt}}}}
	if len(unnamed) <= query.MaxTop {
		names.Where = []facts.Condition{is(productID, slices.Sorted(maps.Keys(unnamed))...)}
	}
	result, err := r.Scan(ctx, names)
	for _, g := range result.Groups {
		for _, into := range unnamed[g.Labels[0]] {
			if g.Labels[1] != g.Labels[0] {
				*into = g.Labels[1]
			}
		}
	}
	return err
}

// ExactTops returns a copy of the stream's answer in which top lists are exact wherever the facts cover the window.
func (s Sources) ExactTops(ctx context.Context, req Request, a *query.Answer) (*query.Answer, error) {
	q, err := s.parse(req)
	if err != nil || !q.hasFigure || len(a.Series) == 0 {
		return a, err
	}
	r, err := s.Facts()
	if err != nil {
		return a, err
	}
	period := spanOf(a)
	exact, err := q.readFacts(ctx, r, part{period: period, window: a.Window})
	if err != nil {
		return a, err
	}
	loss, err := r.Loss(ctx, q.figure.Where(q.Where), facts.Query{Period: period, Zone: q.zone, By: q.by})
	if err != nil {
		return a, err
	}
	out, points := *a, pointsOf(exact)
	out.Series = slices.Clone(a.Series)
	for i, series := range out.Series {
		out.Series[i].Points = slices.Clone(series.Points)
		for n, p := range series.Points {
			start := p.Start.UnixMilli()
			e, ok := points[placeOf(a, series, start)]
			if ok && start >= loss.Until && (r.covers(start) || e.Count == p.Count) {
				p.Top = e.Top
			}
			out.Series[i].Points[n].Top = slices.Clone(p.Top)
		}
	}
	return &out, q.nameProducts(ctx, r, &out, period)
}

// spanOf returns the period from an answer's first point to its last.
func spanOf(a *query.Answer) facts.Period {
	span := facts.Period{From: a.Series[0].Points[0].Start.UnixMilli()}
	for _, s := range a.Series {
		span.From = min(span.From, s.Points[0].Start.UnixMilli())
		span.To = max(span.To, s.Points[len(s.Points)-1].End.UnixMilli())
	}
	return span
}
