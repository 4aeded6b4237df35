package figures

import (
	"weir/topology/metric"
	"weir/views/internal/facts"
)

var (
	sold, declined, unshipped = flag("sold"), flag("declined"), flag("unshipped")

	productSales = term(facts.Items, facts.Sum, "amount", sold)
	returning    = customers(flag("created"), is("customer_type", "returning"))
)

// builtIn lists the figures that only facts can answer. Most depend on an order's current state, which a stream of
// events doesn't have.
var builtIn = []Figure{
	count("paid_orders", "Orders that count as sales, by the date of the order.", sold),
	money("gross_sales", "Value of the items sold, before discounts and returns.", "gross_sales", sold),
	money("discounts", "Discounts on the orders sold.", "discounts", sold),
	money("returns", "Refunds of the orders sold, by the date of the order.", "returns", sold),
	money("net_sales", "Gross sales minus discounts and returns.", "net_sales", sold),
	money("taxes", "Taxes on the orders sold.", "taxes", sold),
	money("shipping", "Shipping charged on the orders sold.", "shipping", sold),
	money("total_sales", "Net sales plus taxes and shipping.", "total_sales", sold),

	{Name: "product_sales", Help: "Value of the items sold.", Kind: metric.Sum, Unit: metric.Money, Over: productSales},
	{Name: "units_sold", Help: "Units in the orders sold.", Kind: metric.Sum, Unit: "items",
		Over: term(facts.Items, facts.Sum, "quantity", sold)},
	rate("product_refund_rate", "Refunds as a share of product sales. An order's refunds are split by line amounts.",
		term(facts.Items, facts.Sum, "refunded_amount", sold), productSales),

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

func rate(name, help string, over, under []Term) Figure {
	return Figure{Name: name, Help: help, Kind: metric.Ratio, Unit: "ratio", Over: over, Under: under}
}
