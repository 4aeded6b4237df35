package provider

import "math"

// shopifyPrice is the price of a shipping line or a tax line.
type shopifyPrice struct {
	Price    text         `json:"price"`
	PriceSet shopifyMoney `json:"price_set"`
}

type shopifyShippingLine struct {
	shopifyPrice
	Taxes     []shopifyPrice `json:"tax_lines"`
	Discounts []struct {
		Amount    text         `json:"amount"`
		AmountSet shopifyMoney `json:"amount_set"`
	} `json:"discount_allocations"`
}

// breakdown splits the order's total as Shopify's reports do: a discount on shipping lowers shipping, and tax that
// prices include is taken out of them.
func (o *shopifyOrder) breakdown() breakdown {
	if o.TaxSet.or("") == "" && (o.Tax == "" || o.Currency != o.ShopCurrency) {
		return breakdown{}
	}
	minor := func(set shopifyMoney, plain text) int64 { return toMinor(set.or(plain), o.Currency) }
	tax, discount := minor(o.TaxSet, o.Tax), minor(o.DiscountsSet, o.Discounts)
	var shipping, shippingTax int64
	for _, line := range o.ShippingLines {
		shipping += minor(line.PriceSet, line.Price)
		for _, d := range line.Discounts {
			off := minor(d.AmountSet, d.Amount)
			shipping, discount = shipping-off, discount-off
		}
		for _, t := range line.Taxes {
			shippingTax += minor(t.PriceSet, t.Price)
		}
	}
	if o.TaxesIncluded == "true" {
		if goods := toMinor(o.TotalPrice, o.Currency) - shipping; goods > 0 {
			discount -= int64(math.Round(float64(discount) * float64(tax-shippingTax) / float64(goods)))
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
