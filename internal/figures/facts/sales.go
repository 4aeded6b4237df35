package facts

import (
	"weir/topology/event"
	"weir/topology/table"
)

// sales is what a row adds to the sales report. The zero value is a row that isn't part of it.
type sales struct {
	counts                                  bool
	total, tax, shipping, discount, returns int64
	parts                                   *table.Breakdown // says which parts are known
}

func (s *sales) net() int64 { return s.total - s.tax - s.shipping }

func salesColumns() []definition {
	column := func(name, help string, get func(*sales) int64) definition {
		return integer(name, Money, help, func(r *row) int64 { return known(get(&r.sales), r.sales.counts) })
	}
	return []definition{
		column("gross_sales", "Goods sold, before discounts and returns",
			func(s *sales) int64 { return s.net() + s.discount + s.returns }),
		column("discounts", "Discounts, without tax",
			func(s *sales) int64 { return known(s.discount, s.parts.GetHasDiscount()) }),
		column("returns", "Refunds, without tax and shipping", func(s *sales) int64 { return s.returns }),
		column("net_sales", "Gross sales less discounts and returns", (*sales).net),
		column("taxes", "Tax charged, less tax refunded", func(s *sales) int64 { return known(s.tax, s.parts.GetHasTax()) }),
		column("shipping", "Shipping charged, less shipping refunded",
			func(s *sales) int64 { return known(s.shipping, s.parts.GetHasShipping()) }),
		column("total_sales", "Sales: net sales plus taxes and shipping", func(s *sales) int64 { return s.total }),
	}
}

// since returns what has been added to an order's earlier sales.
func (s sales) since(earlier sales) sales {
	s.total, s.tax = s.total-earlier.total, s.tax-earlier.tax
	s.shipping, s.discount = s.shipping-earlier.shipping, s.discount-earlier.discount
	return s
}

// sale returns the order's sales before refunds, with all its bookings.
func (r *row) sale() sales {
	if len(r.bookings) == 0 {
		return sales{}
	}
	return r.saleOf(r.bookings[len(r.bookings)-1].total)
}

// saleOf splits a total of the order. It uses the latest breakdown of that total, or else scales the latest breakdown
// of another.
func (r *row) saleOf(total int64) sales {
	o := r.Order
	if !o.HasTotal(false) && o.CapturedMinor == 0 {
		return sales{}
	}
	var best *table.Entry
	for _, e := range o.Entries {
		if e.Breakdown == nil || e.Undone || e.Currency != o.Currency || event.Type(e.Type).IsPayment() {
			continue
		}
		if e.AmountMinor == total || e.AmountMinor != 0 && (best == nil || best.AmountMinor != total) {
			best = e
		}
	}
	b, stated := best.GetBreakdown(), best.GetAmountMinor()
	return sales{counts: true, total: total, parts: b, tax: event.Share(b.GetTaxMinor(), total, stated),
		shipping: event.Share(b.GetShippingMinor(), total, stated),
		discount: event.Share(b.GetDiscountMinor(), total, stated)}
}

// refundsOf returns what each refund takes off a sale, and what is left of it. A refund of all that is left includes
// the remaining tax and shipping. Any other has the parts that it states, or else the order's share of tax.
func refundsOf(o *table.Order, sale sales) (refunds map[*table.Entry]sales, rest sales) {
	if !sale.counts || o.RefundedMinor == 0 {
		return nil, sale
	}
	refunds, rest = map[*table.Entry]sales{}, sale
	for _, e := range o.Entries {
		if event.Type(e.Type) != event.PaymentRefunded || e.Undone || e.Currency != o.Currency {
			continue
		}
		amount, tax, shipping := e.AmountMinor, rest.tax, rest.shipping
		if amount < rest.total {
			tax, shipping = event.Share(rest.tax, amount, rest.total), min(shipping, e.Breakdown.GetShippingMinor())
			if e.Breakdown.GetHasTax() {
				tax = min(rest.tax, e.Breakdown.TaxMinor)
			}
		}
		goods := amount - tax - shipping
		refunds[e] = sales{counts: true, total: -amount, tax: -tax, shipping: -shipping, returns: goods, parts: sale.parts}
		rest.total, rest.tax, rest.shipping = rest.total-amount, rest.tax-tax, rest.shipping-shipping
		rest.returns += goods
	}
	return refunds, rest
}
