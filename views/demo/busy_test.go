package demo

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/processors/orders"
	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/sim/shop"
	"weir/topology/table"
)

var noon = time.Date(2026, 5, 20, 12, 30, 0, 0, time.UTC)

const declared = `
defaults: {windows: [{every: 1m, keep: 48h}, {every: 1h, keep: 90d}], grace: 24h, max_series: 100}
metrics:
  - {name: orders, help: h, unit: orders, on: order.created, value: count}
  - {name: revenue, help: h, on: payment.captured, value: sum(amount), labels: [country, method, currency]}
  - {name: deliveries, help: h, unit: parcels, on: shipment.delivered, value: count, labels: [on_time]}
  - {name: funnel, help: h, unit: orders, on: funnel, value: count, labels: [stage]}
  - {name: logins, help: h, unit: logins, on: account.login_succeeded, value: count, labels: [country, channel]}
  - {name: time_to_ship, help: h, on: shipment.dispatched, value: quantiles(seconds since created)}
`

func compileMetrics(t *testing.T) *metric.Set {
	t.Helper()
	set, err := metric.Load("metrics.yaml", []byte(declared))
	if err != nil {
		t.Fatal(err)
	}
	return set
}

// totals has the count and sum of each hourly row.
type totals map[string][2]int64

func (all totals) add(key string, cell *table.Cell) error {
	if strings.Contains(key, "/1h/") {
		all[key] = [2]int64{all[key][0] + cell.Count, all[key][1] + cell.Sum}
	}
	return nil
}

func (all totals) addEncoded(key string, value []byte) error {
	cell := new(table.Cell)
	return errors.Join(cell.UnmarshalVT(value), all.add(key, cell))
}

func TestRowsEqualWhatTheEventsWouldCount(t *testing.T) {
	set, settings, from := compileMetrics(t), orders.DefaultSettings(), noon.Truncate(day)
	got, want, counts, to := totals{}, totals{}, set.NewAccumulator(), from.Add(day)
	h, now := newHistory(set, nil), to.Add(2*day)
	earlier := from.Add(-time.Duration(cycle) * time.Second) // its rows are reused
	err := errors.Join(h.send(earlier, earlier.Add(day), now, totals{}.addEncoded), h.send(from, to, now, got.addEncoded))
	if err != nil || len(h.days) != 1 {
		t.Fatalf("%d days were counted: %v", len(h.days), err)
	}
	for second := from.Unix(); second < to.Unix(); second++ {
		row := new(table.Order)
		for _, e := range eventsOf(second, nil) {
			var out orders.Output
			orders.Step(&settings, row, &orders.Input{Event: &e}, &out)
			for _, c := range out.Contributions {
				counts.Add(&c.Facts, c.Sign)
			}
		}
	}
	if err := counts.Drain(want.add); err != nil || len(want) < 50 || len(got) != len(want) {
		t.Fatalf("got %d rows, want %d: %v", len(got), len(want), err)
	}
	for key := range want {
		if got[key] != want[key] {
			t.Errorf("%s: got %v, want %v", key, got[key], want[key])
		}
	}
}

