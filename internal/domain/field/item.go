package field

import (
	"cmp"
	"math"
	"math/bits"

	"weir/internal/domain/expr"
	"weir/internal/domain/table"
)

// The names of a line's money. A payment's line also has an amount, which is its share of the payment.
const (
	LineAmount = "item.amount"
	Margin     = "margin"
)

var lineAmount = Field{Name: LineAmount, From: "items.price", Type: expr.Money, For: Metrics, Scope: OfItem,
	On: Anything, FixedOn: Anything, OfSeller: true, Integer: lineMoney(ItemAmount),
	Help:   "the line's price times its quantity",
	Column: Column{In: InItems, Name: "amount", Title: "Price times quantity"}}

// itemFields are about an order's lines.
var itemFields = []Field{
	{Name: "lines", Type: expr.Number, For: both, On: AnyOrder, Help: "number of lines in the order",
		Integer: func(f *Facts, _ *table.Item) (int64, bool) { return int64(len(f.Order.OrderedItems())), true }},
	{Name: "units", Type: expr.Number, For: both, On: AnyOrder | Inventory, Integer: units,
		Help: "number of units in the order, or the stock left"},
	{Name: "top_price", From: "items.price", Type: expr.Money, For: both, On: AnyOrder, Integer: topPrice,
		Help: "highest unit price in the order"},
	{Name: "order.cash_goods", For: Rules, On: AnyOrder, Text: ofOrder(cashGoods),
		Help: "gift_card if the order has a gift card, and otherwise unknown; as a feature's key, it gathers the " +
			"whole shop's orders of gift cards"},
	{Name: "order.cash_value", From: "items.price", Type: expr.Money, For: Rules, On: AnyOrder, Fraction: cashValue,
		Help: "face value of the order's gift cards"},

	{Name: "items.product_id", For: Rules, Scope: OfItem, On: AnyOrder | Inventory,
		Text: ofItem((*table.Item).GetProductId), Help: "the product of any of the order's items"},
	{Name: "items.category", For: Rules, Scope: OfItem, On: AnyOrder | Inventory,
		Text: ofItem((*table.Item).GetCategory), Help: "the category of any of the order's items"},
	{Name: "items.seller_id", For: Rules, Scope: OfItem, On: AnyOrder | Inventory,
		Text: ofItem((*table.Item).GetSellerId), Help: "the seller of any of the order's items"},

	{Name: "category", Input: "items.category", For: Metrics, Scope: OfItem, On: Anything, Label: 4,
		Text: ofItem((*table.Item).GetCategory), Help: "the line's category",
		Column: Column{In: InItems, Title: "Category of the item"}},
	{Name: "product_id", Input: "items.product_id", For: Metrics, Scope: OfItem, On: Anything, Label: 13,
		Text: ofItem((*table.Item).GetProductId), Help: "the id of the line's product",
		Column: Column{In: InItems, Title: "Product id"}},
	{Name: "product", From: "items.product_id", For: Metrics, Scope: OfItem, On: Anything, Label: 24,
		Text: ofItem(func(item *table.Item) string { return cmp.Or(item.Name, item.ProductId) }),
		Help: "the name of the line's product, or else its id",
		Column: Column{In: InItems, Title: "Product name, or else its id",
			Details: "The name comes from the order, or from the products topic at that time."}},
	{Name: "seller_id", Input: "items.seller_id", For: Metrics, Scope: OfItem, On: Anything, Label: 14, OfSeller: true,
		Text: ofItem((*table.Item).GetSellerId), Help: "the line's seller",
		Column: Column{In: InItems, Title: "Seller id"}},
	{Name: "has_cost", Type: expr.Bool, For: Metrics, Scope: OfItem, On: Anything, Label: 17, Integer: hasCost,
		Help: "the line's cost is known",
		Column: Column{In: InItems, Title: "The item's cost is known",
			Details: "It is `true` if the products topic had a cost in the order's currency."}},
	{Name: "quantity", Type: expr.Number, For: Metrics, Scope: OfItem, On: Anything, FixedOn: Anything, OfSeller: true,
		Integer: func(_ *Facts, item *table.Item) (int64, bool) { return item.Quantity, true },
		Help:    "the line's units", Column: Column{In: InItems, Title: "Units ordered"}},
	{Name: "price", Input: "items.price", Type: expr.Money, For: Metrics, Scope: OfItem, On: Anything,
		FixedOn: Anything,
		Integer: lineMoney(func(item *table.Item) (int64, bool) { return item.PriceMinor, !item.NoPrice }),
		Help:    "the price of one unit", Column: Column{In: InItems, Title: "Price of one unit"}},
	lineAmount,
	onlyOn(Anything&^Payments, lineAmount.named("amount", lineAmount.Help)),
	{Name: "amount", Type: expr.Money, For: Metrics, Scope: OfItem, On: Payments, FixedOn: Payments, OfSeller: true,
		Integer: func(f *Facts, _ *table.Item) (int64, bool) { return f.LineAmount, !f.Entry.GetNoAmount() },
		Help:    "the line's share of the payment or refund"},
	{Name: "item.cost", Type: expr.Money, For: Metrics, Scope: OfItem, On: Anything, FixedOn: Anything,
		Integer: lineMoney(itemCost), Help: "what all of the line's units cost the shop",
		Column: Column{In: InItems, Name: "cost", Title: "What all units cost the shop"}},
	{Name: Margin, From: "items.price", Type: expr.Money, For: Metrics, Scope: OfItem, On: Anything, FixedOn: Anything,
		Integer: lineMoney(ItemMargin), Help: "item.amount less item.cost",
		Column: Column{In: InItems, Title: "Amount less cost"}},
}

