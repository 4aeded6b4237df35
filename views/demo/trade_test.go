package demo

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/testkit/tier"
	"weir/views/normal"
	"weir/views/query"
	"weir/views/query/querytest"
)

// eventsBetween returns all events of the orders that a shop gets in a period.
func eventsBetween(st state, from, to time.Time) (all []event.Event) {
	t := newTrade(st.Created)
	for second := from.Unix(); second < to.Unix(); second++ {
		all = append(all, t.eventsOf(second, st.Staged)...)
	}
	return all
}

// Scenarios overlap each other: the welcome, an outage, and the customers who return after an earlier one.
func TestOverlappingScenariosNeverRepeatAnEventID(t *testing.T) {
	for delay := range 2 * welcomePace {
		st, from := state{Created: noon}, noon.Add(time.Duration(delay)*time.Second)
		st.greet(noon)
		ended := newScenario(Outage, noon)
		ended.Until = from
		st.Staged = append(st.Staged, ended, newScenario(Outage, from), newScenario(Ring, from))
		seen := map[string]bool{}
		for _, e := range eventsBetween(st, noon, noon.Add(firstWelcome)) {
			if seen[e.ID] {
				t.Fatalf("with an outage after %d s, two events have the id %s", delay, e.ID)
			}
			seen[e.ID] = true
		}
	}
}

func TestShopObeysHoldsAndLosesNoEventAcrossCrashesAndBreaks(t *testing.T) {
	s, dir, b := createShop(t)
	held := map[string]bool{}
	must(t, s.Stage(Ring, false, noon.Add(time.Minute)))
	cards := 0
	b.isBlocked = func(_ context.Context, _ string, body []byte) bool {
		cards += strings.Count(string(body), "198.51.100.") / 2
		return false
	}
	b.run(t, dir, noon, noon, 20_000)
	b.run(t, dir, noon.Add(time.Minute), noon.Add(5*time.Minute), -1) // the first attack waits for the history
	if cards != 2*quickOrders+lastCards {
		t.Errorf("the checkout asked about %d of the attack's cards", cards)
	}
	b.isHeld = func(_ context.Context, id string) bool {
		if strings.HasSuffix(id, fmt.Sprint(byRing)) {
			held[id] = true
		}
		return held[id]
	}
	end := noon.Add(2 * day)
	b.run(t, dir, end, end, 300)
	b.run(t, dir, end, end, -1)

	s, err := Open(dir)
	must(t, err)
	want := 0
	for _, e := range eventsBetween(s.state, s.Opened(), end) {
		_, sent := b.events[e.ID]
		switch {
		case !e.At.Time().Before(end):
			continue
		case held[e.OrderID] && e.Type == event.ShipmentDispatched:
			want += 2 // a cancellation and a refund
			fallthrough
		case held[e.OrderID] && e.Type.Stream() == "shipments":
			if sent {
				t.Errorf("held order has the event %+v", e)
			}
			continue
		case !sent:
			t.Fatalf("event %s is missing", e.ID)
		}
		if first := b.events[e.OrderID+"-1"]; first.At != 0 && e.At > first.At.Add(lifetime) {
			t.Errorf("event %s is after its order's lifetime", e.ID)
		}
		want++
	}
	if len(b.events) != want || b.resent > 2000 || len(held) < 9+5 {
		t.Errorf("got %d events, want %d; %d were resent, and %d orders held", len(b.events), want, b.resent, len(held))
	}
}

const watched = `
defaults: {windows: [{every: 1m, keep: 48h}, {every: 1h, keep: 90d}], grace: 24h, max_series: 100}
metrics:
  - {name: orders, on: order.created, value: count, labels: [country, channel]}
  - {name: payments_captured, on: payment.captured, value: count, labels: [country, method]}
  - {name: payments_failed, on: payment.failed, value: count, labels: [country, method, decline_code]}
  - {name: shipments_dispatched, on: shipment.dispatched, value: count, labels: [country, carrier]}
`

