package field

import (
	"math"
	"strings"
	"testing"

	"weir/internal/domain/table"
)

// Stored rows identify their labels by number.
func TestLabelsKeepTheirNumbers(t *testing.T) {
	const stored = "region country channel category customer_id coupon currency method decline_code carrier on_time " +
		"cancel_reason product_id seller_id stage complete has_cost decline_reason dispute_reason dispute_outcome " +
		"payment_terms origin card_brand product store bin"
	for i, name := range strings.Fields(stored) {
		if got := LabelNumber(name); int(got) != i+1 || LabelName(got) != name {
			t.Errorf("%s has the number %d, want %d", name, got, i+1)
		}
	}
}

func TestEveryRowIsComplete(t *testing.T) {
	for _, f := range all {
		if f.Help == "" || f.Type == 0 || f.For == 0 || f.On == 0 || f.Text == nil && f.Number() == nil {
			t.Errorf("%s needs help, a type, readers, streams and a function that reads it", f.Name)
		}
	}
}

func TestMultiplyStopsAtTheGreatestNumbers(t *testing.T) {
	for _, c := range [][3]int64{{3, 4, 12}, {-3, 4, -12}, {math.MaxInt64, 2, math.MaxInt64},
		{math.MinInt64, 2, -math.MaxInt64}, {1 << 40, 1 << 40, math.MaxInt64}, {0, math.MinInt64, 0}} {
		if got := multiply(c[0], c[1]); got != c[2] {
			t.Errorf("%d × %d = %d", c[0], c[1], got)
		}
	}
}

func TestMarginsNeedPriceAndCost(t *testing.T) {
	for _, c := range []struct {
		name string
		item *table.Item
		want int64
		lost bool
	}{
		{"pieces", &table.Item{Quantity: 2, PriceMinor: 1000, CostMinor: 320, HasCost: true}, 1360, false},
		{"free", &table.Item{Quantity: 2, CostMinor: 320, HasCost: true}, -640, false},
		{"by weight: 0.75 kg at 2.00", &table.Item{Quantity: 1, PriceMinor: 200, AmountMinor: 150,
			CostMinor: 100, HasCost: true}, 75, false},
		{"without a cost", &table.Item{Quantity: 2, PriceMinor: 1000}, 2000, true},
		{"without a price", &table.Item{Quantity: 2, NoPrice: true, CostMinor: 320, HasCost: true}, -640, true},
	} {
		if got, isKnown := ItemMargin(c.item); got != c.want || isKnown == c.lost {
			t.Errorf("%s: %d, unknown %v; want %d, %v", c.name, got, !isKnown, c.want, c.lost)
		}
	}
}
