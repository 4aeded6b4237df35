package figures_test

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/testkit/factstest"
	"weir/internal/testkit/querytest"
	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/figures"
	"weir/views/query"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// builtIn returns the built-in metrics, followed by the given ones.
func builtIn(more string) *metric.Document {
	read := func(name string) string { return string(must(os.ReadFile("../../configs/" + name))) }
	_, margins, _ := strings.Cut(read("metrics-products.yaml"), "\nmetrics:")
	return must(metric.Parse("metrics.yaml", []byte(read("metrics.yaml")+margins+more)))
}

// testShop counts the same events in the streaming metrics and in the facts.
type testShop struct {
	t          *testing.T
	catalogue  *query.Catalogue
	rows       factstest.Rows
	counter    *metric.Accumulator
	metrics    *querytest.Table
	facts      *factstest.Source
	first, now time.Time
	sent       int

	archivedBefore int64
}

func newShop(t *testing.T, metrics *metric.Document) *testShop {
	set := must(metrics.Compile())
	s := &testShop{t: t, catalogue: query.NewCatalogue(set), rows: factstest.Rows{}, counter: set.NewAccumulator(),
		metrics: querytest.New()}
	s.catalogue.Shop = metric.Shop{Currency: "EUR", Rate: func(currency string, at event.UnixMilli) (event.Rate, bool) {
		rate, _ := event.ParseRate(fmt.Sprintf("1.%d", at.Time().Day()))
		return rate, currency == "USD"
	}}
	return s
}

func (s *testShop) apply(text string) {
	var e event.Event
	if err := event.Canonical().ParseInto(&e, []byte(text), 0); err != nil {
		s.t.Fatalf("%v: %s", err, text)
	}
	if len(e.Items) > 1 { // as if the product catalogue knew some costs
		e.Items[1].CostMinor, e.Items[1].HasCost = e.Items[1].PriceMinor/3, true
	}
	for _, c := range s.rows.Apply(&e) {
		s.counter.Add(&c.Facts, c.Sign)
	}
}

// send applies an event. Its time is written as 2026-03-01T12.
func (s *testShop) send(hour, kind, order, fields string) {
	s.sent++
	s.apply(fmt.Sprintf(`{"id":"e%d","time":"%s:00:00Z","type":%q,"order_id":%q,"currency":"EUR",%s}`,
		s.sent, hour, kind, order, fields))
}

// order places an order of €10 from a country in each of the hours.
func (s *testShop) order(country string, hours ...string) {
	for _, hour := range hours {
		s.send(hour, "order.created", fmt.Sprint("o", s.sent), `"total":"10.00","country":"`+country+`"`)
	}
}

// settle makes all events visible, and sets the watermark.
func (s *testShop) settle(hour string) *testShop {
	s.now, s.facts = must(time.Parse("2006-01-02T15", hour)), s.rows.Source()
	s.first = time.UnixMilli(s.facts.Reach.First)
	s.metrics.Watermark(s.now)
	must(0, s.counter.Drain(func(key string, cell *table.Cell) error { s.metrics.Set(key, cell); return nil }))
	return s
}

func (s *testShop) sources() figures.Sources {
	engine := scan.Engine{Exchange: must(s.catalogue.Exchange(s.metrics, s.now))}
	reader := &figures.Reader{Source: s.facts, ArchivedBefore: s.archivedBefore,
		Scan: func(ctx context.Context, q facts.Query) (facts.Result, error) { return engine.Run(ctx, s.facts, q) }}
	return figures.Sources{Catalogue: s.catalogue, Progress: s.metrics.Progress(), Now: s.now,
		Stream:     func(q *query.Query) (*query.Answer, error) { return query.Run(q, s.metrics, s.now) },
		FirstOrder: func() (*time.Time, error) { return &s.first, nil },
		Facts:      func() (*figures.Reader, error) { return reader, nil }}
}

// request parses a question such as gmv?by=country. Its window is the whole range, unless it names one.
func request(source, question string) figures.Request {
	name, text, _ := strings.Cut(question, "?")
	params := must(url.ParseQuery(text))
	if !params.Has("window") {
		params.Set("window", query.WindowAll)
	}
	return figures.Request{Name: name, Source: source, Params: params, Where: must(scan.ParseWhere(params["where"]))}
}

func (s *testShop) ask(source, question string) *query.Answer {
	s.t.Helper()
	a, err := s.sources().Answer(s.t.Context(), request(source, question))
	if err != nil {
		s.t.Fatalf("%s from %s: %v", question, source, err)
	}
	return a
}

// expect checks the answers to questions, as show writes them.
func (s *testShop) expect(source string, answers map[string]string) {
	s.t.Helper()
	for question, want := range answers {
		if got := show(s.ask(source, question)); got != want {
			s.t.Errorf("%s from %s:\n got %.800s\nwant %.800s", question, source, got, want)
		}
	}
}

// show writes an answer as "DE 03-01 2 was 1; FR 03-01 …". It leaves out the rows that undone events leave behind.
func show(a *query.Answer) string {
	var lines []string
	for _, s := range a.Series {
		for _, p := range s.Points {
			var words []any
			for _, name := range slices.Sorted(maps.Keys(s.Labels)) {
				words = append(words, s.Labels[name])
			}
			if a.Window != query.WindowAll {
				words = append(words, p.Start.Format("01-02"))
			}
			words = append(words, p.Value)
			for _, e := range p.Top {
				words = append(words, fmt.Sprintf("%s/%s=%d±%d", e.Value, e.Name, e.Count, e.Error))
			}
			if p.Previous != nil {
				words = append(words, "was", p.Previous.Value)
			}
			if p.Count != 0 || p.Previous != nil {
				lines = append(lines, strings.TrimSpace(fmt.Sprintln(words...)))
			}
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "; ")
}
