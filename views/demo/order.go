package demo

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"weir/topology/event"
)

// BaseCurrency is the currency that Rate refers to.
const BaseCurrency = "EUR"

type market struct {
	region, country, currency string
	share, cards              float64 // of all orders; of this market's orders
	rate                      float64 // the price of one euro
}

var markets = []market{
	{"eu-west", "FR", "EUR", 0.38, 0.8, 1},
	{"eu-central", "DE", "EUR", 0.27, 0.4, 1},
	{"us-east", "US", "USD", 0.2, 0.7, 1.08},
	{"eu-west", "GB", "GBP", 0.15, 0.65, 0.85},
}

// Rate returns the demo's invented exchange rate for a currency. It is the same on every day.
func Rate(currency string, _ event.UnixMilli) (rate event.Rate, ok bool) {
	rate, ok = rates[currency]
	return rate, ok
}

var rates = func() map[string]event.Rate {
	all := map[string]event.Rate{}
	for _, m := range markets {
		all[m.currency], _ = event.ParseRate(fmt.Sprint(m.rate))
	}
	return all
}()

const day = 24 * time.Hour

// order collects the events of one order.
type order struct {
	*market
	rand    *rand.Rand
	created event.Event
	method  string
	card    event.Card
	stolen  bool            // each attempt uses another card
	at      event.UnixMilli // of the latest event
	events  []event.Event
}

func (o *order) pick(values ...string) string { return values[o.rand.IntN(len(values))] }

func (o *order) chance(p float64) bool { return o.rand.Float64() < p }

// add appends an event that follows the previous one by a random time between low and high.
func (o *order) add(low, high time.Duration, e event.Event) {
	o.at = o.at.Add(low + time.Duration(o.rand.Float64()*float64(high-low)))
	e.At, e.OrderID = o.at, o.created.OrderID
	e.ID = e.OrderID + "-" + strconv.Itoa(len(o.events)+1)
	o.events = append(o.events, e)
}

func (o *order) payment(t event.Type, attempt int) event.Event {
	e := event.Event{Type: t, CustomerID: o.created.CustomerID, HasAmount: true, AmountMinor: o.created.AmountMinor,
		Currency: o.currency, Method: o.method, PaymentID: o.created.OrderID + "-p" + strconv.Itoa(attempt),
		Client: o.created.Client}
	if o.method == "card" {
		e.Card = o.card
	}
	if o.stolen {
		e.Card.Fingerprint = "card-" + e.PaymentID
	}
	return e
}

// addToAccount appends an event of the customer's account.
func (o *order) addToAccount(t event.Type, low, high time.Duration) {
	c := &o.created
	o.add(low, high, event.Event{Type: t, CustomerID: c.CustomerID, Region: c.Region, Country: c.Country,
		Channel: c.Channel, Client: c.Client})
	o.events[len(o.events)-1].OrderID = ""
}
