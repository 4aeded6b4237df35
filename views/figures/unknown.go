package figures

import (
	"context"
	"math"
	"slices"

	"weir/internal/domain/metric"
	"weir/views/facts"
	"weir/views/query"
)

const customer = "customer"

var needsCustomer = []string{"customer_id", "customer_type", "first_order_month", "months_since_first_order"}

// droppable returns the column behind a field if the archive may have dropped its values, and otherwise "".
func (r *Reader) droppable(t facts.Table, field string) string {
	schema := r.Source.Schema()
	switch i := schema.Index(t, field); {
	case slices.Contains(needsCustomer, field):
		return customer
	case i >= 0 && schema.Columns[t][i].Personal:
		return field
	}
	return ""
}

// coverage returns a query for each droppable column behind the term or the other fields. Its values are the number of
// rows that the term might count, how many of them have the column, and the time of the latest that doesn't.
func (r *Reader) coverage(t Term, base facts.Query, fields ...string) map[string]facts.Query {
	q := facts.Query{Table: t.Table, Time: t.Time, Period: base.Period, Zone: base.Zone, Window: base.Window}
	isDroppable := func(field string) bool { return r.droppable(t.Table, field) != "" }
	for _, c := range t.Where {
		fields = addOnce(fields, c.Field)
		if !slices.ContainsFunc(facts.FieldsIn(c.Field), isDroppable) {
			q.Where = append(q.Where, c)
		}
	}
	queries := map[string]facts.Query{}
	for _, field := range facts.FieldsIn(addOnce(fields, t.Field)...) {
		if column := r.droppable(t.Table, field); column != "" {
			q.Values = []facts.Value{{Aggregate: facts.Aggregate{Function: facts.Count}},
				{Aggregate: facts.Aggregate{Function: facts.Count, Field: column}},
				{Aggregate: facts.Aggregate{Function: facts.Max, Field: t.Time,
					Where: []facts.Condition{is(column, metric.None)}}}}
			queries[column] = q
		}
	}
	return queries
}

// Loss describes the archived rows that lack a field. They may also never have had it.
type Loss struct {
	Field string
	Until int64   // a time after all such rows, or 0 if there are none
	Share float64 // of the archived rows
}

// Loss returns what the archive lacks for a figure in the period, zone and groups of a query.
func (r *Reader) Loss(ctx context.Context, f Figure, in facts.Query) (loss Loss, _ error) {
	if in.Period.From >= r.ArchivedBefore {
		return loss, nil
	}
	if in.Period.To == 0 || in.Period.To > r.ArchivedBefore {
		in.Period.To = r.ArchivedBefore
	}
	for _, t := range f.Terms() {
		for column, q := range r.coverage(t, in, addOnce(in.By, f.Of)...) {
			result, err := r.Scan(ctx, q)
			if err != nil {
				return loss, err
			}
			if v := result.Groups[0].Values; v[1] < v[0] {
				if loss.Until = max(loss.Until, int64(v[2])+1); 1-v[1]/v[0] > loss.Share {
					loss.Field, loss.Share = column, 1-v[1]/v[0]
				}
			}
		}
	}
	return loss, nil
}

// markUnknown adds unknown points for the windows in which no row has a field that the figure needs, because a missing
// point means zero. When it reads an earlier period, it also adds them to the series of the later one.
func (r *reading) markUnknown(ctx context.Context, later []query.Series) error {
	var by []string
	if len(later) > 0 { // otherwise the series (none) shows the gap
		by = r.by
	}
	for i, t := range r.figure.Terms() {
		for column, q := range r.reader.coverage(t, r.query, by...) {
			result, err := r.reader.Scan(ctx, q)
			if err != nil {
				return err
			}
			// A shop's own field may well be empty for all recent orders.
			blind := slices.DeleteFunc(slices.Clone(result.Groups), func(g facts.Group) bool {
				v := g.Values
				return v[0] == 0 || v[1] > 0 || column != customer && int64(v[2]) >= r.reader.ArchivedBefore
			})
			all := r.allLabels(later)
			if len(blind)*len(all) > 2*query.MaxPoints { // a series may be in both periods
				return errTooManyPoints
			}
			for _, g := range blind {
				for _, labels := range all {
					if c := &r.tallies(labels, facts.Period{From: g.Start, To: g.End})[i]; c.rows == 0 {
						c.value = math.NaN()
					}
				}
			}
		}
	}
	return nil
}

// allLabels returns the labels of the reading's series and the given ones or, if there are none, unknown labels.
func (r *reading) allLabels(more []query.Series) (all []map[string]string) {
	for _, s := range r.series {
		all = append(all, s.labels)
	}
	for _, s := range more {
		all = append(all, s.Labels)
	}
	if all != nil {
		return all
	}
	labels := map[string]string{}
	for _, name := range r.query.By {
		if labels[name] = metric.None; name == facts.Currency && r.converted != nil {
			labels[name] = r.converted.Currency
		}
	}
	return append(all, labels)
}
