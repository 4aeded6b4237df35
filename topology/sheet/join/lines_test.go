package join

import (
	"testing"

	"weir/topology/event"
)

func TestOrdersKeepTheirBreakdownAndProductNames(t *testing.T) {
	inputs := inputsOf(t, `[{currency: EUR, columns: {order_id: id, created_at: at, shipping: postage,
		items.product_id: sku, items.name: title, items.price: price, items.discount_percent: rebate}}]`,
		file{"a.csv", "id,at,postage,sku,title,price,rebate\n1,2024-05-13,4,a,Mug,10,10\n1,2024-05-13,4,b,Mug,20,25\n"})
	e := eventsOf(t, run(t, inputs, Options{}))[0]
	want := event.Breakdown{Shipping: event.OptionalAmount{Minor: 400, Known: true},
		Discount: event.OptionalAmount{Minor: 600, Known: true}}
	if e.AmountMinor != 2800 || e.Breakdown != want || e.Items[0].Name != "Mug" {
		t.Errorf("got %+v", e)
	}
}
