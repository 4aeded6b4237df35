package demo

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"time"

	"weir/topology/event"
)

// The busy shop is that of data folders from before trade.go. Each second has at most one order, which is one of a few
// thousand templates. It must not change, or its open orders would never finish and its past wouldn't predict it.

const (
	// templates is the number of different orders, apart from their time and customer.
	templates = 4096
	// busyLifetime limits the time from an order's first event to its last.
	busyLifetime = time.Hour
	// customers is the number of customers per country. They take turns, so none orders often enough to match a rule.
	customers = 100_003
)

var categories = []struct {
	name  string
	euros float64
}{{"fashion", 39}, {"home", 29}, {"electronics", 79}, {"books", 15}}

// peaks has the extra chance of an order at the busiest time of each day in a cycle. Days repeat after one cycle, so
// that weeks of history are cheap to add up. Its length doesn't divide a week, so successive weeks differ.
var peaks = [...]float64{0.2, 0.22, 0.185, 0.21}

const cycle = int64(len(peaks)) * int64(day/time.Second)

// arrival returns the template of the order placed in a given second, if there is one. Demand is lowest at 04:00 UTC,
// with one order in three seconds.
func arrival(second int64) (template int, ok bool) {
	second %= cycle
	days := float64(second-4*60*60) / day.Seconds()
	wave := math.Sin(math.Pi * days)
	chance := 0.33 + peaks[int(days+float64(len(peaks)))%len(peaks)]*wave*wave
	n := rand.NewPCG(uint64(second), uint64(second)*0x9e3779b97f4a7c15).Uint64()
	return int(n % templates), float64(n>>32)/(1<<32) < chance
}

// customerAt returns the id of the customer who orders in a given second.
func customerAt(country string, second int64) string {
	return "c-" + country + strconv.FormatInt(second%customers, 10)
}

// newOrder returns an order without events. The template decides everything but its ids and its time.
func newOrder(template int, second int64) *order {
	r := rand.New(rand.NewPCG(uint64(template), 1))
	where := 0
	for x := (float64(template) + 0.5) / templates; x > markets[where].share; where++ {
		x -= markets[where].share
	}
	o := &order{market: &markets[where], rand: r, method: "paypal", at: event.UnixMilli(second*1000 + r.Int64N(1000))}
	if r.Float64() < o.cards {
		o.method = "card"
	}
	o.created = event.Event{Type: event.OrderCreated, OrderID: "o-" + strconv.FormatInt(second, 36), HasAmount: true,
		Currency: o.currency, Region: o.region, Country: o.country, BillingCountry: o.country,
		ShippingCountry: o.country, Channel: o.pick("web", "web", "app"), PromisedAt: o.at.Add(40 * time.Minute)}
	n := second % customers
	o.identify(customerAt(o.country, second), fmt.Sprintf("100.%d.%d.%d", 64+2*where+int(n>>16), n>>8&255, n&255))
	o.created.CustomerCreatedAt = event.UnixMilli((1_600_000_000 + n*600) * 1000)
	for range 1 + r.IntN(3)/2 {
		product := int(40 * math.Pow(r.Float64(), 2))
		c := categories[product%len(categories)]
		item := event.Item{ProductID: fmt.Sprintf("p-%03d", product+1), Category: c.name,
			Quantity: 1 + r.Int64N(8)/7, PriceMinor: int64(c.euros*o.rate*(0.6+float64(product%7)/7))*100 + 99}
		o.created.Items = append(o.created.Items, item)
		o.created.AmountMinor += item.Quantity * item.PriceMinor
	}
	return o
}

// identify sets the customer, who has one device, address and card.
func (o *order) identify(customer, ip string) {
	name := customer[len("c-"):]
	o.created.CustomerID, o.created.Client = customer, event.Client{IP: ip, DeviceID: "d-" + name}
	o.created.EmailHash, o.created.ShippingAddressHash = "e-"+name, "a-"+name
	o.card = event.Card{Fingerprint: "card-" + name, Country: o.country}
}

// play returns the order's events. The customer tries to pay up to the given number of times. If declineCode is set,
// every attempt fails with it.
func (o *order) play(attempts int, declineCode string) []event.Event {
	o.add(0, 0, o.created)
	for attempt := 1; attempt <= attempts; attempt++ {
		o.add(2*time.Second, 6*time.Second, o.payment(event.PaymentAttempted, attempt))
		failed := o.payment(event.PaymentFailed, attempt)
		if failed.DeclineCode = declineCode; declineCode == "" && o.chance(0.05) {
			failed.DeclineCode = o.pick("insufficient_funds", "insufficient_funds", "do_not_honor")
		}
		if failed.DeclineCode == "" {
			o.add(time.Second, 2*time.Second, o.payment(event.PaymentAuthorized, attempt))
			o.add(time.Second, 2*time.Second, o.payment(event.PaymentCaptured, attempt))
			o.fulfil(attempt)
			return o.events
		}
		o.add(time.Second, 2*time.Second, failed)
	}
	o.add(10*time.Minute, 20*time.Minute, event.Event{Type: event.OrderCancelled, CancelReason: "payment_failed"})
	return o.events
}

// fulfil ships a paid order. A few are refunded or disputed afterwards.
func (o *order) fulfil(attempt int) {
	parcel := event.Event{Type: event.ShipmentDispatched, ShipmentID: o.created.OrderID + "-s1", Carrier: o.carrier,
		Country: o.country}
	o.add(4*time.Minute, 16*time.Minute, parcel)
	parcel.Type = event.ShipmentDelivered
	o.add(10*time.Minute, 28*time.Minute, parcel)
	switch {
	case o.chance(0.03):
		o.add(5*time.Minute, 14*time.Minute, o.payment(event.PaymentRefunded, attempt))
	case o.chance(0.001):
		o.add(5*time.Minute, 14*time.Minute, o.payment(event.PaymentDisputed, attempt))
	}
}

// playNormally returns the order's events when nothing is staged. Some customers give up after one decline.
func (o *order) playNormally() []event.Event { return o.play(1+o.rand.IntN(3), "") }

// accountEvents returns the account events that follow an order: its customer logs in, or a visitor signs up.
func accountEvents(template int, second int64) []event.Event {
	o := newOrder(template, second)
	o.created.OrderID += "l" // for the event ids
	switch {
	case o.chance(0.8): // a sparse topic would hold back the watermark
		if o.chance(0.1) {
			o.addToAccount(event.AccountLoginFailed, time.Second, time.Minute)
		}
		o.addToAccount(event.AccountLoginSucceeded, 5*time.Second, 20*time.Second)
	case o.chance(0.3):
		o.created.CustomerID, o.created.Client = "c-new"+strconv.FormatInt(second, 36), event.Client{}
		o.addToAccount(event.AccountCreated, time.Second, time.Minute)
	}
	return o.events
}

// eventsOf returns all events of the orders placed in a given second.
func eventsOf(second int64, staged []Scenario) (events []event.Event) {
	isOutage := false
	for _, s := range staged {
		switch {
		case !s.covers(second):
		case s.Scenario == Outage:
			isOutage = true
		case s.Scenario != takeover && (second-s.From.Unix())%fraudPace == 0:
			events = append(events, busyFraud(s, second)...)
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

// busyFraud returns the events of one order of an attack or a ring.
func busyFraud(s Scenario, second int64) []event.Event {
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
