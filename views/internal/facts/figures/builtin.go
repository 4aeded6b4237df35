package figures

import (
	"weir/topology/metric"
	"weir/views/internal/facts"
)

const refund = "payment.refunded"

var (
	sold, declined, unshipped = flag("sold"), flag("declined"), flag("unshipped")

	productSales = itemsSold("amount")
	returning    = customers(flag("created"), is("customer_type", "returning"))
)

// builtIn lists the figures that only facts can answer. Most depend on an order's current state, which a stream of
// events doesn't have.
var builtIn = []Figure{
	{Name: "paid_orders", Help: "Orders that were paid at least in part and not cancelled, by the day of payment.",
		Kind: metric.Count, Unit: "orders", Over: events(facts.Sold)},
	sales("gross_sales", "Value of the goods sold, before discounts and returns.", facts.Sold),
	sales("discounts", "Discounts on the orders sold.", facts.Sold),
	sales("returns", "Value of the goods refunded, by the day of the refund.", refund),
	sales("net_sales", "Gross sales minus discounts and returns.", facts.Sold, refund),
	sales("taxes", "Taxes charged, minus those refunded.", facts.Sold, refund),
	sales("shipping", "Shipping charged, minus shipping refunded.", facts.Sold, refund),
	sales("total_sales", "Net sales plus taxes and shipping.", facts.Sold, refund),

	{Name: "product_sales", Help: "Value of the items sold.", Kind: metric.Sum, Unit: metric.Money, Over: productSales},
	{Name: "units_sold", Help: "Units in the orders sold.", Kind: metric.Sum, Unit: "items",
		Over: itemsSold("quantity")},
	rate("product_refund_rate", "Refunds as a share of product sales. An order's refunds are split by line amounts.",
		itemsSold("refunded_amount"), productSales),

	{Name: "returning_customers", Help: "Customers, including guests, who placed an order that wasn't their first.",
		Kind: metric.Distinct, Unit: "customers", Over: returning},
	rate("returning_customer_rate", "Returning customers as a share of all customers who ordered.",
		returning, customers(flag("created"))),
	{Name: "lifetime_value", Help: "Total sales per customer in the range. Over all time, this is their lifetime value.",
		Kind: metric.Ratio, Unit: metric.Money,
		Over: term(facts.Orders, facts.Sum, "total_sales", sold, known("customer")), Under: customers(sold)},

	count("declined_orders", "Orders with a failed payment.", declined),
	count("recovered_orders", "Orders that were paid despite a failed payment.", declined, flag("paid")),
	money("recovered_sales", "Value of the orders that were paid despite a failed payment.", "total",
		declined, flag("paid")),
	rate("recovery_rate", "Share of the orders with a failed payment that were paid after all.",
		orders(declined, flag("paid")), orders(declined)),
	rate("dispute_rate", "Disputes opened as a share of the payments captured in the same period.",
		events("payment.disputed"), events("payment.captured")),

	count("unshipped_orders", "Paid orders that are waiting to be shipped.", unshipped),
	money("unshipped_value", "Value of the paid orders that are waiting to be shipped.", "total", unshipped),
}

func orders(where ...facts.Condition) []Term { return term(facts.Orders, facts.Count, "", where...) }

func events(ofType string) []Term { return term(facts.Events, facts.Count, "", is("type", ofType)) }

func customers(where ...facts.Condition) []Term {
	return term(facts.Orders, facts.Distinct, "customer", where...)
}

func count(name, help string, where ...facts.Condition) Figure {
	return Figure{Name: name, Help: help, Kind: metric.Count, Unit: "orders", Over: orders(where...)}
}

func money(name, help, field string, where ...facts.Condition) Figure {
	return Figure{Name: name, Help: help, Kind: metric.Sum, Unit: metric.Money,
		Over: term(facts.Orders, facts.Sum, field, where...)}
}

// sales returns the figure that adds up the column of the same name over sales or refunds, each at its own time.
func sales(name, help string, types ...string) Figure {
	return Figure{Name: name, Help: help, Kind: metric.Sum, Unit: metric.Money,
		Over: term(facts.Events, facts.Sum, name, is("type", types...), sold)}
}

// itemsSold adds up a column of items at the time of the sale, so that products and sales cover the same orders.
func itemsSold(field string) []Term {
	terms := term(facts.Items, facts.Sum, field, sold)
	terms[0].Time = "sold_at"
	return terms
}

func rate(name, help string, over, under []Term) Figure {
	return Figure{Name: name, Help: help, Kind: metric.Ratio, Unit: "ratio", Over: over, Under: under}
}
