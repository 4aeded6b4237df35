package figures

import (
	"context"
	"errors"
	"slices"

	"weir/internal/domain/metric"
	"weir/views/facts"
)

// Gap is a kind of warning that callers act on.
type Gap int

// The gaps. Any other warning has the zero value.
const (
	NoPayments   Gap = iota + 1 // the shop sends none
	NoShipments                 // likewise
	UnpaidOrders                // sales leave out orders that aren't known to be paid
)

// GapOf returns the kind of one of the reader's warnings.
func (r *Reader) GapOf(warning string) Gap { return r.gaps[warning] }

// Has reports whether the reader has a warning of a kind.
func (r *Reader) Has(gap Gap) bool {
	return slices.ContainsFunc(r.Warnings, func(text string) bool { return r.GapOf(text) == gap })
}

func (r *Reader) warnOf(gap Gap, text string) {
	if r.gaps == nil {
		r.gaps = map[string]Gap{}
	}
	r.gaps[text], r.Warnings = gap, addOnce(r.Warnings, text)
}

const (
	noPayments   = "weir has received no payments, so it can't tell which orders were paid."
	noShipments  = "weir has received no shipments, so it can't tell which orders are still to be shipped."
	noBreakdown  = "Gross and net sales include taxes and shipping for orders that don't state them."
	looseRefund  = "Some refunds are left out, because their order is unknown."
	looseDecline = "Some failed payments have no order, so weir can't tell whether those shoppers paid after all."
	noCustomers  = "Some orders have no customer, so customer metrics leave them out. They came without a customer id " +
		"or email, or were archived while facts.keep_customers was off."
)

// checkGaps warns if a query's result looks complete, but depends on something that the shop doesn't send or keep.
func (r *Reader) checkGaps(ctx context.Context, q facts.Query) (err error) {
	used := wordsOf(q)
	uses := func(words ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(used, word) })
	}
	none := func(flags ...string) bool {
		found := slices.ContainsFunc(flags, func(name string) bool {
			found, failure := r.anyOrder(ctx, name)
			err = errors.Join(err, failure)
			return found
		})
		return !found && r.Source.Extent().Last != 0 && !r.Source.Extent().Partial
	}
	paid := func() bool {
		found, failure := r.anySale(ctx)
		err = errors.Join(err, failure)
		return found
	}
	hasLoose := func(t facts.Table, of ...facts.Condition) bool {
		result, failure := r.Scan(ctx, facts.Query{Table: t, Period: q.Period,
			Where: notDeleted(append(of, is("created", "false"))...)})
		err = errors.Join(err, failure)
		return failure == nil && result.Groups[0].Values[0] > 0
	}
	if uses("sold", "paid", "unshipped", "declined", facts.Sold, facts.Adjusted) && !paid() && none("declined") {
		r.warnOf(NoPayments, noPayments)
	}
	if uses("sold", facts.Sold, Sales, "net_sales", "gross_sales") {
		err = errors.Join(err, r.checkSales(ctx, q))
	}
	err = errors.Join(err, r.checkLines(ctx, q))
	if uses("unshipped") && none("dispatched", "delivered") {
		r.warnOf(NoShipments, noShipments)
	}
	if uses("gross_sales", "net_sales") {
		err = errors.Join(err, r.checkField(ctx, noBreakdown, "taxes", q.Period, sold))
	}
	if uses("returns", "net_sales", Sales) && hasLoose(facts.Events, is("type", refund), is(Sales, metric.None)) {
		r.Warn(looseRefund)
	}
	if uses("declined") && hasLoose(facts.Orders, declined) { // events lacks those that still wait for their order
		r.Warn(looseDecline)
	}
	history := uses("customer_type", "first_order_month", "months_since_first_order")
	if history {
		q.Period.From = 0 // any earlier order may be a customer's first
	}
	if history || uses("customer", "customer_id") {
		err = errors.Join(err, r.checkField(ctx, noCustomers, "customer", q.Period, flag("created")))
	}
	if since := max(r.Source.Extent().KeptSince, r.RebuiltAt); history && since != 0 {
		r.Warn(mayBeNew, date(since, q.Zone))
	}
	return err
}

// materialGap is the share of orders from which a missing field matters.
const materialGap = 0.02

// checkField warns if some of the orders that meet a condition lack a field.
func (r *Reader) checkField(ctx context.Context, warning, field string, p facts.Period, of facts.Condition) error {
	lacking, err := r.Scan(ctx, facts.Query{Period: p, Where: []facts.Condition{of, is(field, metric.None)}})
	if err != nil || lacking.Groups[0].Values[0] == 0 {
		return err
	}
	if r.Warn("%s", warning); r.Now.IsZero() {
		return nil
	}
	all, err := r.Scan(ctx, facts.Query{Period: p, Where: []facts.Condition{of}})
	if err != nil {
		return err
	}
	note := Notes([]string{warning}, nil)[0]
	note.Warning, note.Minor = warning, lacking.Groups[0].Values[0] < materialGap*all.Groups[0].Values[0]
	r.Weighed = append(r.Weighed, note)
	return nil
}

