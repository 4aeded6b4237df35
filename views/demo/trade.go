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

// A history that loads in seconds allows only a few hundred orders a day, and weir learns from it what is normal. To
// be lively nevertheless, the shop has grown, and is busiest at the time of day when its data folder was created.

// weeks has the orders per day in each week of the history, oldest first. The last figure then stays. It changes by
// whole weeks, or weir would take the growth for a difference between weekdays.
var weeks = [...]float64{80, 95, 115, 140, 170, 205, 250, 300, 340, 340}

// weekdays has the demand on each day of the week, from Sunday.
var weekdays = [...]float64{1.12, 1.06, 1, 0.98, 0.98, 0.92, 0.94}

const (
	day      = 24 * time.Hour
	pastDays = 7 * int64(len(weeks))
	// lifetime limits the time from an order's first event to its last.
	lifetime = 45 * day
	// peakAfter is the time from the shop's creation to the middle of its day.
	peakAfter = 30 * minutes

	// Times are in Unix seconds here.
	minutes, hours, days int64 = 60, 60 * 60, 24 * 60 * 60

	// pastOutageLasts is for how long card payments in France failed on the day before the shop's creation.
	pastOutageLasts = 70 * time.Minute
)

// trade generates the shop's events. It isn't safe for concurrent use.
type trade struct {
	created, opened int64
	// agenda has what happens in each second of the day that ends at plannedTo.
	agenda    map[int64][]func(staged []Scenario) []event.Event
	plannedTo int64
}

func newTrade(created time.Time) *trade {
	return &trade{created: created.Unix(), opened: created.Unix() + peakAfter - days/2 - pastDays*days}
}

// random returns the same numbers for the same purpose and second. They don't depend on when the shop was created, so
// that all demos tell much the same story.
func (t *trade) random(purpose string, second int64) *rand.Rand {
	return rand.New(rand.NewPCG(hash(purpose, second-t.opened), 1))
}

// startOf returns the start of one of the shop's days. They count from 0, and begin when it is quietest.
func (t *trade) startOf(d int64) int64 { return t.opened + d*days }

func (t *trade) pastOutage() int64 { return t.created - days - 20*minutes }

// ordersOn returns the number of honest orders on a day.
func (t *trade) ordersOn(d int64) int {
	noise := 0.96 + 0.08*t.random("demand", t.startOf(d)).Float64()
	weekday := time.Unix(t.startOf(d)+days/2, 0).UTC().Weekday()
	return int(weeks[min(max(d/7, 0), int64(len(weeks)-1))] * weekdays[weekday] * noise)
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

// eventsOf returns all events of the orders placed in a given second. Seconds must not go back.
func (t *trade) eventsOf(second int64, staged []Scenario) (events []event.Event) {
	if second >= t.plannedTo {
		t.planDay((second - t.opened) / days)
	}
	// Two scenarios can bring the same kind of buyer in one second. Both orders would get one id, so the first wins.
	add := func(order []event.Event) {
		if !slices.ContainsFunc(events, func(e event.Event) bool { return e.ID == order[0].ID }) {
			events = append(events, order...)
		}
	}
	for _, happen := range t.agenda[second] {
		add(happen(staged))
	}
	for _, s := range staged {
		since := second - s.From.Unix()
		switch n := int(since / fraudPace); {
		case s.bringsOrder(second):
			add(t.visit(s, second, staged))
		case !s.covers(second) || since%fraudPace != 0:
		case s.Scenario == Attack:
			add(t.testCards(s.From.Unix(), n, second))
		case s.Scenario == Ring && n < t.ringSize(s.From.Unix()):
			add(t.ringOrder(s.From.Unix(), second, express))
		}
	}
	return events
}

// planDay replaces the agenda.
func (t *trade) planDay(d int64) {
	t.agenda, t.plannedTo = map[int64][]func([]Scenario) []event.Event{}, t.startOf(d+1)
	for n, of := 0, t.ordersOn(d); n < of; n++ {
		second := t.placedAt(d, n, of)
		if n%6 == 0 && max(second-t.created, t.created-second) < hours/2 {
			continue // leaves room in the normal range for the welcome and the first attack
		}
		t.agenda[second] = []func([]Scenario) []event.Event{func(staged []Scenario) []event.Event {
			return t.buy(t.newPurchase(second, byCustomer, t.customerAt(d, second)), staged)
		}}
	}
	t.planFraud(d)
}

// customerAt returns who orders in a given second: a new customer, or one whose first order was on an earlier day.
func (t *trade) customerAt(d, second int64) person {
	if t.isFirstOrder(second) {
		return t.newPerson("customer", second)
	}
	r := t.random("returning", second)
	for {
		earlier := d - 2 - int64(r.ExpFloat64()*30) // also before the history
		of := t.ordersOn(earlier)
		first := t.placedAt(earlier, r.IntN(of), of)
		if p := t.newPerson("customer", first); t.isFirstOrder(first) && r.Float64() < p.loyalty {
			return p
		}
	}
}

func (t *trade) isFirstOrder(second int64) bool { return t.random("first", second).Float64() < 0.6 }

// bringsOrder reports whether a scenario adds an honest order in a given second. The usual payments are too few to
// show an outage, or its end, within minutes. So it comes with a rush, and customers come back afterwards.
func (s Scenario) bringsOrder(second int64) bool {
	since, after := second-s.From.Unix(), second-s.Until.Unix()
	switch {
	case s.Scenario == welcome:
		return s.covers(second) && since%(welcomePace+since/minutes*welcomePace) == 0
	case s.Scenario != Outage || since < 0:
		return false
	case after >= 0:
		return after < minutes && after%6 == 0
	}
	return since%30 == 0 || since < 90 && since%3 == 0
}

// welcomePace is the number of seconds between the first orders after a start. They slow down with each minute.
const welcomePace = 12

// visit returns the events of an order that a scenario adds. Markets take turns, so that an outage shows in all of
// them: weir takes failures in a single one for a card tester, until its payments have been missing for a while.
func (t *trade) visit(s Scenario, second int64, staged []Scenario) []event.Event {
	who := t.newPerson("visitor", second)
	if s.Scenario == Outage {
		turn := (second - s.From.Unix()) / 3
		who.moveTo(&markets[turn%int64(len(markets))])
		if who.method = "card"; turn%5 == 4 {
			who.method = "paypal"
		}
	}
	return t.buy(t.newPurchase(second, byVisitor, who), staged)
}

// buy returns the events of an honest order.
func (t *trade) buy(p *purchase, staged []Scenario) []event.Event {
	p.browse()
	sinceOutage := time.Duration(p.second-t.pastOutage()) * time.Second
	if p.method == "card" && p.country == "FR" && sinceOutage >= 0 && sinceOutage < pastOutageLasts {
		return p.giveUp(2+p.rand.IntN(2), "issuer_not_available")
	}
	for _, s := range staged {
		if s.Scenario == Outage && s.covers(p.second) && p.method == "card" {
			return p.giveUp(2+p.rand.IntN(2), "processor_error")
		}
	}
	return p.complete()
}

// buyer says who placed an order. It is the last digit of the order's id, which keeps one second's orders apart.
type buyer int64

const (
	byCustomer buyer = iota
	byVisitor
	byGiftGiver
	byThief // this one and those after it are fraudsters
	byTester
	byRing
	byIntruder
)

func (t *trade) orderID(second int64, by buyer) string {
	return "o-" + strconv.FormatInt(10_000_000+10*(second-t.opened)+int64(by), 10)
}