func TestRecentMinutesAreFineEnoughForChartsAndRanges(t *testing.T) {
	for _, c := range []struct {
		now, first string // first is the earliest minute that a chart adds up
		offset     int
	}{
		{"2026-05-20T12:00:30Z", "2026-05-19T23:00:00Z", 0},
		{"2026-05-20T01:00:30Z", "2026-05-19T21:50:00Z", 0},
		{"2026-05-20T18:29:00Z", "2026-05-19T17:30:00Z", 5*3600 + 1800},
	} {
		now, _ := time.Parse(time.RFC3339, c.now)
		first, _ := time.Parse(time.RFC3339, c.first)
		h, got, want := newHistory(compileMetrics(t), time.FixedZone("", c.offset)), map[int64]int64{}, map[int64]int64{}
		yesterday := h.startOfDay(now, -1)
		for from := yesterday.Truncate(day); from.Before(eventsFrom(now)); from = from.Add(day) {
			to := time.Unix(min(from.Add(day).Unix(), eventsFrom(now).Unix()), 0)
			must(t, h.send(from, to, now, func(text string, value []byte) error {
				cell := new(table.Cell)
				key, err := metric.ParseKey(text)
				if err = errors.Join(err, cell.UnmarshalVT(value)); strings.HasPrefix(text, "orders/1m/") {
					got[key.Start.Time().Unix()/60] += cell.Count
				}
				return err
			}))
		}
		for second := first.Unix(); second < eventsFrom(now).Unix(); second++ {
			if _, ok := arrival(second); ok {
				want[second/60]++
			}
		}
		for minute := yesterday.Unix() / 60; minute < first.Unix()/60-2*60; minute += 5 {
			if got[minute] == 0 { // longer steps would widen the normal ranges
				t.Fatalf("at %s, %v has no orders", c.now, time.Unix(minute*60, 0).UTC())
			}
		}
		for minute, n := range want {
			if got[minute] != n {
				t.Fatalf("at %s, %v has %d orders, want %d", c.now, time.Unix(minute*60, 0).UTC(), got[minute], n)
			}
		}
	}
}

func TestEveryHourHasAnOrderEveryFewSeconds(t *testing.T) {
	for hour := range int64(7 * 24) {
		n := 0
		for second := range int64(3600) {
			if _, ok := arrival(noon.Unix() + hour*3600 + second); ok {
				n++
			}
		}
		if n < 1100 || n > 2200 {
			t.Errorf("hour %d has %d orders", hour, n)
		}
	}
}

func TestOrdersEndWithinTheirLifetime(t *testing.T) {
	for template := range templates {
		events := newOrder(template, epoch).playNormally()
		if last := events[len(events)-1].At.Time(); !last.Before(time.Unix(epoch, 0).Add(busyLifetime)) {
			t.Fatalf("template %d ends at %v", template, last)
		}
	}
}

// broker stores what a shop sends, and fails after a given number of events.
type broker struct {
	rows   totals
	events map[string]event.Event // by id
	resent int

	isBlocked func(context.Context, string, []byte) bool
	isHeld    func(context.Context, string) bool
}

var errCrashed = errors.New("crashed")

// run opens the folder's shop and runs it from one time to another. If crashAfter isn't negative, it fails after that
// many events.
func (b *broker) run(t *testing.T, dir string, from, to time.Time, crashAfter int) {
	t.Helper()
	s, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	parser := event.Canonical()
	out := Output{Metrics: compileMetrics(t), Row: b.rows.addEncoded, Flush: func() error { return nil },
		IsBlocked: b.isBlocked, IsHeld: b.isHeld,
		Event: func(_, _ string, value []byte) error {
			if crashAfter--; crashAfter == -1 {
				return errCrashed
			}
			e, err := parser.Parse([]byte(string(value)), 0)
			if err != nil {
				return err
			}
			if _, ok := b.events[e.ID]; ok {
				b.resent++
			}
			b.events[e.ID] = *e
			return nil
		}}
	err = s.run(ctx, out, clock{func() time.Time { return from }, func(_ context.Context, d time.Duration) bool {
		if from = from.Add(d); from.After(to) {
			stop()
		}
		return ctx.Err() == nil
	}})
	if err != nil && !errors.Is(err, errCrashed) {
		t.Fatal(err)
	}
}

// openShop opens a folder in which an earlier version has saved its shop.
func openShop(t *testing.T, saved string) (*Shop, string, *broker) {
	t.Helper()
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "demo.json"), []byte(saved), 0o600))
	s, err := Open(dir)
	must(t, err)
	return s, dir, &broker{rows: totals{}, events: map[string]event.Event{}}
}

// createShop returns a busy shop with five hours of history, none of which it has sent.
func createShop(t *testing.T) (*Shop, string, *broker) {
	t.Helper()
	return openShop(t, `{"opened":"2026-05-20T07:00:00Z","sent":1779260400000,"accounts":true,
		"rows":{"from":"2026-05-20T07:00:00Z","sent":"2026-05-20T07:00:00Z","to":"2026-05-20T09:00:00Z"},
		"first_attack":"2026-05-20T12:30:20Z"}`)
}

