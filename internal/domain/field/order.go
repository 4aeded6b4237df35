package field

import (
	"weir/internal/domain/expr"
	"weir/internal/domain/table"
	"weir/internal/event"
)

var (
	country = Field{Name: "country", For: both, On: Anyone, Label: 2, Text: ofOrder((*table.Order).GetCountry),
		Help: "the order's country, such as DE", Column: Column{In: everywhere, Title: "Country"}}
	firstTotal = Field{Name: "total", Type: expr.Money, For: Metrics, On: AnyOrder, FixedOn: Orders,
		Integer: placedTotal,
		Help:    "the order's total when it was placed",
		Column: Column{In: InOrders, Name: "created_total", Title: "Order total when it was placed",
			Details: "This is what `gmv` counts."}}
)

// orderFields are what an order is placed with.
var orderFields = []Field{
	{Name: "order", For: Rules, On: AnyOrder, Help: "the order's id",
		Text: func(f *Facts, _ *table.Item) string { return f.OrderID }},
	{Name: "region", For: both, On: Anyone, Label: 1, Text: ofOrder((*table.Order).GetRegion),
		Help: "the order's region", Column: Column{In: everywhere, Title: "Region"}},
	country,
	country.named("order_country", "same as country").only(Rules),
	{Name: "channel", For: both, On: Anyone, Label: 3, Text: ofOrder((*table.Order).GetChannel),
		Help: "sales channel, such as web or app", Column: Column{In: everywhere, Title: "Sales channel"}},
	{Name: "store", For: both, On: AnyOrder, Label: 25, IsUnreserved: true, Text: ofOrder((*table.Order).GetStore),
		Help: "which of your stores took the order", Column: Column{In: everywhere, Title: "Store"}},
	{Name: "category", For: both, On: AnyOrder, Label: 4, Text: ofOrder((*table.Order).GetCategory),
		Help:   "the order's own category, not that of its items",
		Column: Column{In: InOrders | InEvents, Title: "Category of the order"}},
	{Name: "coupon", For: both, On: AnyOrder, Label: 6, Text: ofOrder((*table.Order).GetCoupon),
		Help:   "the order's coupon code",
		Column: Column{In: everywhere, Title: "Coupon code", Details: "Free text is `(text)`."}},
	{Name: "billing_country", For: both, On: AnyOrder, Text: ofOrder((*table.Order).GetBillingCountry),
		Help: "country of the billing address, such as DE"},
	{Name: "shipping_country", For: both, On: AnyOrder, Text: ofOrder((*table.Order).GetShippingCountry),
		Help: "country of the shipping address"},

	{Name: "currency", For: Rules, On: AnyOrder, Help: "currency of the amount, or else of the order",
		Text: func(f *Facts, _ *table.Item) string { return f.Currency() }},
	{Name: "currency", For: Metrics, On: AnyOrder, Label: 7, Text: ofOrder((*table.Order).GetCurrency),
		Help: "the order's currency", Column: Column{In: everywhere}},
	{Name: "total", Type: expr.Money, For: Rules, On: AnyOrder, Integer: judgedTotal,
		Help: "the order's total when it was placed, in its own currency"},
	firstTotal,
	firstTotal.named("order.first_total", "same as total"),

	partOfTotal("tax", func(b *table.Breakdown) (int64, bool) { return b.GetTaxMinor(), b.GetHasTax() }),
	partOfTotal("shipping", func(b *table.Breakdown) (int64, bool) { return b.GetShippingMinor(), b.GetHasShipping() }),
	partOfTotal("discount", func(b *table.Breakdown) (int64, bool) { return b.GetDiscountMinor(), b.GetHasDiscount() }),
	{Name: "terms.payment", For: both, On: AnyOrder, Text: term((*table.Terms).GetPayment),
		Otherwise: event.TermsPrepaid, Help: "payment terms, such as prepaid or on_invoice"},
	{Name: "terms.shipping", For: both, On: AnyOrder, Text: term((*table.Terms).GetShipping),
		Otherwise: event.ShippingRequired, Help: "whether the order is shipped: required, none or pickup"},
	{Name: "terms.origin", For: both, On: AnyOrder, Text: term((*table.Terms).GetOrigin),
		Otherwise: event.OriginCheckout, Help: "how the order was placed, such as checkout or renewal"},
	{Name: "terms.buyer", For: both, On: AnyOrder, Text: term((*table.Terms).GetBuyer),
		Otherwise: event.BuyerAccount, Help: "who ordered, such as account or guest"},
	{Name: "terms.ship_by", Type: expr.Time, For: both, On: AnyOrder, Help: "when the order is due to ship",
		Integer: moment(func(o *table.Order) int64 { return o.GetTerms().GetShipByMs() })},
	{Name: "origin", Input: "terms.origin", For: Metrics, On: AnyOrder, Label: 22, Text: term((*table.Terms).GetOrigin),
		Help: "how the order was placed, if it says so",
		Column: Column{In: everywhere, Title: "How the order was placed",
			Details: "One of `checkout`, `renewal`, `till`, `staff` and `marketplace`."}},
	{Name: "payment_terms", Input: "terms.payment", For: Metrics, On: AnyOrder, Label: 21, Text: ofOrder(paymentTerms),
		Help: "when the order is to be paid",
		Column: Column{In: everywhere, Title: "When the order is to be paid",
			Details: "One of `prepaid` (the default), `on_delivery` and `on_invoice`."}},

	{Name: "promised_at", Type: expr.Time, For: both, On: AnyOrder, IsUnreserved: true,
		Integer: moment((*table.Order).GetPromisedAtMs), Help: "the promised delivery time"},
	{Name: "order_created_at", From: "order.created", Type: expr.Time, For: both, On: AnyOrder,
		Integer: moment((*table.Order).GetCreatedAtMs), Help: "when the order was placed",
		Column: Column{In: InOrders | InItems, Name: "created_at"}},
	{Name: "created_at", From: "order.created", Type: expr.Time, For: Metrics, On: AnyOrder,
		Integer: moment((*table.Order).GetCreatedAtMs), Help: "when the order was placed",
		Column: Column{In: InOrders | InItems}},
}

