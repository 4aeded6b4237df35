package demo

import (
	"math"
	"math/rand/v2"
	"slices"
	"sort"
	"strconv"
	"time"

	"weir/topology/event"
)

// dailyOrders is the size of an ordinary day in the first week. The shop is busiest at the time of day when its data
// folder was created, which gives yesterday's outage enough payments.
const dailyOrders = 80

// weekdays has the demand on each day of the week, from Sunday.
var weekdays = [...]float64{1.12, 1.06, 1, 0.98, 0.98, 0.92, 0.94}

const (
	day      = 24 * time.Hour
	pastDays = int64(70)
	// lifetime limits the time from an order's first event to its last.
	lifetime = 45 * day
	// peakAfter is the time from the shop's creation to the middle of its day.
	peakAfter = 30 * minutes

	// Times are in Unix seconds here.
	minutes, hours, days int64 = 60, 60 * 60, 24 * 60 * 60
	week                       = 7 * days

	// pastOutageLasts is for how long card payments in France failed on the day before the shop's creation.
	pastOutageLasts = 2 * time.Hour
)

// order returns all events of one order, oldest first. They are the same on every call.
type order func(staged []Scenario) []event.Event

// trade generates the shop's events. It isn't safe for concurrent use.
type trade struct {
	created, opened int64
	sale, saleLasts int64 // of the weekly sale in which the shop was created
	// agenda has what happens in each second of the day that ends at plannedTo.
	agenda    map[int64][]order
	plannedTo int64
}

func newTrade(created time.Time) *trade {
	t := &trade{created: created.Unix(), opened: created.Unix() + peakAfter - days/2 - pastDays*days}
	t.sale, t.saleLasts = saleAround(t.created)
	return t
}

// random returns the same numbers for the same purpose and second. They don't depend on when the shop was created, so
// that all demos tell much the same story.
func (t *trade) random(purpose string, second int64) *rand.Rand {
	return rand.New(rand.NewPCG(hash(purpose, second-t.opened), 1))
}

// startOf returns the start of one of the shop's days. They count from 0, and begin when it is quietest.
func (t *trade) startOf(d int64) int64 { return t.opened + d*days }

func (t *trade) pastOutage() int64 { return t.created - days - 90*minutes }

// growth returns the shop's size compared with its first week. It changes by whole weeks, or weir would take the growth
// for a difference between weekdays. It stops when the history ends.
func (t *trade) growth(second int64) float64 {
	return 1 + 0.015*float64(min(max((second-t.opened)/week, 0), pastDays/7-1))
}

// ordersOn returns the number of honest orders on a day, without those of sales and campaigns.
func (t *trade) ordersOn(d int64) int {
	noise := 0.96 + 0.08*t.random("demand", t.startOf(d)).Float64()
	weekday := time.Unix(t.startOf(d)+days/2, 0).UTC().Weekday()
	return int(dailyOrders * t.growth(t.startOf(d)) * weekdays[weekday] * noise)
}

// placedAt returns the second of one of a day's orders. Each has its own share of the day, because by pure chance one
// hour in five would be outside its normal range.
func (t *trade) placedAt(d int64, n, of int) int64 {
	share := (float64(n) + t.random("time", t.startOf(d)+int64(n)).Float64()) / float64(of)
	return t.startOf(d) + int64(sort.Search(int(days-1), func(second int) bool {
		x := float64(second)/float64(hours) - 12
		return 0.5+0.2*x/24+0.1*math.Erf(x/5)+0.3*math.Erf(x/1.7) >= share
	}))
}

// ordersAt returns the orders that are placed in a given second. Seconds must not go back.
func (t *trade) ordersAt(second int64, staged []Scenario) []order {
	if second >= t.plannedTo {
		t.planDay((second - t.opened) / days)
	}
	orders := t.agenda[second]
	if t.hasSaleOrder(second) || isStaged(staged, campaign, second) && t.hasCampaignOrder(second) {
		orders = append(orders, func(staged []Scenario) []event.Event {
			return t.buy(t.newPurchase(second, byVisitor, t.visitorAt(second)), staged)
		})
	}
	for i := range staged {
		if s := &staged[i]; s.covers(second) && (second-s.From.Unix())%fraudPace == 0 {
			switch start, n := s.From.Unix(), int((second-s.From.Unix())/fraudPace); {
			case s.Scenario == Attack:
				orders = append(orders, func([]Scenario) []event.Event { return t.testCards(start, n, second) })
			case s.Scenario == Ring && n < t.ringSize(start):
				orders = append(orders, func([]Scenario) []event.Event { return t.ringOrder(start, second, express) })
			}
		}
	}
	// Two scenarios can bring the same kind of buyer in one second. Both orders would get one id, so the first wins.
	for i := len(orders) - 1; i > 0; i-- {
		id := orders[i](staged)[0].ID
		if slices.ContainsFunc(orders[:i], func(o order) bool { return o(staged)[0].ID == id }) {
			orders = slices.Delete(orders, i, i+1)
		}
	}
	return orders
}

// planDay replaces the agenda.
func (t *trade) planDay(d int64) {
	t.agenda, t.plannedTo = map[int64][]order{}, t.startOf(d+1)
	for n, of := 0, t.ordersOn(d); n < of; n++ {
		second := t.placedAt(d, n, of)
		t.agenda[second] = []order{func(staged []Scenario) []event.Event {
			p := t.newPurchase(second, byCustomer, t.customerAt(d, n, second))
			p.overlooked = n == 0
			return t.buy(p, staged)
		}}
	}
	t.planFraud(d)
}

// customerAt returns who places a day's nth order: a new customer, or one whose first order was on an earlier day.
func (t *trade) customerAt(d int64, n int, second int64) person {
	const daysBefore, perDay = 60, 200 // the first customers are older than the history
	customer := func(d int64, n int, first int64) person {
		return t.numbered(byCustomer, first, (daysBefore+d)*perDay+int64(n))
	}
	if t.isFirstOrder(second) {
		return customer(d, n, second)
	}
	r := t.random("returning", second)
	for {
		earlier := d - 2 - int64(r.ExpFloat64()*30)
		of := t.ordersOn(earlier)
		n := r.IntN(of)
		if first := t.placedAt(earlier, n, of); earlier >= -daysBefore && t.isFirstOrder(first) {
			if p := customer(earlier, n, first); r.Float64() < p.loyalty {
				return p
			}
		}
	}
}

func (t *trade) isFirstOrder(second int64) bool { return t.random("first", second).Float64() < 0.6 }

// buy returns the events of an honest order.
func (t *trade) buy(p *purchase, staged []Scenario) []event.Event {
	p.browse()
	sinceOutage := time.Duration(p.second-t.pastOutage()) * time.Second
	if p.method == "card" && p.country == "FR" && sinceOutage >= 0 && sinceOutage < pastOutageLasts {
		return p.giveUp(2+p.rand.IntN(2), "issuer_not_available")
	}
	if p.method == "card" && isStaged(staged, Outage, p.second) {
		return p.giveUp(2+p.rand.IntN(2), "processor_error")
	}
	return p.complete()
}

// buyer says who placed an order. It is the last digit of the order's id, which keeps one second's orders apart.
type buyer int64

const (
	byCustomer buyer = iota
	byVisitor        // in a sale or a campaign
	byGiftGiver
	byThief // this one and those after it are fraudsters
	byTester
	byRing
	byIntruder
)

func (t *trade) orderID(second int64, by buyer) string {
	return "o-" + strconv.FormatInt(10_000_000+10*(second-t.opened)+int64(by), 10)
}
