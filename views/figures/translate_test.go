package figures_test

import (
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/fakeshop"
	"weir/internal/testkit/factstest"
	"weir/processors/orders"
	"weir/topology/erasure"
	"weir/views/figures"
)

const ownMetrics = `
  - {name: app_gmv, on: order.created, where: channel != web, value: sum(total), labels: [coupon, currency]}
  - {name: summaries, on: payment.summary, value: sum(amount), labels: [currency]}
  - {name: lines, on: order.created, each: item, where: "country in (DE, FR)", value: count, labels: [seller_id]}
  - {name: paid, on: funnel, where: stage == paid, value: count, labels: [stage, channel]}
  - {name: per_order, unit: money, ratio: {over: [{metric: revenue}], under: [{metric: orders}]}}
`

// messyShop returns a generated shop in which a tenth of the events arrive late, and some are undone.
func messyShop(t *testing.T, metrics *metric.Document) *testShop {
	s, random := newShop(t, metrics), rand.New(rand.NewPCG(1, 2))
	generator := must(fakeshop.New(fakeshop.Options{Seed: 7, Start: factstest.Start, Orders: 400, Rate: 0.001,
		Reasons: true}))
	undo := strings.NewReplacer(`"id":"`, `"id":"undo-`, "order.cancelled", "order.reopened",
		"payment.captured", "payment.capture_failed", "payment.refunded", "payment.refund_failed",
		"shipment.dispatched", "shipment.cancelled")
	var late []string
	for record, ok := generator.Next(); ok; record, ok = generator.Next() {
		text, kind := string(record.Value), record.Type.String()
		if undo.Replace(kind) != kind && random.IntN(8) == 0 {
			late = append(late, undo.Replace(text))
		}
		if random.IntN(10) == 0 {
			late = append(late, text)
		} else {
			s.apply(text)
		}
	}
	random.Shuffle(len(late), reflect.Swapper(late))
	for _, text := range late {
		s.apply(text)
	}
	const at = "2025-01-02T12"
	s.send(at, "order.created", "no-total", `"items":[{"product_id":"mug","quantity":2}]`)
	s.send(at, "order.created", "rare", `"total":"9.00","items":[{"product_id":"mug","quantity":1,"price":"9.00"}]`)
	s.send(at, "payment.attempted", "rare", `"payment_id":"never","amount":"9.00"`)
	s.send(at, "payment.summary", "no-total", `"amount":"9.00"`)
	s.send(at, "payment.fraud_warning", "rare", `"payment_id":"p","amount":"9.00"`)
	s.send(at, "payment.disputed", "rare", `"payment_id":"p","amount":"9.00"`)
	s.send(at, "payment.dispute_closed", "rare", `"payment_id":"p","amount":"9.00","dispute":{"outcome":"lost"}`)
	return s
}

// age erases the customer of every third order, and replaces every second with what the archive keeps of it.
func (s *testShop) age() {
	erase := orders.Erase(metric.NewCurrent(s.catalogue.Set()))
	for i, id := range slices.Sorted(maps.Keys(s.rows)) {
		if customer := s.rows[id].CustomerId; i%3 == 0 && customer != "" {
			request := &erasure.Request{Customer: customer, Stand: table.StandPrefix + "abcdefghijklmnopqrstuvwxyz"}
			_, row, err := erase(nil, request, id, must(s.rows[id].MarshalVT()))
			s.rows[id] = new(table.Order)
			must(0, s.rows[id].UnmarshalVT(must(row, err)))
		}
		if i%2 == 0 {
			s.rows[id] = orders.Archived(s.rows[id], false)
		}
	}
}

func TestCountsSumsAndRatiosEqualTheirStreamingMetrics(t *testing.T) {
	s := messyShop(t, builtIn(ownMetrics))
	s.age()
	s.settle("2025-03-20T00")
	for _, m := range s.catalogue.Set().Metrics() {
		if m.Kind != metric.Count && m.Kind != metric.Sum && m.Kind != metric.Ratio {
			continue
		}
		questions := []string{"", "convert=true", "window=1d&by=" + strings.Join(m.Labels, ","),
			"window=day&tz=Asia/Kolkata&from=2025-01-02&to=2025-01-05"}
		for _, label := range m.Labels {
			questions = append(questions, "by="+label)
		}
		for _, params := range questions {
			want := show(s.ask(figures.Stream, m.Name+"?"+params))
			if want == "" && params == "" {
				t.Errorf("the shop has nothing that %s counts", m.Name)
			}
			s.expect(figures.Facts, map[string]string{m.Name + "?" + params: want})
		}
	}
}

