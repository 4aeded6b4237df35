package provider

import "weir/topology/event"

// shopifyPrice is the price of a shipping line or a tax line.
type shopifyPrice struct {
	Price    text         `json:"price"`
	PriceSet shopifyMoney `json:"price_set"`
}

type shopifyShippingLine struct {
	shopifyPrice
	Taxes     []shopifyPrice    `json:"tax_lines"`
	Discounts []shopifyDiscount `json:"discount_allocations"`
}

type shopifyDiscount struct {
	Amount    text         `json:"amount"`
	AmountSet shopifyMoney `json:"amount_set"`
}

// shipping returns what shipping costs after its discount, its tax, and that discount.
func (o *shopifyOrder) shipping() (price, tax, discount int64) {
	for _, line := range o.ShippingLines {
		price += o.minor(line.PriceSet, line.Price)
		for _, d := range line.Discounts {
			discount += o.minor(d.AmountSet, d.Amount)
		}
		for _, t := range line.Taxes {
			tax += o.minor(t.PriceSet, t.Price)
		}
	}
	return price - discount, tax, discount
}

// breakdown splits the order's total as Shopify's reports do: a discount on shipping lowers shipping, and tax that
// prices include is taken out of them.
func (o *shopifyOrder) breakdown() breakdown {
	if o.TaxSet.or("") == "" && (o.Tax == "" || o.Currency != o.ShopCurrency) {
		return breakdown{}
	}
	shipping, shippingTax, shippingDiscount := o.shipping()
	tax, discount := o.minor(o.TaxSet, o.Tax), o.minor(o.DiscountsSet, o.Discounts)-shippingDiscount
	if o.TaxesIncluded == "true" {
		if goods := toMinor(o.TotalPrice, o.Currency) - shipping; goods > 0 {
			discount -= event.Share(discount, tax-shippingTax, goods)
		}
		shipping -= shippingTax
	}
	return breakdown{fromMinor(tax, o.Currency), fromMinor(max(shipping, 0), o.Currency),
		fromMinor(max(discount, 0), o.Currency)}
}

// taxOf returns the tax in a refund's transaction, or "" unless that pays for exactly the returned items.
func (f *shopifyRefund) taxOf(r *record) text {
	var goods, tax int64
	for _, line := range f.Items {
		goods += toMinor(line.SubtotalSet.or(line.Subtotal), r.Currency)
		tax += toMinor(line.TaxSet.or(line.Tax), r.Currency)
	}
	if amount := toMinor(r.Amount, r.Currency); goods == 0 || amount != goods && amount != goods+tax {
		return ""
	}
	return fromMinor(tax, r.Currency)
}
