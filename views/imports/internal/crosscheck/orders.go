package crosscheck

import (
	"cmp"
	"fmt"
	"slices"

	"weir/topology/sheet/join"
)

// checkOrders asks for the order id if each row counts as an order, although an unread column that is named like a
// document's number repeats among rows of one day.
func (t *table) checkOrders() (string, []Option) {
	at := t.chosen("created_at")
	if t.m.Rows != join.Orders || at == nil || t.isAnswered("order_id") || slices.ContainsFunc(t.orders, hasSeveral) {
		return "", nil
	}
	isOneSale := func(rows []int) bool {
		return !t.field("customer_id").varies(rows) && !slices.ContainsFunc(rows, func(i int) bool {
			return at.time(i)/day != at.time(rows[0])/day
		})
	}
	days := len(t.groups(func(i int) string { return fmt.Sprint(at.time(i) / day) }))
	for _, c := range t.candidates("order_id") {
		if c.isRead || !c.says("order invoice receipt ticket bill transaction sale basket cart document reference") ||
			c.says("date time item line product customer type") {
			continue
		}
		sets := t.groups(func(i int) string { return cmp.Or(c.cell(i), "\x00"+t.rows[i].order) })
		shared := slices.DeleteFunc(slices.Clone(sets), func(rows []int) bool { return !hasSeveral(rows) })
		if len(shared) >= manyCount && len(sets) > days && count(shared, isOneSale)*20 >= len(shared)*19 {
			return fmt.Sprintf("each row counts as an order, but %s repeat the %s of another row of their day. Which "+
					"column identifies an order?", t.outOf(len(t.rows)-len(sets), len(t.rows), "rows"), c.name),
				with([]Option{t.option("order_id", c)}, t.optionsFor("order_id")...)
		}
	}
	return "", nil
}
