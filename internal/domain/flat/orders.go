package flat

import (
	"weir/internal/domain/field"
	"weir/internal/domain/outcome"
	"weir/internal/domain/table"
)

// OrderColumn is one column of an order.
type OrderColumn struct {
	Name       string
	Type       Type
	Help       string
	IsPersonal bool // an erasure changes it

	get func(*table.Order) any // nil for the id, which is the row's key
}

// Value returns the column's value for the order with this id.
func (c *OrderColumn) Value(id string, o *table.Order) any {
	if c.get == nil {
		return Clean(id)
	}
	return c.get(o)
}

// OrderColumns omits IP addresses, devices, cards and postal addresses. Add new columns at the end, so that the others
// keep their positions in sinks.
var OrderColumns = []OrderColumn{
	{Name: "order_id", Type: Text, Help: "order id; ID@TIME if a later order reused the id"},
	{Name: "status", Type: Text, Help: "waiting (no order event yet), created, paid, dispatched, " +
		"partly_delivered, delivered, cancelled or deleted",
		get: func(o *table.Order) any { return field.StatusOf(o) }},
	{Name: "created_at", Type: Time, Help: "when the order was placed",
		get: func(o *table.Order) any { return OfTime(o.CreatedAtMs) }},
	{Name: "customer_id", Type: Text, Help: "customer id", IsPersonal: true,
		get: func(o *table.Order) any { return OfText(o.CustomerId) }},
	{Name: "customer_created_at", Type: Time, Help: "when the customer signed up", IsPersonal: true,
		get: func(o *table.Order) any { return OfTime(o.CustomerCreatedAtMs) }},
	{Name: "currency", Type: Text, Help: "ISO 4217 currency code for all amounts",
		get: func(o *table.Order) any { return OfText(o.Currency) }},
	{Name: "total", Type: Decimal, Help: "current total",
		get: func(o *table.Order) any { return OfMoneyIf(o.HasTotal(false), o.TotalMinor, o.Currency) }},
	{Name: "created_total", Type: Decimal, Help: "total when the order was placed",
		get: func(o *table.Order) any { return OfMoneyIf(o.HasCreatedTotal(), o.CreatedTotalMinor, o.Currency) }},
	{Name: "captured", Type: Decimal, Help: "sum of captured payments",
		get: func(o *table.Order) any { return OfMoneyIf(o.Created, o.CapturedMinor, o.Currency) }},
	{Name: "refunded", Type: Decimal, Help: "sum of refunds",
		get: func(o *table.Order) any { return OfMoneyIf(o.Created, o.RefundedMinor, o.Currency) }},
	{Name: "region", Type: Text, Help: "sales region, as defined by the shop",
		get: func(o *table.Order) any { return OfText(o.Region) }},
	{Name: "country", Type: Text, Help: "ISO 3166 country code",
		get: func(o *table.Order) any { return OfText(o.Country) }},
	{Name: "channel", Type: Text, Help: "sales channel",
		get: func(o *table.Order) any { return OfText(o.Channel) }},
	{Name: "category", Type: Text, Help: "order category",
		get: func(o *table.Order) any { return OfText(o.Category) }},
	{Name: "coupon", Type: Text, Help: "coupon code",
		get: func(o *table.Order) any { return OfText(o.Coupon) }},
	{Name: "billing_country", Type: Text, Help: "ISO 3166 country code",
		get: func(o *table.Order) any { return OfText(o.BillingCountry) }},
	{Name: "shipping_country", Type: Text, Help: "ISO 3166 country code",
		get: func(o *table.Order) any { return OfText(o.ShippingCountry) }},
	{Name: "promised_at", Type: Time, Help: "promised delivery time",
		get: func(o *table.Order) any { return OfTime(o.PromisedAtMs) }},
	{Name: "paid_at", Type: Time, Help: "when the order was paid in full",
		get: func(o *table.Order) any { return OfTime(o.PaidAtMs) }},
	{Name: "dispatched_at", Type: Time, Help: "when the first parcel was dispatched",
		get: func(o *table.Order) any { return OfTime(o.DispatchedAtMs) }},
	{Name: "delivered_at", Type: Time, Help: "when the last parcel was delivered",
		get: func(o *table.Order) any { return OfTime(field.DeliveredAt(o)) }},
	{Name: "cancelled_at", Type: Time, Help: "when the order was cancelled",
		get: func(o *table.Order) any { return OfTime(o.CancelledAtMs) }},
	{Name: "last_event_at", Type: Time, Help: "time of the latest event",
		get: func(o *table.Order) any { return OfTime(o.LastAtMs) }},
	{Name: "items", Type: JSON, Help: "line items with product_id, category, seller_id, quantity and price (per unit)",
		get: items},
	{Name: "attributes", Type: JSON, Help: "custom attributes, by name", IsPersonal: true,
		get: Attributes},
	{Name: "risk_status", Type: Text, Help: "approved, review, challenged, held or blocked",
		get: func(o *table.Order) any { return string(outcome.StatusOf(o)) }},
	{Name: "outcome", Type: Text, Help: "fraud or good, by disputes and labels; empty if pending, or good only by age",
		get: knownOutcome},
	{Name: "store", Type: Text, Help: "which of the shop's stores took the order",
		get: func(o *table.Order) any { return OfText(o.Store) }},
	{Name: "number", Type: Text, Help: "order number that customers see",
		get: func(o *table.Order) any { return OfText(o.Number) }},
}

type item struct {
	Product  string `json:"product_id"`
	Category string `json:"category,omitempty"`
	Seller   string `json:"seller_id,omitempty"`
	Quantity int64  `json:"quantity"`
	Price    any    `json:"price"` // a string, to keep it exact; null if unknown
	Discount any    `json:"discount,omitempty"`
}

func items(o *table.Order) any {
	all := make([]item, 0, len(o.Items))
	for _, it := range o.Items {
		all = append(all, item{Clean(it.ProductId), Clean(it.Category), Clean(it.SellerId), it.Quantity,
			OfMoneyIf(!it.NoPrice, it.PriceMinor, o.Currency), OfMoneyIf(it.DiscountMinor != 0,
				it.DiscountMinor, o.Currency)})
	}
	return OfJSON(all)
}

// Attributes returns the column value for an order's custom fields.
func Attributes(o *table.Order) any {
	byName := map[string]string{}
	for _, a := range o.AttributeValues() {
		byName[a.Name] = Clean(a.Value)
	}
	return OfJSON(byName)
}

func knownOutcome(o *table.Order) any {
	if kind := outcome.Labelled(o, outcome.Ever).Kind; kind != outcome.Pending {
		return string(kind)
	}
	return nil
}