// PlacedOnly narrows a user's query on the table orders to those that were placed. Events without an order have rows
// there too, which stay if the query names the field created, or if the shop sends no orders at all.
func (r *Reader) PlacedOnly(ctx context.Context, q *facts.Query) error {
	words := wordsOf(*q)
	asksForDeleted := facts.IsBuiltIn(facts.Deleted) && slices.Contains(words, facts.Deleted)
	if q.Table != facts.Orders || slices.Contains(words, "created") || asksForDeleted {
		return nil
	}
	if found, err := r.anyOrder(ctx, "created"); !found {
		return err
	}
	result, err := r.Scan(ctx, facts.Query{Time: q.Time, Period: q.Period, Zone: q.Zone, Where: notDeleted(q.Where...),
		By: []string{"created"}})
	rows := map[string]float64{}
	for _, g := range result.Groups {
		rows[g.Labels[0]] += g.Values[0]
	}
	if rows["false"] > rows["true"]/100 { // a few events are always ahead of their orders
		r.Warn(orderless)
	}
	q.Where = append(slices.Clip(q.Where), flag("created"))
	return err
}

// notDeleted adds the condition that tells events without an order from those of a deleted one.
func notDeleted(where ...facts.Condition) []facts.Condition {
	if !facts.IsBuiltIn(facts.Deleted) {
		return where
	}
	return append(slices.Clip(where), is(facts.Deleted, "false"))
}

// checkArchived warns if a query reads one of the shop's text fields from a time when only the archive has orders.
func (r *Reader) checkArchived(q facts.Query) {
	for _, c := range r.Source.Schema().Columns[q.Table] {
		isOwn := c.Personal && c.Name != "customer" && c.Name != "customer_id" && c.Name != "base_currency"
		if isOwn && q.Period.From < r.ArchivedBefore && slices.Contains(wordsOf(q), c.Name) {
			r.Warn("The archive keeps no free text, so orders from before %s may lack %s.",
				date(r.ArchivedBefore, q.Zone), c.Name)
		}
	}
}

// wordsOf returns the fields that a query uses, and the types of events that it selects.
func wordsOf(q facts.Query) []string {
	aggregates, conditions := Parts(q)
	words := facts.FieldsIn(q.By...)
	for _, a := range aggregates {
		words = append(words, facts.FieldsIn(a.Field)...)
	}
	for _, c := range conditions {
		words = append(words, facts.FieldsIn(c.Field)...)
		if c.Field == "type" {
			words = append(words, c.Values...)
		}
	}
	return words
}

// anySale reports whether any order was sold for money. Free orders count as sold even without a payment.
func (r *Reader) anySale(ctx context.Context) (bool, error) {
	where := []facts.Condition{sold, {Field: "total", Operator: facts.IsNot, Values: []string{"0"}}}
	return r.hasOrder(ctx, where, []string{"sold_at", "total"}, func(v []facts.Vector, row int32) bool {
		return v[0].Numbers[row] > 0 && v[1].Numbers[row] != 0
	})
}

// anyOrder reports whether any order has the flag.
func (r *Reader) anyOrder(ctx context.Context, name string) (bool, error) {
	return r.hasOrder(ctx, []facts.Condition{flag(name)}, []string{name}, func(v []facts.Vector, row int32) bool {
		return string(v[0].Entry(v[0].Codes[row])) == "true"
	})
}

var errLookedEnough = errors.New("the first block was read")

// hasOrder reports whether any order meets the conditions, which the test checks in the given columns. The first block
// usually has one. Otherwise it takes a query, whose result is cached, rather than reading all orders for each request.
func (r *Reader) hasOrder(ctx context.Context, where []facts.Condition, columns []string,
	test func(v []facts.Vector, row int32) bool,
) (bool, error) {
	found, isKnown := r.found[columns[0]]
	if isKnown {
		return found, nil
	}
	read := facts.Read{Columns: columns, Time: facts.CreatedAt, Where: where, Enough: 1}
	err := r.Source.Scan(ctx, read, func(b *facts.Block) error {
		found = slices.ContainsFunc(b.Rows, func(row int32) bool { return test(b.Vectors, row) })
		return errLookedEnough
	})
	if errors.Is(err, errLookedEnough) {
		if err = nil; !found {
			var result facts.Result
			result, err = r.Scan(ctx, facts.Query{Where: where})
			found = err == nil && result.Groups[0].Values[0] > 0
		}
	}
	if err != nil {
		return false, err
	}
	if r.found == nil {
		r.found = map[string]bool{}
	}
	r.found[columns[0]] = found
	return found, nil
}
