package figures

import (
	"context"
	"slices"

	"weir/internal/domain/metric"
	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/query"
)

// NoLines starts the warning about the orders that a figure of items leaves out.
const NoLines = "Without lines, and so not in product metrics: "

// checkLines warns about the orders that a query on items would cover if they had lines. Like checkSales, it does so
// once for each range.
func (r *Reader) checkLines(ctx context.Context, q facts.Query) error {
	if q.Table != facts.Items || slices.Contains(r.checkedLines, q.Period) {
		return nil
	}
	r.checkedLines = append(r.checkedLines, q.Period)

	orders, lacking := r.ordersOfItems(q), []facts.Condition{is("quantity", metric.None)}
	some, err := r.describeOrders(ctx, orders, "total", lacking)
	if some.text == "" {
		return err
	}
	warning := NoLines + some.text + some.when
	r.Warn("%s", warning)
	if r.Now.IsZero() {
		return nil
	}

	share, err := r.shareOf(ctx, orders, "total", lacking)
	r.Weighed = append(r.Weighed, query.Caveat{Code: "no_lines", Warning: warning, Minor: share < materialGap,
		Text: "Product metrics leave out " + some.text + " without lines" + some.when})
	return err
}

// ordersOfItems turns a query on items into one on the orders of its range. It drops the conditions on items, because
// an order without lines may have had any product.
func (r *Reader) ordersOfItems(q facts.Query) facts.Query {
	orders := facts.Query{Period: q.Period, Zone: q.Zone, Where: []facts.Condition{flag("created")}}
	if q.Time == "sold_at" || q.Time == lastRefundAt {
		orders.Time, orders.Where = "sold_at", []facts.Condition{sold}
	}

	schema := r.Source.Schema()
	for _, c := range q.Where {
		if !isOfItems(schema, c) && scan.KindOf(schema, facts.Orders, c.Field) != "" {
			orders.Where = append(orders.Where, c)
		}
	}
	return orders
}

// isOfItems reports whether a condition reads a column that items don't just repeat from their order.
func isOfItems(schema *facts.Schema, c facts.Condition) bool {
	return slices.ContainsFunc(facts.FieldsIn(c.Field), func(name string) bool {
		i := schema.Index(facts.Items, name)
		return i >= 0 && !schema.IsRepeated(facts.Items, i)
	})
}
