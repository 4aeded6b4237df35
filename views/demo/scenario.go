package demo

import (
	"fmt"
	"strconv"
	"time"

	"weir/topology/event"
)

// The scenarios that a shop can stage.
const (
	Outage = "outage" // card payments in France fail
	Attack = "attack" // somebody tests stolen cards from one IP address
	Ring   = "ring"   // new accounts share a device, an address and a coupon
)

// fraudPace is the number of seconds between the orders of an attack or a ring.
const fraudPace = 2

// An attack begins with a few quick orders of two cards each. Then the tester keeps trying cards on one more order,
// for long enough that visitors see the checkout block them.
const (
	quickOrders = 3
	lastCards   = 18
)

var durations = map[string]time.Duration{
	Outage: 15 * time.Minute,
	Attack: (quickOrders + 1) * fraudPace * time.Second,
	Ring:   8 * fraudPace * time.Second,

	takeover: time.Second,
}

// Scenario is an outage, an attack or a ring. It affects the orders placed between From and Until.
type Scenario struct {
	Scenario string    `json:"scenario" enum:"outage,attack,ring"`
	From     time.Time `json:"from"`
	Until    time.Time `json:"until"`
}

func newScenario(name string, from time.Time) Scenario {
	from = from.Truncate(time.Second).UTC()
	return Scenario{Scenario: name, From: from, Until: from.Add(durations[name])}
}

func (s Scenario) covers(second int64) bool {
	return s.From.Unix() <= second && second < s.Until.Unix()
}

// eventsOf returns all events of the orders placed in a given second.
func eventsOf(second int64, staged []Scenario) (events []event.Event) {
	isOutage := false
	for _, s := range staged {
		switch {
		case !s.covers(second):
		case s.Scenario == Outage:
			isOutage = true
		case s.Scenario == takeover:
			events = append(events, takeOver(second)...)
		case (second-s.From.Unix())%fraudPace == 0:
			events = append(events, s.fraud(second)...)
		}
	}
	template, ok := arrival(second)
	if !ok {
		return events
	}
	o := newOrder(template, second)
	if isOutage && o.country == "FR" && o.method == "card" {
		return append(events, o.play(2+o.rand.IntN(2), "processor_error")...)
	}
	return append(events, o.playNormally()...)
}

// fraud returns the events of one order of an attack or a ring.
func (s Scenario) fraud(second int64) []event.Event {
	const american, british = templates * 3 / 4, templates * 9 / 10 // templates are sorted by market
	start := s.From.Unix()
	n, name := int(second-start)/fraudPace, strconv.FormatInt(start, 36)
	if s.Scenario == Attack {
		o := newOrder(american+n, second)
		o.identify("c-"+name, fmt.Sprint("198.51.100.", 1+start%251))
		o.created.OrderID += "a"
		o.created.CustomerCreatedAt = event.UnixMilli(s.From.Add(-10 * time.Minute).UnixMilli())
		o.created.Items = []event.Item{{ProductID: "p-004", Category: "books", Quantity: 1, PriceMinor: 199}}
		o.created.AmountMinor, o.method, o.stolen = 199, "card", true
		if n == quickOrders {
			return o.play(lastCards, "incorrect_cvc")
		}
		return o.play(2, "incorrect_cvc")
	}
	o := newOrder(british+n, second)
	o.identify(fmt.Sprint("c-", name, n), fmt.Sprint("198.18.", start%251, ".", 1+n))
	o.created.OrderID += "r"
	o.created.CustomerCreatedAt, o.created.Coupon = o.at.Add(-10*time.Minute), "WELCOME20"
	o.created.Client.DeviceID, o.created.ShippingAddressHash = "d-r"+name, "a-r"+name
	return o.play(3, "")
}
