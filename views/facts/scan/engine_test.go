package scan

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"weir/internal/event"
	"weir/internal/lib/fair"
	"weir/internal/testkit/factstest"
	"weir/views/facts"
	"weir/views/query"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func millis(text string) int64 { return must(time.Parse("2006-01-02 15:04", text)).UnixMilli() }

type order struct {
	id, customer, currency string
	at, total              int64
}

func sourceOf(orders ...order) *factstest.Source {
	schema := &facts.Schema{}
	schema.Columns[facts.Orders] = []facts.Column{{Name: facts.OrderID, Kind: facts.Text},
		{Name: "customer", Kind: facts.Text}, {Name: facts.Currency, Kind: facts.Text},
		{Name: facts.CreatedAt, Kind: facts.Time}, {Name: "total", Kind: facts.Money},
		{Name: "created", Kind: facts.Flag}, {Name: facts.FailedTry, Kind: facts.Flag}}
	all := make([]facts.Fact, len(orders))
	for i, o := range orders {
		all[i].Key = facts.Key{ID: o.id, CreatedAt: o.at}
		all[i].Rows[facts.Orders] = [][]facts.Cell{{{Text: o.id}, {Text: o.customer}, {Text: o.currency},
			{Number: o.at}, {Number: o.total}, {Text: "true"}, {Text: "false"}}}
	}
	return factstest.NewSource(schema, all)
}

// ask runs a query that is written as the API's parameters.
func ask(e Engine, src facts.Source, text string) (facts.Result, error) {
	q, err := queryOf(text)
	if err != nil {
		return facts.Result{}, err
	}
	return e.Run(context.Background(), src, q)
}

func queryOf(text string) (q facts.Query, err error) {
	p := must(url.ParseQuery(text))
	q = facts.Query{By: p["by"], Sort: p["sort"], Window: p.Get("window"), Time: p.Get("time"),
		Zone: must(time.LoadLocation(p.Get("tz"))), Convert: p.Has("convert"), RatedOnly: p.Has("rated")}
	q.Limit, _ = strconv.Atoi(p.Get("limit"))
	if q.Where, err = ParseWhere(p["where"]); err != nil {
		return q, err
	}
	for _, text := range p["value"] {
		v, err := ParseValue(text)
		if err != nil {
			return q, err
		}
		q.Values = append(q.Values, v)
	}
	return q, nil
}

func show(r facts.Result) string {
	var rows []string
	for _, g := range r.Groups {
		row := g.Labels
		if start := time.UnixMilli(g.Start).UTC(); g.Start != 0 {
			row = append(row, fmt.Sprintf("%s+%dh", start.Format("Jan2T15"), (g.End-g.Start)/3_600_000))
		}
		rows = append(rows, strings.Join(append(row, strings.Trim(fmt.Sprint(g.Values), "[]")), " "))
	}
	return strings.Join(rows, ", ")
}

// Berlin's clocks went back at 01:00 UTC on October 26.
var smallShop = sourceOf(
	order{"9", "ann", "EUR", millis("2025-10-26 00:30"), 1000},
	order{"10", "ann", "EUR", millis("2025-10-26 00:30"), 1999},
	order{"11", "bob", "USD", millis("2025-10-26 01:30"), 101},
	order{"12", "", "USD", millis("2025-10-26 22:30"), 101},
	order{"13", "bob", "JPY", millis("2025-11-30 23:30"), 500},
	order{"14", "cy", "GBP", millis("2025-11-30 23:30"), facts.Missing})

var twoDollarsPerEuro = Engine{Exchange: query.Exchange{Base: "EUR",
	Rate: func(currency string, _ event.UnixMilli) (event.Rate, bool) { return 2e9, currency == "USD" }}}