// partOfTotal returns the row for a part of the breakdown that the order was placed with.
func partOfTotal(name string, get func(*table.Breakdown) (int64, bool)) Field {
	return Field{Name: "order." + name, Input: "breakdown." + name, Type: expr.Money, For: Metrics, On: AnyOrder,
		Help: "the order's breakdown." + name + " when it was placed",
		Integer: func(f *Facts, _ *table.Item) (int64, bool) {
			minor, isKnown := get(f.Order.Creation().GetBreakdown())
			return minor, isKnown && f.hasOrdersCurrency()
		}}
}

func term(get func(*table.Terms) string) TextFunc {
	return func(f *Facts, _ *table.Item) string { return get(f.Order.GetTerms()) }
}

// paymentTerms returns how the order is to be paid. A known order without terms is prepaid.
func paymentTerms(o *table.Order) string {
	if terms := o.Terms.GetPayment(); terms != "" || !o.Created {
		return terms
	}
	return event.TermsPrepaid
}

// judgedTotal returns the total of order.created for rules. One that wasn't sent isn't zero.
func judgedTotal(f *Facts, _ *table.Item) (int64, bool) {
	o := f.Order
	return o.CreatedTotalMinor, o.Currency != "" && o.Currency == f.Currency() && o.HasCreatedTotal()
}

// placedTotal is the same for metrics. An event of the order itself has stored whether the total was known.
func placedTotal(f *Facts, _ *table.Item) (int64, bool) {
	o := f.Order
	if StreamOf(f.Type) == Orders {
		return o.CreatedTotalMinor, !f.NoTotal
	}
	return o.CreatedTotalMinor, o.IsPlaced() && o.HasCreatedTotal() && f.hasOrdersCurrency()
}
