package metric

import "testing"

// compileOne compiles a metric, given its keys from the value of on.
func compileOne(t *testing.T, keys string) *Set {
	t.Helper()
	_, set, err := LoadDocument("x", []byte("defaults: {}\nmetrics: [{name: m, on: "+keys+"}]"))
	if err != nil {
		t.Fatal(err)
	}
	return set
}

// A metric whose hash changes loses its history. These are the hashes that release 66e49f6 computes.
func TestTheSpellingsOfFormat7KeepTheirHashes(t *testing.T) {
	for keys, want := range map[string]uint32{
		`order.created, value: count, where: region == SP`:                                          3382426495,
		`order.created, value: count, where: 'country != "de"', labels: [channel]`:                  2684699876,
		`order.created, value: sum(total), where: "channel in (web, app)", labels: [currency]`:      1838165692,
		`order.created, each: item, value: sum(price*quantity), labels: [currency]`:                 261076895,
		`order.created, each: item, value: sum((price-cost)*quantity), labels: [currency]`:          1928861131,
		`order.created, each: item, value: top(product by quantity)`:                                1943451218,
		`payment.captured, value: sum(amount), where: channel == store, labels: [currency]`:         1789067775,
		`shipment.delivered, value: quantiles(seconds since created), where: complete == true`:      2995614223,
		`order.created, value: distinct(customer), where: coupon != ""`:                             1472265210,
		`order.created, value: quantiles(seconds of session), session: {by: customer_id, gap: 30m}`: 766371682,
		`funnel, value: count, where: stage == paid`:                                                2708510186,
	} {
		set := compileOne(t, keys)
		if got := set.Lookup("m").Hash; got != want || set.NeedsFormat8() {
			t.Errorf("%s: got the hash %d, want %d; needs format 8: %v", keys, got, want, set.NeedsFormat8())
		}
	}
}

func TestExpressionsNeedFormat8(t *testing.T) {
	for _, keys := range []string{
		`order.created, value: count, where: total > 100`,
		`order.created, value: count(if paid)`,
		`order.created, value: max(units)`,
		`order.created, value: distinct(shipping_country)`,
		`order.created, value: count, labels: [{large: total > 100}]`,
		`order.created, value: count, each: seller`,
		`order.created, value: count, tests: [{events: "", values: {all: 0}}]`,
		`shipment.delivered, value: quantiles(order_age)`,
	} {
		if !compileOne(t, keys).NeedsFormat8() {
			t.Errorf("%s: an older instance would ignore this metric", keys)
		}
	}
}

func TestSpacesAndQuotesDoNotChangeAHash(t *testing.T) {
	plain := compileOne(t, `order.created, value: sum(units * 2), where: 'total > 100 and country == "DE"'`)
	other := compileOne(t, `order.created, value: sum( units*2 ), where: "(total>100) && country=='de'"`)
	if plain.Lookup("m").Hash != other.Lookup("m").Hash {
		t.Error("the metric would lose its history")
	}
}

func TestNullIsNotTakenForAWord(t *testing.T) {
	if never := compileOne(t, "order.created, value: count, where: coupon != null").NeverTrue(); len(never) != 1 {
		t.Errorf("got %v, want the advice to write known(coupon)", never)
	}
}

func TestTheUnitOfARatioFollowsFromItsParts(t *testing.T) {
	_, set, err := LoadDocument("x", []byte(`defaults: {}
metrics:
  - {name: value, on: order.created, value: sum(total), labels: [currency]}
  - {name: wait, on: order.created, value: sum(paid_at - at), labels: [currency]}
  - {name: money, ratio: {over: [{metric: value}], under: [{metric: value, of: count}]}}
  - {name: seconds, ratio: {over: [{metric: wait}], under: [{metric: value, of: count}]}}
  - {name: ratio, ratio: {over: [{metric: value}], under: [{metric: value}]}}`))
	if err != nil {
		t.Fatal(err)
	}
	for _, unit := range []string{Money, Seconds, "ratio"} {
		if got := set.Lookup(unit).Unit; got != unit {
			t.Errorf("got the unit %q, want %s", got, unit)
		}
	}
}
