package figures

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"weir/internal/domain/alert"
	"weir/internal/domain/metric"
	"weir/internal/lib/spelling"
	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/query"
)

// NotPaid starts the warning about the orders that a figure of sales leaves out.
const NotPaid = "Not known to be paid, and so not in sales: "

const (
	notRefunded   = "Cancelled without a refund, and so still in sales: "
	maxCurrencies = 3 // that a warning names

	// Such orders matter once they have this share of the value ordered. An unpaid one counts after one to two hours.
	materialShare = 0.1
	paidWithin    = time.Hour
)

// unpaid selects the orders that may have been paid without weir knowing, or may still be.
var unpaid = []facts.Condition{flag("created"), is("sold", "false"), is(facts.FailedTry, "false")}

// checkSales warns about the orders in a query's range that may be missing from its sales, or wrongly in them. It does
// so once for each range, because a figure's further queries are about the same orders, or about some of them.
func (r *Reader) checkSales(ctx context.Context, q facts.Query) error {
	asksForUnsold := func(c facts.Condition) bool {
		return c.Field == "sold" && slices.Contains(c.Values, "false") == (c.Operator == facts.Is)
	}
	if slices.Contains(r.checked, q.Period) || slices.ContainsFunc(q.Where, asksForUnsold) {
		return nil
	}
	r.checked = append(r.checked, q.Period)
	placed := r.placedIn(q)
	if placed.Table == facts.Items {
		return r.warnOfOrders(ctx, UnpaidOrders, NotPaid, placed, "amount", unpaid...)
	}
	if err := r.warnOfOrders(ctx, UnpaidOrders, NotPaid, placed, "total", unpaid...); err != nil {
		return err
	}
	return r.warnOfOrders(ctx, 0, notRefunded, placed, Sales, flag("cancelled"), is("refunded", "false"),
		facts.Condition{Field: Sales, Operator: facts.Greater, Values: []string{"0"}})
}

// placedIn returns a query for the orders that were placed in a query's range, with those of its conditions that an
// unsold order can meet. It reads their items if a condition is about those.
func (r *Reader) placedIn(q facts.Query) facts.Query {
	placed, schema := facts.Query{Period: q.Period, Zone: q.Zone}, r.Source.Schema()
	isOfSales := func(name string) bool { return name == "sold" || name == "sold_at" || name == lastRefundAt }
	where := slices.DeleteFunc(slices.Clone(q.Where), func(c facts.Condition) bool {
		return slices.ContainsFunc(facts.FieldsIn(c.Field), isOfSales) ||
			c.Operator == facts.IsNot && slices.Equal(c.Values, []string{metric.None})
	})
	if q.Table == facts.Items && slices.ContainsFunc(where,
		func(c facts.Condition) bool { return isOfItems(schema, c) }) {
		placed.Table = facts.Items
	}
	placed.Where = slices.DeleteFunc(where, func(c facts.Condition) bool {
		return scan.KindOf(schema, placed.Table, c.Field) == ""
	})
	return placed
}

// someOrders describes the orders that a warning is about. The zero value means that there are none.
type someOrders struct {
	text  string // their number and value
	when  string // their dates, as the end of a sentence
	first int64  // when the oldest was placed
}

// describeOrders describes a query's orders that meet more conditions.
func (r *Reader) describeOrders(ctx context.Context, q facts.Query, value string, where []facts.Condition,
) (someOrders, error) {
	q.Where, q.Sort = slices.Concat(where, q.Where), []string{"-orders"}
	q.Values = []facts.Value{
		{Name: "orders", Aggregate: facts.Aggregate{Function: facts.Distinct, Field: facts.OrderID}},
		{Name: "value", Aggregate: facts.Aggregate{Function: facts.Sum, Field: value}},
		{Name: "first", Aggregate: facts.Aggregate{Function: facts.Min, Field: facts.CreatedAt}},
		{Name: "last", Aggregate: facts.Aggregate{Function: facts.Max, Field: facts.CreatedAt}}}
	result, err := r.Scan(ctx, q)
	if err != nil || len(result.Groups) == 0 {
		return someOrders{}, err
	}
	var amounts []string
	orders, first, last := int64(0), int64(math.MaxInt64), int64(0)
	for _, g := range result.Groups { // one for each currency
		v := g.Values
		orders, first, last = orders+int64(v[0]), min(first, int64(v[2])), max(last, int64(v[3]))
		if !math.IsNaN(v[1]) {
			amounts = append(amounts, alert.AtRisk(int64(v[1]), g.Labels[0], false, 0).Text())
		}
	}
	if more := len(amounts) - maxCurrencies; more > 1 {
		amounts = append(amounts[:maxCurrencies], "money in other currencies")
	}
	text := spelling.Count(orders, "order")
	if amounts != nil {
		text += " worth " + strings.Join(amounts, " + ")
	}
	from, to := date(first, q.Zone), date(last, q.Zone)
	when := ", placed on " + from + "."
	if from != to {
		when = ", placed from " + from + " to " + to + "."
	}
	return someOrders{text, when, first}, nil
}

// warnOfOrders adds a warning about the orders that meet more conditions, if any do.
func (r *Reader) warnOfOrders(ctx context.Context, gap Gap, start string, placed facts.Query, value string,
	where ...facts.Condition,
) error {
	some, err := r.describeOrders(ctx, placed, value, where)
	if some.text == "" {
		return err
	}

	text, when := some.text, some.when
	note := query.Caveat{Code: "not_refunded", Warning: start + text + when,
		Text: "Sales include " + text + " cancelled without a refund" + when}
	if r.warnOf(gap, note.Warning); r.Now.IsZero() {
		return nil
	}
	if gap == UnpaidOrders {
		due := r.Now.Truncate(paidWithin).Add(-paidWithin) // whole hours keep the query in the cache
		note.Code, note.Text = "unpaid", "Sales leave out "+text+" awaiting payment"+when
		note.Minor = some.first >= due.UnixMilli()
		where = append(slices.Clip(where),
			facts.Condition{Field: facts.CreatedAt, Operator: facts.Less, Values: []string{due.UTC().Format(time.RFC3339)}})
	}
	if !note.Minor {
		share, err := r.shareOf(ctx, placed, value, where)
		if err != nil {
			return err
		}
		note.Minor = share < materialShare
	}
	r.Weighed = append(r.Weighed, note)
	return nil
}

// shareOf returns the share of a value that the rows with more conditions have. It needs no exchange rates, because it
// weighs each currency by its number of rows.
func (r *Reader) shareOf(ctx context.Context, q facts.Query, value string, where []facts.Condition) (float64, error) {
	q.Where = append(slices.Clip(q.Where), flag("created"), is(facts.FailedTry, "false"))
	q.Values = []facts.Value{
		{Name: "rows", Aggregate: facts.Aggregate{Function: facts.Count}},
		{Name: "part", Aggregate: facts.Aggregate{Function: facts.Sum, Field: value, Where: where}},
		{Name: "whole", Aggregate: facts.Aggregate{Function: facts.Sum, Field: value}}}
	result, err := r.Scan(ctx, q)
	var part, rows float64
	for _, g := range result.Groups {
		v := g.Values
		if rows += v[0]; v[1] > 0 && v[2] > 0 {
			part += v[0] * v[1] / v[2]
		}
	}
	return part / max(1, rows), err
}
