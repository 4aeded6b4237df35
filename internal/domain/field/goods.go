package field

import (
	"cmp"
	"slices"

	"weir/internal/domain/table"
	"weir/internal/event"
)

func isGiftCard(item *table.Item) bool { return item.Kind == event.LineGiftCard }

// cashGoods returns the kind of the order's goods that are as good as cash, or "" if it has none. As a feature's key,
// it gathers such orders across all products and buyers.
func cashGoods(o *table.Order) string {
	if slices.ContainsFunc(o.GetItems(), isGiftCard) {
		return event.LineGiftCard
	}
	return ""
}

// cashValue adds up the order's gift cards before discounts, because a thief gets their face value.
func cashValue(f *Facts, _ *table.Item) (float64, bool) {
	o := f.Order
	if o.Currency == "" || f.Currency() != o.Currency {
		return 0, false
	}

	sum := 0.0
	for _, item := range o.Items {
		if !isGiftCard(item) {
			continue
		}
		if item.NoPrice {
			return 0, false
		}
		sum += cmp.Or(float64(item.AmountMinor), float64(item.Quantity)*float64(item.PriceMinor))
	}
	return sum, true
}
