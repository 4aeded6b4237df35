package monitors_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/event"
	"weir/internal/testkit/querytest"
	"weir/topology/rulebook"
	"weir/views/figures/normal"
	"weir/views/query"
	"weir/views/sales/incidents"
	"weir/views/sales/monitors"
	"weir/views/sales/monitors/monitor"
)

var noon = time.Date(2026, 3, 11, 12, 0, 0, 0, time.UTC)

type shop struct {
	*testing.T
	monitors.Source
	rows *querytest.Table
}

// newShop returns a shop whose base currency is EUR, and in which 1 EUR costs 2 USD.
func newShop(t *testing.T) *shop {
	catalogue, rows := query.NewCatalogue(querytest.Catalogue().Set()), querytest.New()
	catalogue.Shop = metric.Shop{Currency: "EUR", Rate: func(currency string, _ event.UnixMilli) (event.Rate, bool) {
		rate, _ := event.ParseRate("2")
		return rate, currency == "USD"
	}}
	rows.Watermark(noon)
	return &shop{t, monitors.Source{Catalogue: catalogue, Metrics: rows, Ranges: normal.NewRanges(catalogue)}, rows}
}

func (s *shop) add(metric string, at time.Time, count, sum int64, labels ...string) {
	for _, w := range querytest.Windows {
		s.rows.Add(querytest.Key(metric, w.Name, at.Truncate(w.Length), labels...), count, sum)
	}
}

func (s *shop) orders(at time.Time, n int64, country string) {
	s.add("orders", at, n, 0, "eu", country, "web", "EUR")
}

func (s *shop) monitor(fields string) monitor.Monitor {
	s.Helper()
	d, err := monitors.Parse(s.Catalogue, "test", []byte("monitors: [{id: m, "+fields+"}]"))
	if err != nil {
		s.Fatal(err)
	}
	m, err := monitors.Decode(d.Entries[0])
	if err != nil {
		s.Fatal(err)
	}
	return m
}

func (s *shop) evaluate(m monitor.Monitor, at time.Time, firing bool) incidents.Reading {
	s.Helper()
	r, err := monitors.Evaluate(m, s.Source, at, firing)
	if err != nil {
		s.Fatal(err)
	}
	return r
}

func (s *shop) preview(fields string) *monitors.MonitorPreview {
	s.Helper()
	p, err := monitors.Preview(s.Context(), s.monitor(fields), s.Source, noon)
	if err != nil {
		s.Fatal(err)
	}
	return p
}

func TestMistakesNameTheirLineAndFix(t *testing.T) {
	for fields, want := range map[string]string{
		"metric: ordres\nwhen: below_normal":                           `:3:5: monitor m: metric: there is no metric`,
		"metric: orders\nwhen: under":                                  ":4:5: monitor m: when: must be one of below_normal",
		"metric: orders\nwhen: below":                                  "limit: write a plain number",
		"metric: orders\nwhen: below\nlimit: NaN":                      "limit: write a plain number",
		"metric: gmv\nwhen: below\nlimit: 1,000":                       "without a unit or thousands separators",
		"metric: refund_rate\nwhen: above\nlimit: 5":                   "write a percentage such as 90%",
		"metric: orders\nwhen: below_normal\nlimit: 5":                 "below_normal has no limit",
		"metric: orders\nwhen: below_normal\nfor: 90s":                 "for: must be whole minutes",
		"metric: orders\nwhen: below_normal\nwhere: [contry:FR]":       `where: unknown field "contry"`,
		"metric: orders\nwhen: below_normal\nwhere: [customer_id:c-1]": "customer_id is personal data",
		"metric: orders\nwhen: below_normal\nlimt: 3":                  "limt",
		"metric: top_products\nwhen: above\nlimit: 5%":                 "limit: write a plain number",
		"metric: time_to_pay\nwhen: above_normal":                      "quantile: choose one",

		"metric: net_sales\nwhen: below\nlimit: 5%":                  "limit: write a plain number",
		"metric: net_sales\nwhen: below_normal\nwhere: [paid:yes]":   `where: invalid value "yes" for paid`,
		"metric: net_sales\nwhen: below_normal\nwhere: [country]":    "where: invalid condition",
		"metric: net_sales\nwhen: below_normal\nwhere: [product:x]":  `where: events has no field "product"`,
		"metric: net_sales\nwhen: below_normal\nwhere: [customer:c]": "customer is personal data",
		"metric: orders\nwhen: below_normal\nwhere: [customer_id~c]": "customer_id is personal data",

		"metric: orders\nwhen: below_normal\nwhere: [total > 1 or customer_id == 'c']": "customer_id is personal",
		"metric: sales\nwhen: below_normal\nwhere: [carrier:dhl]": "when: this depends on the " +
			"field carrier",
		"metric: unshipped_value\nwhen: above_normal": "no normal range; use below " +
			"or above",
		"metric: unpaid_orders\nwhen: above_normal": "no normal range; use below " +
			"or above",
	} {
		file := "monitors:\n  - id: m\n    " + strings.ReplaceAll(fields, "\n", "\n    ")
		_, err := monitors.Parse(querytest.Catalogue(), "m.yaml", []byte(file))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", fields, err, want)
		}
	}
}