func TestEveryOrderCountsOnceAcrossCrashesAndBreaks(t *testing.T) {
	s, dir, b := createShop(t)
	now := noon
	for _, run := range []struct {
		pause      time.Duration
		crashAfter int
	}{{0, 3}, {2 * time.Hour, 5000}, {9 * time.Hour, 10}, {10 * time.Hour, 100}, {3 * time.Hour, -1}, {time.Hour, -1}} {
		now = now.Add(run.pause)
		b.run(t, dir, now, now.Add(time.Minute), run.crashAfter)
	}
	var got, want, gotLogins, wantLogins int64
	for key, row := range b.rows {
		if strings.HasPrefix(key, "orders/") {
			got += row[0]
		} else if strings.HasPrefix(key, "logins/") {
			gotLogins += row[0]
		}
	}
	for _, e := range b.events {
		if e.Type == event.AccountLoginSucceeded {
			gotLogins++
		}
		if _, ok := b.events[e.OrderID+"-1"]; !ok && e.Type.HasOrder() {
			t.Fatalf("event %s was sent, but its order is in the rows", e.ID)
		}
		if e.Type != event.OrderCreated {
			continue
		}
		got++
		for _, later := range eventsOf(e.At.Time().Unix(), nil) {
			if _, ok := b.events[later.ID]; !ok && later.At.Time().Before(now) {
				t.Fatalf("event %s is missing", later.ID)
			}
		}
	}
	for second := s.Opened().Unix(); second < now.Add(time.Minute).Unix(); second++ {
		if template, ok := arrival(second); ok {
			want++
			for _, e := range accountEvents(template, second) {
				if e.Type == event.AccountLoginSucceeded && e.At.Time().Before(now.Add(time.Minute)) {
					wantLogins++
				}
			}
		}
	}
	if gotLogins != wantLogins || wantLogins == 0 {
		t.Errorf("got %d logins, want %d", gotLogins, wantLogins)
	}
	if got != want || b.resent > 5000 {
		t.Errorf("got %d orders, want %d; %d events were resent", got, want, b.resent)
	}
}

func TestOutageFailsOnlyFrenchCardsUntilItIsEnded(t *testing.T) {
	s, _, _ := createShop(t)
	end := noon.Add(2 * time.Minute)
	err := errors.Join(s.Stage(Outage, false, noon), s.Stage(Outage, false, noon), s.Stage(Outage, true, end))
	if err != nil {
		t.Fatal(err)
	}
	staged, failed := s.Status(end).Staged, 0
	for second := noon.Unix() + 1; second < end.Unix()+120; second++ {
		events := eventsOf(second, staged)
		for _, e := range events {
			isHit := events[0].Country == "FR" && e.Method == "card" && second <= end.Unix()
			if e.DeclineCode == "processor_error" {
				failed++
			}
			if isHit && e.Type == event.PaymentCaptured || !isHit && e.DeclineCode == "processor_error" {
				t.Errorf("unexpected event %+v", e)
			}
		}
	}
	if len(staged) != 1 || failed < 15 {
		t.Errorf("%d scenarios, %d failed payments", len(staged), failed)
	}
}

func TestLegacyShopContinuesWhereItStopped(t *testing.T) {
	s, dir, b := openShop(t, `{"opened":"2026-05-19T12:30:00Z","sent":0,"accounts":true}`)
	for _, crashAfter := range []int{3, 2000, 1, -1} {
		b.run(t, dir, noon, noon, crashAfter)
	}
	generator, err := shop.New(s.state.legacyOptions())
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]bool{} // by id
	for r, _ := generator.Next(); !r.Due.Time().After(noon); r, _ = generator.Next() {
		e, err := event.Canonical().Parse(r.Value, 0)
		if err != nil {
			t.Fatal(err)
		}
		want[strings.Clone(e.ID)] = true
	}
	if len(b.events) != len(want) || b.resent > 500 || !errors.Is(s.Stage(Ring, false, noon), ErrCannotStage) {
		t.Errorf("got %d events, want %d; %d were resent", len(b.events), len(want), b.resent)
	}
}
