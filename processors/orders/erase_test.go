package orders

import (
	"testing"

	"weir/topology/erasure"
	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/table"
)

func TestErasedOrderCanBeCorrectedOrItsIDReused(t *testing.T) {
	const hour = day / 24
	for name, c := range map[string]struct {
		second event.Event
		orders int
	}{
		"sent again":                {created("e2", noon, 2000), 1},
		"sent again days later":     {created("e2", noon+3*day, 2000), 1},
		"another total":             {created("e2", noon+hour, 2500), 1},
		"the next day's first sale": {elsewhere("e2", noon+day, 5000), 2},
		"weeks later":               {created("e2", noon+20*day, 2000), 2},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t)
			s.send(created("e1", noon, 2000))
			s.row.CustomerId = erasure.StandPrefix + "abcdefghijklmnopqrstuvwxyz"
			depersonalize(new(erasure.Request), &s.row, new(metric.Set))
			c.second.EmailHash, c.second.Client.IP = "mail-1", "192.0.2.1"
			s.expect("outcome", s.send(c.second), Applied)
			s.expect("orders with the id", len(ordersOf(&s.row)), c.orders)
			s.expect("the total", s.row.TotalMinor, c.second.AmountMinor)
			s.expect("personal values of the erased order", len(Traces(ordersOf(&s.row)[0])), 0)
		})
	}
}

func TestErasedPaymentsStayWithTheirCardBrand(t *testing.T) {
	o := &table.Order{CustomerId: erasure.StandPrefix + "abcdefghijklmnopqrstuvwxyz",
		Entries: []*table.Entry{{Card: &table.Card{Bin: "424242"}}}}
	later := event.Event{Card: event.Card{BIN: "424242"}}
	depersonalize(new(erasure.Request), o, new(metric.Set))
	keepErased(o, &later)
	if c := o.Entries[0].Card; c.Brand != "visa" || c.Bin != "" || later.Card != (event.Card{Brand: "visa"}) {
		t.Errorf("got %v and %+v, want only the brand", c, later.Card)
	}
}