func onlyOn(streams Streams, f Field) Field {
	f.On = streams
	return f
}

func ofItem(get func(*table.Item) string) TextFunc {
	return func(_ *Facts, item *table.Item) string { return get(item) }
}

// lineMoney reads an amount of a line, which is in the order's currency.
func lineMoney(get func(*table.Item) (int64, bool)) IntegerFunc {
	return func(f *Facts, item *table.Item) (int64, bool) {
		minor, ok := get(item)
		return minor, ok && f.hasOrdersCurrency()
	}
}

func hasCost(_ *Facts, item *table.Item) (int64, bool) {
	if item.HasCost {
		return 1, true
	}
	return 0, true
}

func units(f *Facts, _ *table.Item) (n int64, _ bool) {
	for _, item := range f.Order.OrderedItems() {
		n += item.Quantity
	}
	return n, true
}

func topPrice(f *Facts, _ *table.Item) (most int64, hasPrice bool) {
	for _, item := range f.Order.OrderedItems() {
		most = max(most, item.PriceMinor)
		hasPrice = hasPrice || !item.NoPrice
	}
	return most, hasPrice && f.Order.Currency != "" && f.Currency() == f.Order.Currency
}

// ItemAmount returns an item's price times its quantity, and whether that is known.
func ItemAmount(item *table.Item) (int64, bool) {
	if item.AmountMinor != 0 { // goods by weight
		return item.AmountMinor, !item.NoPrice
	}
	return multiply(item.PriceMinor, item.Quantity), !item.NoPrice
}

// itemCost returns what all units of an item cost the shop. Of goods by weight, the share of the price says how much.
func itemCost(item *table.Item) (int64, bool) {
	if item.AmountMinor != 0 && item.PriceMinor != 0 {
		cost := float64(item.CostMinor) * float64(item.AmountMinor) / float64(item.PriceMinor)
		return int64(math.Round(cost)), item.HasCost
	}
	return multiply(item.CostMinor, item.Quantity), item.HasCost
}

// ItemMargin returns an item's amount less its cost, and whether both are known.
func ItemMargin(item *table.Item) (int64, bool) {
	amount, hasPrice := ItemAmount(item)
	cost, hasCost := itemCost(item)
	return amount - cost, hasPrice && hasCost
}

// multiply stops at the greatest numbers instead of wrapping round.
func multiply(a, b int64) int64 {
	negative := (a < 0) != (b < 0)
	high, low := bits.Mul64(magnitude(a), magnitude(b))
	if high != 0 || low > math.MaxInt64 {
		low = math.MaxInt64
	}
	if negative {
		return -int64(low)
	}
	return int64(low)
}

func magnitude(a int64) uint64 {
	if a < 0 {
		return -uint64(a)
	}
	return uint64(a)
}
