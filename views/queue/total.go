package queue

import (
	"weir/views/cases"
	"weir/views/query"
)

// total adds up the money of cases. An order that is in several of them counts once.
type total struct {
	atRisk, stoppable, held cases.Money
	exchange                query.Exchange
	overlapping             set             // the cases that have an order in common with another
	counted                 map[string]bool // the orders of such cases, so far
}

func newTotal(x *index) *total {
	none := cases.Money{Currency: x.exchange.Base}
	t := &total{atRisk: none, stoppable: none, held: none, exchange: x.exchange, overlapping: set{},
		counted: map[string]bool{}}
	for id := range x.overlaps {
		t.overlapping.add(x.byOrder[id]...)
	}
	return t
}

func (t *total) add(e *Entry) {
	if !t.overlapping.has(e) {
		addMoney(&t.atRisk, &e.atRisk)
		addMoney(&t.stoppable, &e.stoppable)
		addMoney(&t.held, &e.held)
		return
	}
	orders := e.unpacked().Orders
	for i := range orders {
		o := &orders[i]
		if !o.AtRisk || t.counted[o.ID] {
			continue
		}
		t.counted[o.ID] = true
		m := valueOf(o, t.exchange)
		if addMoney(&t.atRisk, &m); o.Stoppable {
			addMoney(&t.stoppable, &m)
		}
		if o.IsHeld() {
			addMoney(&t.held, &m)
		}
	}
}

func valueOf(o *cases.Order, x query.Exchange) cases.Money {
	if o.Currency == "" {
		return cases.Money{Orders: 1, LeftOut: 1}
	}
	if minor, ok := x.Convert(o.Risk, o.Currency, o.Placed); ok {
		return cases.Money{Minor: minor, Orders: 1}
	}
	return cases.Money{Unconverted: map[string]int64{o.Currency: o.Risk}, Orders: 1, LeftOut: 1}
}

func addMoney(to, m *cases.Money) {
	to.Orders += m.Orders
	to.LeftOut += m.LeftOut
	to.Minor += m.Minor
	if m.LeftOut == 0 {
		return
	}
	for currency, minor := range m.Unconverted {
		if to.Unconverted == nil {
			to.Unconverted = map[string]int64{}
		}
		to.Unconverted[currency] += minor
	}
}