func TestLargestSeriesAndSketchesAgreeWithTheStream(t *testing.T) {
	s := messyShop(t, builtIn(`
  - {name: spent, on: order.created, value: sum(total), labels: [customer_id, currency]}`)).settle("2025-03-20T00")
	for _, question := range []string{"spent?by=customer_id&top=3&window=1d",
		"spent?by=customer_id&top=2&from=2025-01-03&to=2025-01-05&compare=previous",
		"spent?by=customer_id&top=2&from=2025-01-03&to=2025-01-05&compare=previous&convert=true",
		"spent?by=customer_id&top=3&convert=true",
		"gmv?by=country&top=2", "conversion?by=country&top=3&window=1d",
		"customers?by=country&top=1&window=1d", "funnel?where=stage:paid,stage:delivered&by=country"} {
		s.expect(figures.Facts, map[string]string{question: show(s.ask(figures.Stream, question))})
	}
	estimate := s.ask(figures.Stream, "time_to_deliver").Series[0].Points[0].Value.(float64)
	exact := s.ask(figures.Facts, "time_to_deliver").Series[0].Points[0].Value.(float64)
	if math.Abs(exact/estimate-1) > 0.011 {
		t.Errorf("median time to deliver = %v, but the stream has %v", exact, estimate)
	}
}

func TestMetricsThatFactsCannotExpressHaveNoFigure(t *testing.T) {
	set := must(builtIn(`
  - {name: logins, on: account.login_succeeded, value: count}
  - {name: refunded_units, on: payment.refunded, each: item, value: sum(quantity)}
  - {name: net_sales, on: order.cancelled, value: sum(total), labels: [currency]}
  - {name: per_login, ratio: {over: [{metric: orders}], under: [{metric: logins}]}}`).Compile())
	for _, name := range []string{"buying_sessions", "logins", "refunded_units", "net_sales", "per_login", "unknown"} {
		if f, ok := figures.Lookup(set, name); ok {
			t.Errorf("%s = %+v", name, f)
		}
	}
}

func TestAQuestionKeptLiveHasTheSameAnswer(t *testing.T) {
	metrics := builtIn("")
	set, live := must(metrics.Compile()), map[string]string{}
	const split = "?by=channel&where=country:DE,country:FR"
	for _, m := range set.Metrics() {
		definitions, err := figures.Live(set, m.Name, []string{"channel"}, request("", split).Where)
		if (err != nil) != (m.Name == "buying_sessions") {
			t.Errorf("%s: %v", m.Name, err)
		}
		metrics.Metrics = append(metrics.Metrics, definitions...)
		if err == nil && m.Kind != metric.Quantiles && m.Kind != metric.Top {
			live[m.Name] = definitions[len(definitions)-1].Name
		}
	}
	filtered := map[string]string{}
	for _, question := range []string{"gmv?where=total>5", "gmv?where=country:DE,channel:web",
		"orders?where=coupon:(none),country!:FR,country!:ES", "orders?where=known(coupon) or created_total < 20"} {
		r := request("", question)
		d := must(figures.Live(set, r.Name, nil, r.Where))[0]
		metrics.Metrics, filtered[question] = append(metrics.Metrics, d), d.Name
	}
	s := messyShop(t, metrics).settle("2025-03-20T00")
	for question, kept := range filtered {
		s.expect(figures.Facts, map[string]string{question: show(s.ask(figures.Stream, kept))})
	}
	for name, kept := range live {
		s.expect(figures.Facts, map[string]string{name + split: show(s.ask(figures.Stream, kept+"?by=channel"))})
	}
	for question, want := range map[string]string{"net_sales": "from the facts", "gmv?by=weekday": "weekday",
		"gmv?where=coupon~x": "can't search text", "gmv?where=sold and total > 5": "only the facts have sold"} {
		r := request("", question)
		if _, err := figures.Live(set, r.Name, r.Params["by"], r.Where); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", question, err, want)
		}
	}
}
