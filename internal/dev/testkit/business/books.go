package business

import (
	"fmt"
	"time"
)

// Entry identifies a sum in the books. A payment without an order has no store.
type Entry struct{ Figure, Day, Store, Order, Product string }

// Books holds counts, and amounts in cents.
type Books map[Entry]int64

// Books returns the business's figures at its end, under weir's names. The figure product_refunds is what refunds have
// taken off a product's sales, on the day of the sale.
func (b *Business) Books() Books {
	books := Books{}
	for _, o := range b.orders {
		enter := func(at time.Time, product string, figures map[string]int64) {
			for figure, amount := range figures {
				if !at.IsZero() {
					books[Entry{figure, at.In(b.Zone).Format(time.DateOnly), o.storeName(), o.key(), product}] += amount
				}
			}
		}
		soldAt, total := o.paidAt, o.total()-o.waived()
		if o.gift > 0 {
			soldAt = o.checkoutAt
		}
		enter(o.placedAt, "", map[string]int64{"orders": 1})
		enter(o.checkoutAt, "", map[string]int64{"revenue": o.gift})
		enter(o.paidAt, "", map[string]int64{"revenue": o.charged() - o.uncaptured})
		enter(soldAt, "", map[string]int64{"paid_orders": 1, "total_sales": total})
		for _, r := range o.refunds {
			enter(r.at, "", map[string]int64{"refunds": r.amount, "total_sales": -r.amount})
		}
		if o.store == nil { // Stripe knows neither tax nor products
			enter(soldAt, "", map[string]int64{"gross_sales": total, "net_sales": total})
			for _, r := range o.refunds {
				enter(r.at, "", map[string]int64{"returns": r.amount, "net_sales": -r.amount})
			}
			continue
		}
		net := o.goods() - o.waived()
		enter(soldAt, "", map[string]int64{"gross_sales": net + o.discounts(), "discounts": o.discounts(),
			"net_sales": net, "taxes": o.tax(), "shipping": o.shipping})
		if o.isReturning {
			enter(soldAt, "", map[string]int64{"returning_customers": 1})
		}
		for _, l := range o.lines {
			enter(soldAt, l.name, map[string]int64{"product_sales": l.earned(l.quantity) - o.waived(),
				"units_sold": l.quantity})
		}
		for _, r := range o.refunds {
			tax := r.amount / 6
			goods := r.amount - tax - r.shipping
			enter(r.at, "", map[string]int64{"returns": goods, "net_sales": -goods, "taxes": -tax, "shipping": -r.shipping})
			if r.units == nil {
				enter(soldAt, o.lines[0].name, map[string]int64{"product_refunds": goods})
			}
			for i, n := range r.units {
				enter(soldAt, o.lines[i].name, map[string]int64{"product_refunds": o.lines[i].earned(n)})
			}
		}
	}
	return books
}

func (o *order) storeName() string {
	if o.store == nil {
		return ""
	}
	return o.store.Name
}

// key returns the order's id in weir, without a store's prefix.
func (o *order) key() string {
	switch {
	case o.store == nil:
		return o.intent(true)
	case o.isAt(Shopify):
		return fmt.Sprint(o.id)
	}
	return o.number
}