func TestAnswersInASmallShop(t *testing.T) {
	for _, c := range [][3]string{
		{"currencies never mix, and unknown isn't 0", "value=sum(total)", "EUR 2999, GBP NaN, JPY 500, USD 202"},
		{"unknown sorts last", "value=s=sum(total)&sort=s", "USD 202, JPY 500, EUR 2999, GBP NaN"},
		{"labels break ties", "by=customer&sort=-count&limit=3", "ann 2, bob 2, cy 1"},
		{"a total without rows", "where=customer:zoe&value=count&value=count/count", "0 NaN"},
		{"conditions use major units", "where=total>10&by=total", "19.99 EUR 1, 500 JPY 1"},
		{"more decimals than the column", "where=total<19.990001,total>=19.989999", "1"},
		{"alternatives", "where=customer:cy,customer:(none)", "2"},
		{"negation keeps unknown values", "where=customer!:ann", "4"},
		{"search ignores case", "value=count(if customer~B and total!:(none))/count(total)", "0.4"},
		{"a day's money is rounded once", "value=sum(total)&convert", "3100"},
		{"a ratio omits the same rows twice", "value=sum(total)/count&value=count&convert", "775 6"},
		{"a divisor on its own", "convert&rated", "4"},
		{"extremes", "value=min(total)&value=p50(total)&value=max(total)&convert", "51 51 1999"},
		{"a day with 25 hours", "window=day&tz=Europe/Berlin", "Oct25T22+25h 4, Nov30T23+24h 2"},
		{"an hour that happens twice", "window=hour&tz=Europe/Berlin&where=hour_of_day:2",
			"Oct26T00+1h 2, Oct26T01+1h 1"},
		{"weekdays", "by=weekday&tz=Europe/Berlin", "Monday 2, Sunday 4"},
		{"times", "by=created_at&where=created_at>=2025-12-01&tz=Europe/Berlin", "2025-12-01T00:30:00+01:00 2"},
		{"one first order per customer", "where=customer_type:new&by=order_id", "11 1, 14 1, 9 1"},
		{"cohorts", "by=first_order_month&by=months_since_first_order&value=distinct(customer)",
			"2025-10 0 2, 2025-10 1 1, 2025-11 0 1, (none) (none) NaN"},
	} {
		if got, err := ask(twoDollarsPerEuro, smallShop, c[1]); err != nil || show(got) != c[2] {
			t.Errorf("%s: %s gives %s, %v; want %s", c[0], c[1], show(got), err, c[2])
		}
	}
}

