package crosscheck

import (
	"math"

	"weir/topology/sheet/join"
)

// PaidOptions returns an answer for each unread column that may say what was paid: it has the value of most orders,
// and is less or empty for the others. Counting all orders as paid would then be too much.
func (s *Tables) PaidOptions() (options []Option) {
	for _, t := range s.all {
		if t.m.Rows != join.Orders || t.isAnswered("paid") || t.field("paid") != nil {
			continue
		}
		values := t.values()
		for _, c := range t.amounts() {
			if c.isRead || c.meaning != "paid" && c.meaning != "" {
				continue
			}
			var equal, less int
			for i, rows := range t.orders {
				if paid := t.valueAs("paid", c, rows); math.Abs(paid-values[i]) < 0.011 {
					equal++
				} else if paid < values[i] {
					less++
				}
			}
			if less > 0 && areMost(equal, len(values)) && (len(values)-equal-less)*10 <= len(values) {
				options = with(options, t.option("paid", c))
			}
		}
	}
	return options
}