// count returns the rows that incidents need. It leaves out minutes before the given time.
func count(events []event.Event, minutesFrom time.Time) *querytest.Table {
	counts, countries := map[string]int64{}, map[string]string{}
	for _, e := range events {
		var name string
		var labels []string
		switch e.Type {
		case event.OrderCreated:
			name, labels, countries[e.OrderID] = "orders", []string{e.Channel}, e.Country
		case event.PaymentCaptured:
			name, labels = "payments_captured", []string{e.Method}
		case event.PaymentFailed:
			name, labels = "payments_failed", []string{e.Method, e.DeclineCode}
		case event.ShipmentDispatched:
			name, labels = "shipments_dispatched", []string{e.Carrier}
		default:
			continue
		}
		labels = slices.Insert(labels, 0, countries[e.OrderID])
		if counts[querytest.Key(name, "1h", e.At.Time().Truncate(time.Hour), labels...)]++; e.At.Time().After(minutesFrom) {
			counts[querytest.Key(name, "1m", e.At.Time().Truncate(time.Minute), labels...)]++
		}
	}
	table := querytest.New()
	for _, key := range slices.Sorted(maps.Keys(counts)) {
		table.Add(key, counts[key], counts[key])
	}
	return table
}

func TestShopIsNormalExceptInItsOutages(t *testing.T) {
	set, err := metric.Load("metrics.yaml", []byte(watched))
	must(t, err)
	for n := range 7 { // each weekday, at different times of the day
		created := noon.Add(time.Duration(n) * (day + 203*time.Minute))
		t.Run(created.Format("Mon 15:04"), func(t *testing.T) {
			if n > 0 {
				tier.Release(t)
			}
			s := &Shop{state: state{Created: created, Opened: time.Unix(newTrade(created).opened, 0)}}
			past := eventsBetween(s.state, s.Opened(), created)
			s.state.greet(created.Add(10 * time.Second))
			// watch checks the shop at intervals, until see returns false.
			watch := func(from, to time.Time, every time.Duration, see func(time.Time, normal.Report) bool) {
				table := count(slices.Concat(past, eventsBetween(s.state, created, to)), created.Add(-2*day))
				detector := normal.NewDetector(query.NewCatalogue(set), normal.Settings{})
				var known []normal.Incident
				for at := from.Truncate(time.Minute); at.Before(to); at = at.Add(every) {
					table.Watermark(at)
					report, err := detector.Check(table, at, known)
					if must(t, err); !see(at, report) {
						return
					}
					known = slices.DeleteFunc(known, func(in normal.Incident) bool { return in.Ended.IsZero() })
					known = append(known, report.Incidents...)
				}
			}

			from, to := s.PastIncident()
			var ended []string
			watch(from, to, 5*time.Minute, func(_ time.Time, r normal.Report) bool {
				for _, in := range r.Incidents {
					if !in.Ended.IsZero() {
						ended = append(ended, fmt.Sprint(in.Labels))
					}
				}
				return true
			})
			if fmt.Sprint(ended) != "[map[country:FR method:card]]" {
				t.Errorf("the past has the incidents %v", ended)
			}

			watch(created, created.Add(30*time.Hour), 10*time.Minute, func(at time.Time, r normal.Report) bool {
				if r.State != normal.Normal || r.Orders < r.NormalOrders.Low || r.Orders > r.NormalOrders.High {
					t.Errorf("after %v: %s, %v orders, normal %.1f; %v", at.Sub(created), r.State, r.Orders, *r.NormalOrders,
						r.Incidents)
				}
				return true
			})

			// Stage it in the busiest hour on some days, and in the quietest on others.
			outage := newScenario(Outage, created.Add(time.Duration(n)*2*time.Hour+20*time.Second))
			s.state.Staged = append(s.state.Staged, outage)
			var last normal.Incident
			watch(outage.From, outage.Until.Add(6*time.Minute), time.Minute, func(at time.Time, r normal.Report) bool {
				if len(r.Incidents) > 0 {
					last = r.Incidents[0]
				}
				if at.Sub(outage.From) > 90*time.Second && (len(r.Incidents) > 1 || fmt.Sprint(last.Labels) != "map[method:card]") {
					t.Errorf("%v after the outage began: %+v", at.Sub(outage.From), r.Incidents)
					return false
				}
				return true
			})
			if last.Ended.Before(outage.Until) {
				t.Errorf("the outage ended at %v, but its incident at %v", outage.Until, last.Ended)
			}
		})
	}
}
