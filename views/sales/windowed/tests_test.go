package windowed

import (
	"strings"
	"testing"

	"weir/internal/domain/metric"
)

const threeOrders = `
        10:00 order.created       o1 total=600.00 EUR country=DE coupon=X items=books/a:2x300.00
        10:05 order.created       o2 total=20.50 EUR country=FR items=books/a:1x20.50
        10:10 order.created       o3 total=100.00 EUR country=DE items=toys/b:4x25.00 breakdown.tax=16.00
        13:00 shipment.dispatched o1 shipment=s1 carrier=dhl
        11:00 payment.captured    o1 amount=600.00 EUR payment=p1 method=boleto
        13:30 payment.attempted   o4 amount=5.00 EUR payment=p4
        advance 2026-01-05T00:00`

func TestTestsOfMetrics(t *testing.T) {
	for _, c := range []struct{ keys, values, want string }{
		{"order.created, value: count, labels: [country]", "{all: 3, country=DE: 2, country=US: 0}", ""},
		{"order.created, value: count, where: paid", "{all: 1}", ""},
		{"order.created, value: avg(total), labels: [currency]", "{all: {value: 240.17, count: 3}}", ""},
		{"order.created, value: avg(units)", "{all: 2.3333}", ""},
		{"order.created, value: sum(units / 8)", "{all: 0.875}", ""},
		{"order.created, value: max(total), labels: [currency, {large: total > 99}]", "{large=false: 20.50}", ""},
		{"order.created, value: min(total), labels: [currency, country]", "{all: 20.50, country=US: none}", ""},
		{"order.created, value: count(if known(coupon)) / count", "{all: 33.33%}", ""},
		{"order.created, each: item, value: top(category by quantity)", "{all: {toys: 4, books: 3}}", ""},
		{"shipment.dispatched, value: quantiles(at - paid_at)", "{all: {p50: 2h, max: 2h}}", ""},
		{"order.created, value: sum(total - order.tax), labels: [currency]", "{all: {value: 84, count: 1}}", ""},
		{"payment.attempted, value: count(*)", "{all: 1}", ""},
		{"order.created, value: count, session: {by: country, gap: 30m}", "{all: 2}", ""},

		{"order.created, value: sum(total), labels: [currency]", "{all: 720}", "all: value is 720.5, not 720"},
		{"shipment.dispatched, value: max(at - paid_at)", "{all: 3h}", "all: value is 2h0m0s, not 3h"},
		{"order.created, value: count", "{all: none}", "value is 3, not none"},
		{"order.created, value: count", "{}", "list what the metric must be"},
		{"order.created, value: count", "{DE: 2}", "write all, or labels"},
		{"order.created, value: count", "{country=DE: 2}", `no label "country"`},
		{"order.created, value: count", "{all: {p50: 2}}", "has no p50"},
		{"order.created, value: count", "{all: many}", "isn't a value"},
	} {
		d, err := metric.ParseUntrusted("x", []byte("metrics: [{name: m, on: "+c.keys+", tests: [{values: "+c.values+
			`, events: "`+strings.ReplaceAll(threeOrders, "\n", `\n`)+`"}]}]`))
		if err != nil {
			t.Fatal(err)
		}
		results, err := RunTests(d, []string{"m"})
		if err != nil || len(results) != 1 {
			t.Fatalf("%s: %v, %v", c.keys, results, err)
		}
		got := results[0].Mistake + strings.Join(results[0].Wrong, "; ")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s, %s: got %q, want %q", c.keys, c.values, got, c.want)
		}
	}
}