func TestMoneyWithoutARateIsReported(t *testing.T) {
	got := must(ask(twoDollarsPerEuro, smallShop, "value=sum(total)&convert")).Converted
	want := &facts.Conversion{Currency: "EUR", Count: 5, Of: 6, Missing: []string{"JPY"}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestSumsDoNotWrapAround(t *testing.T) {
	src := sourceOf(order{"1", "", "EUR", 1, math.MaxInt64}, order{"2", "", "EUR", 1, math.MaxInt64},
		order{"3", "", "USD", 1, -5}, order{"4", "", "USD", 1, 2})
	if got := show(must(ask(Engine{}, src, "value=sum(total)"))); got != "EUR 1.8446744073709552e+19, USD -3" {
		t.Error(got)
	}
}

func wantRefusal(t *testing.T, err error, text string) {
	t.Helper()
	if _, ok := query.IsParam(err); !ok || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want a refusal with %q", err, text)
	}
}

func TestErrorsNameTheFix(t *testing.T) {
	for text, want := range map[string]string{
		"by=custmer":            "did you mean customer?",
		"value=summ(total)":     "did you mean sum?",
		"value=sum":             "requires a field",
		"value=sum(total":       "examples: count",
		"value=sum(customer)":   "use distinct(customer)",
		"value=sum(created_at)": "use min, max",
		"where=total=5":         "examples: country:DE",
		"where=total>1e9":       "examples: 100",
		"where=total>":          "total:(none)",
		"where=total~5":         "compare it",
		"where=created:yes":     "true or false",
		"where=weekday:1":       "Monday",
		"sort=-cout":            "did you mean count?",
		"time=total":            "created_at",
		"window=fortnight":      "week, month",
	} {
		_, err := ask(Engine{}, smallShop, text)
		wantRefusal(t, err, want)
	}
}

func largeShop() *factstest.Source {
	orders := make([]order, 40_000)
	for i := range orders {
		orders[i] = order{strconv.Itoa(i), strconv.Itoa(i * i % 30_011), "EUR",
			millis("2025-01-01 00:00") + int64(i/100)*86_400_000, int64(i * 7 % 39_989)}
	}
	return sourceOf(orders...)
}

// watched calls a function before each scan.
type watched struct {
	facts.Source
	before func(context.Context)
}

func (w watched) Scan(ctx context.Context, r facts.Read, each func(*facts.Block) error) error {
	w.before(ctx)
	return w.Source.Scan(ctx, r, each)
}

func TestLittleMemoryMeansMorePassesAndTheSameAnswer(t *testing.T) {
	scans := 0
	src := watched{largeShop(), func(context.Context) { scans++ }}
	for _, text := range []string{
		"by=customer&value=s=sum(total)&value=p50(total)&sort=-s&limit=20&convert",
		"by=weekday&value=distinct(customer)&value=distinct(total)&value=count&convert",
		"by=first_order_month&by=customer_type&value=distinct(customer)&value=distinct(total)&value=count",
	} {
		e := twoDollarsPerEuro
		scans = 0
		want := must(ask(e, src, text))
		scans, e.Memory = -scans, 512<<10
		if got := must(ask(e, src, text)); !reflect.DeepEqual(got, want) || scans <= 0 {
			t.Errorf("%s with %d more scans:\ngot  %s\nwant %s", text, scans, show(got), show(want))
		}
	}
	exact := must(ask(Engine{}, src, "value=p95(total)"))
	sketched := must(ask(Engine{Memory: 64 << 10}, src, "value=p95(total)"))
	ratio := sketched.Groups[0].Values[0] / exact.Groups[0].Values[0]
	if exact.Approximate || !sketched.Approximate || math.Abs(ratio-1) > 0.01 {
		t.Errorf("exact %+v, sketched %+v", exact, sketched)
	}
}

func TestQueriesPastTheirLimitsAreRefused(t *testing.T) {
	src := largeShop()
	_, err := ask(Engine{Memory: 16 << 10}, src, "by=order_id&limit=1")
	wantRefusal(t, err, "too many groups")
	_, err = ask(Engine{Memory: 1 << 20}, src, "by=order_id")
	wantRefusal(t, err, "set a limit")

	hurried := Engine{Timeout: 50 * time.Millisecond}
	_, err = ask(hurried, watched{src, func(ctx context.Context) { <-ctx.Done() }}, "")
	wantRefusal(t, err, "use a shorter range")

	for range slotsPerClient {
		release, err := slots.Acquire(t.Context(), "", nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(release)
	}
	other, end := fair.Memory.Begin(t.Context(), "another client")
	defer end()
	if _, err := (Engine{}).Run(other, src, facts.Query{}); err != nil {
		t.Errorf("another client's query returned %v", err)
	}
	_, err = ask(hurried, src, "")
	wantRefusal(t, err, "busy")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := hurried.Run(ctx, src, facts.Query{}); !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled query returned %v", err)
	}
}

func TestPagesListEachOrderOnce(t *testing.T) {
	src := *smallShop
	src.BlockSize = 1
	q := facts.Query{Limit: 2, Values: []facts.Value{must(ParseValue("sum(total)"))}}
	var ids []string
	for page := (Page{Keys: []facts.Key{{}}, More: true}); page.More; {
		page = must(Engine{}.List(t.Context(), &src, q, page.Keys[len(page.Keys)-1]))
		for _, key := range page.Keys {
			ids = append(ids, key.ID)
		}
		ids = append(ids, fmt.Sprintf("of %d;", page.Total))
	}
	if got := strings.Join(ids, " "); got != "13 12 of 5; 11 9 of 5; 10 of 5;" {
		t.Error(got)
	}
}
