package scan

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"weir/internal/testkit/factstest"
	"weir/views/facts"
)

func TestAFootprintIsTouchedOnlyByItsOwnRows(t *testing.T) {
	minute := func(n int64) int64 { return factstest.Start.UnixMilli() + n*60_000 }
	h, past := shopOf(t, 500), facts.Period{From: minute(100), To: minute(200)}
	footprintOf := func(table facts.Table, text string, p facts.Period) (f Footprint) {
		q := must(queryOf(text))
		q.Table, q.Period = table, p
		f.Add(q, minute(500))
		return f
	}
	orders, events := footprintOf(facts.Orders, "value=count", past), footprintOf(facts.Events, "value=count", past)
	cancel := func(order, at int64) func() {
		return func() {
			h.add(fmt.Sprintf(`{"id":"c%d","type":"order.cancelled","time":%d,"order_id":"o%[1]d"}`, order, minute(at)))
		}
	}
	for _, c := range []struct {
		name           string
		change         func()
		orders, events bool
	}{
		{"a new order", func() { h.sell(501, "ann") }, false, false},
		{"a change just after the period", cancel(200, 501), false, false},
		{"a change at its start", cancel(100, 501), true, false},
		{"a late event of an earlier order", cancel(50, 150), false, true},
	} {
		before := h.snapshot()
		c.change()
		after := h.snapshot()
		if o, e := !orders.IsUntouched(t.Context(), before, after), !events.IsUntouched(t.Context(), before,
			after); o != c.orders || e != c.events {
			t.Errorf("%s touches the orders: %t, and the events: %t", c.name, o, e)
		}
	}
	for text, p := range map[string]facts.Period{"value=count": {From: 1}, "value=sum(total)": {To: minute(501)},
		"by=customer_type": past, "value=count(if months_since_first_order>0)": past} {
		if f := footprintOf(facts.Orders, text, p); !f.IsGlobal() {
			t.Errorf("%s in %v doesn't depend on every order", text, p)
		}
	}
}

func TestEveryPartOfAQueryIsInItsKey(t *testing.T) {
	where := func() []facts.Condition { return []facts.Condition{{Values: []string{""}}} }
	q := facts.Query{Where: where(), By: []string{""}, Sort: []string{""},
		Values: []facts.Value{{Aggregate: facts.Aggregate{Where: where()}, Under: &facts.Aggregate{Where: where()}}}}
	var change func(path string, v reflect.Value)
	change = func(path string, v reflect.Value) {
		before := string(keyOf(q).period(q.Period))
		switch {
		case path == ".Values.IsHidden": // the result is the same
			return
		case path == ".Zone":
			q.Zone = must(time.LoadLocation("Asia/Tokyo"))
		case v.Kind() == reflect.Struct:
			for i := range v.NumField() {
				change(path+"."+v.Type().Field(i).Name, v.Field(i))
			}
		case v.Kind() == reflect.Slice:
			change(path, v.Index(0))
		case v.Kind() == reflect.Pointer:
			change(path, v.Elem())
		case v.Kind() == reflect.String:
			v.SetString("a")
		case v.Kind() == reflect.Bool:
			v.SetBool(true)
		default:
			v.Set(reflect.ValueOf(1).Convert(v.Type()))
		}
		if string(keyOf(q).period(q.Period)) == before {
			t.Errorf("the key lacks %s", path)
		}
	}
	change("", reflect.ValueOf(&q).Elem())
	if n := testing.AllocsPerRun(10, func() { keyOf(q) }); n > 1 {
		t.Errorf("a key takes %v allocations", n)
	}
}

func TestQueriesShareTheDifferenceOfTwoSnapshots(t *testing.T) {
	h := shopOf(t, 50)
	before := h.snapshot()
	h.sell(51, "ann")
	after := h.snapshot()
	if n := testing.AllocsPerRun(10, func() { after.Since(before) }); n > 2 {
		t.Errorf("comparing the same snapshots again takes %v allocations", n)
	}
}

func TestAWholeListReadsOnlyWhatHasChanged(t *testing.T) {
	h, cached := shopOf(t, 500), Engine{Cache: new(Cache)}
	for round := range 3 {
		h.sell(501+round, "ann")
		snap, q, rows := h.snapshot(), facts.Query{Limit: maxPage}, 0
		got, want := askAny(t, cached, counting{snap, &rows}, q), askAny(t, Engine{}, snap, q)
		if got != want || round > 0 && rows > 4 {
			t.Errorf("round %d read %d rows\nrepeated %.500s\nfresh    %.500s", round, rows, got, want)
		}
	}
}