func TestEntriesSurviveExportInAnyStyle(t *testing.T) {
	const file = `monitors:
  - {id: flow, metric: orders, when: below, limit: 007, where: ["country:NO", "channel:a b"]}
  - title: "Revenue: low"
    id: block # ours
    metric: revenue
    where:
      - country:FR
    when: below_normal
`
	d, err := monitors.Parse(querytest.Catalogue(), "first", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	again, err := monitors.Parse(querytest.Catalogue(), "second", d.YAML())
	if effects := rulebook.Compare(&d, &again); err != nil || len(effects) > 0 || len(again.Entries) != 2 {
		t.Errorf("%v, %+v in\n%s", err, effects, d.YAML())
	}
	if _, err := monitors.Parse(nil, "twice", []byte("monitors: [{id: a}, {id: a}, {id: A/b}]")); err == nil ||
		!strings.Contains(err.Error(), "another monitor has this id") || !strings.Contains(err.Error(), "lowercase") {
		t.Errorf("duplicate and invalid ids: %v", err)
	}
}

func TestFixedLimits(t *testing.T) {
	s, recently := newShop(t), noon.Add(-5*time.Minute)
	s.orders(noon.Add(-3*time.Hour), 50, "FR")
	s.orders(recently, 4, "DE")
	s.orders(noon, 100, "FR") // the unfinished minute
	s.add("payments_captured", recently, 21, 0, "card", "eu", "FR")
	s.add("payments_failed", recently, 9, 0, "card", "eu", "FR", "declined")
	s.add("payments_failed", recently, 2, 0, "card", "eu", "IT", "declined")
	s.add("gmv", recently, 1, 999, "eu", "DE", "web", "EUR")
	s.add("gmv", recently, 1, 2000, "us", "US", "web", "USD")
	s.add("gmv", recently, 1, 500, "asia", "JP", "web", "JPY")
	s.add("gmv", noon.Add(-3*time.Hour), 1, 1, "eu", "DE", "web", "EUR")
	for range 20 {
		s.rows.Took(querytest.Key("time_to_pay", "1m", recently, "eu", "FR"), 10*time.Minute)
	}
	const rate = "metric: payment_success_rate, when: below, "
	for fields, want := range map[string]string{
		"metric: orders, when: below, limit: 5": "firing: 4 in the 15m before " +
			"2026-03-11 12:00 UTC. The limit is 5.",
		"metric: orders, when: below, limit: 4":                        "quiet",
		"metric: orders, when: above, limit: 4":                        "quiet",
		"metric: orders, when: below, limit: 1, where: ['country:FR']": "firing: 0 in",
		"metric: shipments_dispatched, when: below, limit: 1":          "unknown", // the shop has never sent one

		rate + "limit: 80%, where: ['country:FR']": "firing: 70% in the 15m before " +
			"2026-03-11 12:00 UTC. The limit is 80%.",
		rate + "limit: 80%": "firing: 65.6% in",
		rate + "limit: 65.65%": "firing: 65.63% in the 15m before " +
			"2026-03-11 12:00 UTC. The limit is 65.65%.",
		rate + "limit: 70%, where: ['country:FR']":               "quiet",
		rate + "limit: 80%, where: ['country:ES']":               "unknown",
		rate + "limit: 80%, where: ['country:IT']":               "unknown",
		rate + "limit: 80%, where: ['country:IT'], min_count: 2": "firing: 0%",

		"metric: gmv, when: below, limit: 20": "firing: 19.99 EUR in the 15m before 2026-03-11 12:00 UTC. " +
			"The limit is 20.00 EUR. Left out for lack of an exchange rate: JPY.",
		"metric: gmv, when: above, limit: 19.99":                        "quiet",
		"metric: gmv, when: above, limit: 499, where: ['currency:JPY']": "firing: 500 JPY",
		"metric: gmv, when: below, limit: 1, where: ['country:JP']":     "unknown",

		"metric: time_to_pay, quantile: 0.95, when: above, limit: 5m":  "firing: The p95 was ",
		"metric: time_to_pay, quantile: 0.95, when: above, limit: 11m": "quiet",
		"metric: time_to_ship, quantile: 0.5, when: below, limit: 1h":  "unknown",
	} {
		r, got := s.evaluate(s.monitor("for: 15m, "+fields), noon.Add(30*time.Second), false), "unknown"
		if r.Known && r.Firing {
			got = "firing: " + r.Summary
		} else if r.Known {
			got = "quiet"
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", fields, got, want)
		}
	}
	s.rows.Present(0)
	if r := s.evaluate(s.monitor("metric: orders, when: below, limit: 5"), noon, false); r.Known {
		t.Errorf("with partitions missing: %+v", r)
	}
}

func TestAMonitorFiresUntilFifteenMinutesAfterTheLastBreach(t *testing.T) {
	s, rng, start := newShop(t), rand.New(rand.NewPCG(1, 2)), noon.Add(-10*time.Hour)
	counts := make([]int64, 600)
	for i := range counts {
		counts[i] = 1 + rng.Int64N(9)
		s.orders(start.Add(time.Duration(i)*time.Minute), counts[i], "FR")
	}
	m, firing, lastBreach, changes := s.monitor("metric: orders, when: above, limit: 23, for: 3m"), false, -99, 0
	for i := 3; i <= len(counts); i++ {
		if counts[i-1]+counts[i-2]+counts[i-3] > 23 {
			lastBreach = i
		}
		r := s.evaluate(m, start.Add(time.Duration(i)*time.Minute), firing)
		if r.Firing != (i-lastBreach < 15) || r.Firing != (r.Value > 23) {
			t.Fatalf("minute %d: %+v, and the last breach was in minute %d", i, r, lastBreach)
		}
		figure := func(end int) string {
			return fmt.Sprintf("%d in the 3m before %s.", counts[end-1]+counts[end-2]+counts[end-3],
				start.Add(time.Duration(end)*time.Minute).Format("2006-01-02 15:04 MST"))
		}
		if r.Firing && (!strings.HasPrefix(r.Summary, figure(lastBreach)) ||
			(r.Recovery == figure(i)) != (lastBreach < i)) {
			t.Fatalf("minute %d: %+v, and the last breach was %s", i, r, figure(lastBreach))
		}
		if r.Firing != firing {
			changes++
		}
		firing = r.Firing
	}
	if changes < 4 {
		t.Errorf("only %d changes, so the test shows little", changes)
	}
}

func TestAnIncidentBeginsAtTheFirstBadMinute(t *testing.T) {
	const rate = "metric: payment_success_rate, when: below, limit: 80%, for: "
	s, outage := newShop(t), noon.Add(-8*time.Minute)
	for at := noon.Add(-2 * time.Hour); at.Before(noon); at = at.Add(time.Minute) {
		failed := int64(1)
		if !at.Before(outage) {
			failed = 18
		} else if at.Equal(outage.Add(-4 * time.Minute)) { // by chance
			failed = 5
		}
		s.add("payments_captured", at, 20-failed, 0, "card", "eu", "FR")
		s.add("payments_failed", at, failed, 0, "card", "eu", "FR", "declined")
	}
	for _, fields := range []string{rate + "15m", rate + "5m",
		"metric: payments_captured, when: below, limit: 200, for: 15m",
		"metric: payments_failed, when: above, limit: 150, for: 30m"} {
		if r := s.evaluate(s.monitor(fields), noon, false); !r.Firing || !r.Began.Equal(outage) {
			t.Errorf("%s: got %+v, want it to begin at %v", fields, r, outage)
		}
	}
}

// withOutages adds about 100 orders an hour for some days, except for three hours on each of two days.
func (s *shop) withOutages(days int) (first, second time.Time) {
	first, second = noon.Add(-5*24*time.Hour), noon.Add(-3*time.Hour)
	rng := rand.New(rand.NewPCG(3, 4))
	for at := noon.AddDate(0, 0, -days); at.Before(noon); at = at.Add(time.Hour) {
		s.orders(at, 500, "DE")
		if at.Before(first) || !at.Before(first.Add(3*time.Hour)) && at.Before(second) {
			for i := range 10 {
				s.orders(at.Add(time.Duration(i)*6*time.Minute), 8+rng.Int64N(5), "FR")
			}
		}
	}
	return first, second
}

func TestPreviewAndEvaluationFindTheSameOutages(t *testing.T) {
	s := newShop(t)
	first, second := s.withOutages(40)
	for _, when := range []string{"when: below, limit: 50", "when: below_normal"} {
		fields := "metric: orders, where: ['country:FR'], for: 1h, " + when
		p := s.preview(fields)
		if len(p.Fired) != 2 || !p.Fired[0].From.Equal(first) || p.Fired[0].To == nil ||
			!p.Fired[0].To.Equal(first.Add(4*time.Hour)) || !p.Fired[1].From.Equal(second) || p.Fired[1].To != nil {
			t.Errorf("%s: fired %+v", when, p.Fired)
		}
		if p.Every != "1h" || p.Over != "1h" || p.Tests != 28*24 {
			t.Errorf("%s: %d tests every %s over %s", when, p.Tests, p.Every, p.Over)
		}
		m := s.monitor(fields)
		if before, during := s.evaluate(m, second, false), s.evaluate(m, noon, false); !before.Known ||
			before.Firing || !during.Firing {
			t.Errorf("%s: before the outage %+v, during it %+v", when, before, during)
		}
	}
	if p := s.preview("metric: orders, where: ['country:FR'], when: above_normal"); len(p.Fired) > 0 {
		t.Errorf("above normal: fired %+v", p.Fired)
	}
}

func TestMonitorFiresOnAHolidayOnlyIfTheShopWasOpen(t *testing.T) {
	for name, c := range map[string]struct {
		early, late int64 // orders an hour, before and after 9:00
		fires       bool
	}{"closed": {0, 0, false}, "slow": {20, 20, false}, "a rush ends": {400, 20, false}, "outage": {120, 0, true}} {
		s := newShop(t)
		s.Catalogue.Shop.Holidays = []string{noon.Format(time.DateOnly)}
		for hours := 1; hours < 22*24; hours++ {
			n := int64(40)
			if hours <= 3 {
				n = c.late
			} else if hours <= 12 {
				n = c.early
			}
			parts := int64(1)
			if hours <= 48 { // minutes show how many orders come together
				parts = n
			}
			for i := range time.Duration(parts) {
				s.orders(noon.Add(i*time.Hour/time.Duration(parts)-time.Duration(hours)*time.Hour), n/parts, "FR")
			}
		}
		const fields = "metric: orders, when: below_normal"
		r, p := s.evaluate(s.monitor(fields), noon, false), s.preview(fields)
		if !r.Known || r.Firing != c.fires || (len(p.Fired) > 0) != c.fires {
			t.Errorf("%s: got %+v, and the preview fired %+v", name, r, p.Fired)
		}
	}
}

func TestPreviewOfAYoungShop(t *testing.T) {
	s := newShop(t)
	s.withOutages(6)
	p := s.preview("metric: orders, where: ['country:FR'], when: below, limit: 50")
	if len(p.Fired) != 2 || p.From.Before(noon.AddDate(0, 0, -6)) {
		t.Errorf("tested from %v, and fired %+v", p.From, p.Fired)
	}
	if p := s.preview("metric: orders, when: below_normal"); !p.Learning || len(p.Fired) > 0 {
		t.Errorf("learning is %t, and it fired %+v", p.Learning, p.Fired)
	}
}

func TestPreviewDrawsOnlyTheDipsThatFire(t *testing.T) {
	s := newShop(t)
	for i, tries := range []int64{30, 30, 5, 30, 25, 30} { // all fail in the hours with fewer
		at := noon.Add(time.Duration(i-6) * time.Hour)
		if tries == 30 {
			s.add("payments_captured", at, tries, 0, "card", "eu", "FR")
		} else {
			s.add("payments_failed", at, tries, 0, "card", "eu", "FR", "declined")
		}
	}
	p := s.preview("metric: payment_success_rate, when: below, limit: 80%, for: 1h")
	dips := 0
	for _, point := range p.Points {
		if point.Value != nil && *point.Value < *p.Limit {
			dips++
		}
	}
	if dips != 1 || len(p.Fired) != 1 || p.Untested == 0 {
		t.Errorf("%d dips and %d untested periods, and it fired %+v", dips, p.Untested, p.Fired)
	}
}

func TestPreviewScalesALimitToItsResolution(t *testing.T) {
	s := newShop(t)
	s.withOutages(1)
	p := s.preview("metric: orders, where: ['country:FR'], when: below, limit: 20, for: 100m")
	if p.Over != "105m" || p.Every != "1h" || p.Limit == nil || *p.Limit != 21 {
		t.Errorf("tested every %s over %s against %v", p.Every, p.Over, p.Limit)
	}
}

func TestPreviewOfFiveMinutesFindsShortDips(t *testing.T) {
	s := newShop(t)
	for ago := range 3 * 24 * 60 {
		if five := ago / 5; five != 20 && five != 22 { // two gaps, too close to be two incidents
			s.orders(noon.Add(-time.Duration(ago+1)*time.Minute), 10, "FR")
		}
	}
	p := s.preview("metric: orders, when: below, limit: 2, for: 5m")
	if p.Over != "5m" || p.Every != "1m" || p.Limit == nil || *p.Limit != 2 || p.Untested > 0 {
		t.Errorf("tested every %s over %s against %v, and left out %d", p.Every, p.Over, p.Limit, p.Untested)
	}
	if f := p.Fired; len(f) != 1 || noon.Sub(f[0].From) != 115*time.Minute || noon.Sub(*f[0].To) != 85*time.Minute {
		t.Errorf("fired %+v", f)
	}
}
