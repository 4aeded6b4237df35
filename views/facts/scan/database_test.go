package scan

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"

	"weir/configs"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/testkit/clickhousetest"
	"weir/internal/testkit/eventtest"
	"weir/internal/testkit/factstest"
	"weir/views/facts"
	"weir/views/facts/clickhouse"
	"weir/views/facts/stored"
	"weir/views/query"
)

// OpenSource is set in source_test.go.
var OpenSource func(ctx context.Context, db *clickhouse.DB, memory int64) (facts.Source, error)

// remote writes orders to ClickHouse, as the sink does.
type remote struct {
	t       *testing.T
	server  *clickhousetest.Server
	db      *clickhouse.DB
	pending map[string]clickhouse.Record
}

func newRemote(t *testing.T, server *clickhousetest.Server, database string) *remote {
	db := must(clickhouse.Open(configs.ClickHouse{URL: server.URL + "/" + database}))
	t.Cleanup(db.Close)
	must(0, db.Create(t.Context(), "test"))
	return &remote{t, server, db, map[string]clickhouse.Record{}}
}

// set changes a record of the changelog or the archive. A nil order deletes it.
func (r *remote) set(source int32, key string, o *table.Order) {
	if r == nil { // a history without ClickHouse
		return
	}
	record := clickhouse.Record{Source: source, Key: key}
	if o != nil {
		record.Value = must(o.MarshalVT())
	}
	r.pending[fmt.Sprint(source, key)] = record
}

func (r *remote) write() error {
	w := must(r.db.Claim(r.t.Context(), 0, clickhouse.ArchiveSource(0)))
	err := w.Write(r.t.Context(), slices.Collect(maps.Values(r.pending)))
	if err == nil {
		clear(r.pending)
	}
	return err
}

// crash starts a write, and cuts the connection once that has inserted orders.
func (r *remote) crash() {
	inserted := false
	r.server.Intercept(func(sql string) bool {
		defer func() { inserted = inserted || strings.HasPrefix(sql, "INSERT INTO "+r.db.Orders()) }()
		return !inserted
	})
	if r.write() == nil {
		r.t.Fatal("the write wasn't interrupted")
	}
	r.server.Intercept(nil)
}

func (r *remote) source() facts.Source { return must(OpenSource(r.t.Context(), r.db, 0)) }

var awkward = []string{`it's`, `"a" \`, `\'); DROP TABLE x; --`, "tab\tline\n", "nul\x00",
	"{t0:String}", "\xff\xfe", "%s_", "[a-z]+", "İstanbul", "ΟΔΟΣ", "\u212a", "(none)"}

// awkwardShop has an order for each awkward text, and a payment that is dated long before all of them.
func awkwardShop(t *testing.T) factstest.Rows {
	rows := factstest.Rows{}
	for i, text := range awkward {
		rows.Add(t, fmt.Sprintf(`{"type":"order.created","id":"c%d","order_id":"o","time":"2025-10-%02dT00:30:00Z",
			"currency":"%s","total":"%[1]d01","customer_id":"c%[4]d","select":1.%[1]d,"state":"s%[4]d",
			"items":[{"product_id":"mug","name":"Mug - é - %[1]d0 ML / Tall","quantity":1},
			{"product_id":"cup","name":"Cup - Saucer","quantity":2}]}`,
			i+1, 15+i, []string{"EUR", "USD", "JPY"}[i%3], i%2),
			fmt.Sprintf(`{"type":"payment.captured","id":"p%d","order_id":"o","time":"%d-10-31T23:30:00Z",
			"currency":"EUR","amount":"1"}`, i, 2025-40*bit(i == 0)))
		rows["o"].Coupon = text
		rows[text] = rows["o"]
		delete(rows, "o")
	}
	return rows
}

func TestClickHouseAnswersAsTheEmbeddedEngine(t *testing.T) {
	server := clickhousetest.Start(t)
	eventtest.Declare(t, event.Attribute{Name: "select", Type: event.AttributeNumber}, event.Attribute{Name: "state"})
	r := newRemote(t, server, "awkward")
	if extent := r.source().Extent(); extent != (facts.Extent{}) {
		t.Errorf("without orders, the extent is %+v", extent)
	}
	rows := awkwardShop(t).Add(t, factstest.StandaloneRefund)
	for id, days := range map[string]int64{"deleted first": -400, "deleted last": 3} {
		r.set(0, id, &table.Order{Created: true, CreatedAtMs: millis("2025-10-31 00:00") + days*dayMillis})
		must(0, r.write())
		r.set(0, id, nil)
	}
	var all []facts.Fact
	for id, o := range rows {
		r.set(0, id, o)
		all = append(all, stored.NewDeriver().OfRow(id, o, false).Facts...)
	}
	must(0, r.write())
	embedded, db := factstest.NewSource(r.db.Schema(), all), r.source()
	if got, want := db.Extent(), embedded.Extent(); got.First != want.First || got.Last != want.Last {
		t.Errorf("the extent is %+v, want %+v", got, want)
	}
	same := func(t *testing.T, q facts.Query) {
		t.Helper()
		got := must(twoDollarsPerEuro.Run(t.Context(), db, q))
		want := must(twoDollarsPerEuro.Run(t.Context(), embedded, q))
		if describe(got) != describe(want) || len(want.Groups) == 0 {
			t.Errorf("got  %s\nwant %s", describe(got), describe(want))
		}
	}
	t.Run("text stays a parameter", func(t *testing.T) { testAwkwardText(t, server, same) })
	t.Run("queries", func(t *testing.T) {
		for _, text := range []string{
			"by=state&by=select&where=select>1.11&value=avg(select)&sort=-select",
			"value=sum(total)/count&value=min(total)&value=p50(total)&convert",
			"convert&rated&by=total",
			"time=sold_at&by=month&by=customer_type&value=distinct(customer)",
			"where=coupon:nobody&value=sum(total)&value=max(total)&value=p95(total)&convert",
		} {
			same(t, must(queryOf(text)))
		}
		same(t, facts.Query{Table: facts.Events, Window: "month", Zone: must(time.LoadLocation("Europe/Berlin"))})
		same(t, facts.Query{Table: facts.Items, By: []string{facts.BaseProduct}})
		same(t, facts.Query{Extra: true, Time: stored.LastAt, Window: "1m", By: []string{stored.TraitsColumn},
			Sort: []string{"-start"}, Limit: 3})
	})
	t.Run("a standalone refund", func(t *testing.T) {
		q := must(queryOf("value=sum(total_sales)&where=order_id:return&by=currency"))
		q.Table = facts.Events
		same(t, q)
		if got := show(must(Engine{}.Run(t.Context(), db, q))); !strings.Contains(got, "-1100") {
			t.Errorf("got %s, want Sales of -11.00 EUR", got)
		}
	})
	t.Run("pages", func(t *testing.T) {
		q := facts.Query{Table: facts.Items, Limit: 5}
		for got := (Page{Keys: []facts.Key{{}}, More: true}); got.More; {
			after := got.Keys[len(got.Keys)-1]
			got = must(Engine{}.List(t.Context(), db, q, after))
			if want := must(Engine{}.List(t.Context(), embedded, q, after)); !reflect.DeepEqual(got, want) {
				t.Fatalf("got %+v, want %+v", got, want)
			}
		}
	})
	t.Run("scans", func(t *testing.T) { testScans(t, db) })
	t.Run("limits", func(t *testing.T) { testLimits(t, r) })
}

func describe(r facts.Result) string {
	return fmt.Sprintf("%q %v %v %d %t %+v", show(r), r.By, r.Kinds, r.Total, r.Approximate, r.Converted)
}

func testAwkwardText(t *testing.T, server *clickhousetest.Server, same func(*testing.T, facts.Query)) {
	server.Intercept(func(sql string) bool {
		isInSQL := func(text string) bool { return strings.Contains(sql, text) }
		if slices.ContainsFunc(awkward[:len(awkward)-1], isInSQL) {
			t.Errorf("a user's text is in %s", sql)
		}
		return true
	})
	defer server.Intercept(nil)
	count := func(op facts.Operator, values ...string) facts.Value {
		return facts.Value{Name: values[0], Aggregate: facts.Aggregate{Function: facts.Count,
			Where: []facts.Condition{{Field: "coupon", Operator: op, Values: values}}}}
	}
	q := facts.Query{By: []string{"coupon"}, Zone: time.FixedZone(awkward[2], 3600), Window: "year"}
	for _, text := range awkward[:len(awkward)-1] {
		q.Values = append(q.Values, count(facts.Is, text), count(facts.AtLeast, text),
			count(facts.Contains, strings.ToUpper(text)))
	}
	long := strings.Repeat("\x01", paramBytes-1)
	q.Values = append(q.Values, count(facts.Contains, "is"), count(facts.Contains, "οσ"), count(facts.Contains, "k"),
		count(facts.Is, "(none)"), count(facts.IsNot, awkward[0], long, long+"a", awkward[1]),
		count(facts.Less, "nul"+long+long))
	same(t, q)
}

func testScans(t *testing.T, db facts.Source) {
	scan := func(r facts.Read) (rows []string) {
		must(0, db.Scan(t.Context(), r, func(b *facts.Block) error {
			for _, row := range b.Rows {
				rows = append(rows, string(b.Vectors[0].Entry(b.Vectors[0].Codes[row])))
			}
			return nil
		}))
		return rows
	}
	where := func(text string) []facts.Condition { return must(ParseWhere([]string{text})) }
	ids, early := []string{facts.OrderID}, facts.Period{To: millis("2025-10-17 00:00")}
	for _, c := range []struct {
		read facts.Read
		want []string
	}{
		{facts.Read{Columns: ids, Time: facts.CreatedAt, Period: early, Where: where("currency:USD,_has_order:true")},
			awkward[1:2]},
		{facts.Read{Columns: []string{"sold"}, Enough: 1, Where: where("sold:true")}, []string{"true"}},
		{facts.Read{Columns: ids, Where: where("order_id:" + url.PathEscape(awkward[1])), Words: true},
			[]string{`"a"`, `\`}},
		{facts.Read{Table: facts.Items, Columns: []string{"product_id"}, Time: facts.CreatedAt, Period: early,
			Where: where("product_id:cup")}, []string{"mug", "cup", "mug", "cup"}},
	} {
		got := scan(c.read)
		if c.read.Words {
			slices.Sort(got)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v gives %q, want %q", c.read, got, c.want)
		}
	}
	stop := errors.New("enough")
	refuse := func(*facts.Block) error { return stop }
	if err := db.Scan(t.Context(), facts.Read{Columns: ids}, refuse); !errors.Is(err, stop) {
		t.Errorf("a scan that was stopped returned %v", err)
	}
}

// forgetful is a database that has no memory for exact quantiles.
type forgetful struct{ Database }

func (f forgetful) Select(ctx context.Context, sql string, params map[string][]string,
	each func([]facts.Cell) error,
) error {
	if strings.Contains(sql, "groupArray") {
		return ErrMemory
	}
	return f.Database.Select(ctx, sql, params, each)
}

func testLimits(t *testing.T, r *remote) {
	db := r.source()
	_, err := ask(Engine{}, db, "by=custmer")
	wantRefusal(t, err, "did you mean customer?")
	_, err = ask(Engine{Memory: 2 << 10}, db, "by=order_id")
	wantRefusal(t, err, "set a limit")
	err = must(OpenSource(t.Context(), r.db, 64<<20)).(Database).Select(t.Context(),
		"SELECT length(groupArray(number)) FROM numbers(100000000)", nil, nil)
	wantRefusal(t, err, "more memory")
	exact, sketched := must(ask(Engine{}, db, "value=p50(select)")), must(ask(Engine{}, forgetful{db.(Database)},
		"value=p50(select)"))
	if ratio := sketched.Groups[0].Values[0] / exact.Groups[0].Values[0]; exact.Approximate || !sketched.Approximate ||
		!(math.Abs(ratio-1) <= 0.01) {
		t.Errorf("exact %+v, sketched %+v", exact, sketched)
	}

	wantNotReady := func(err error, text string) {
		t.Helper()
		if !errors.As(err, new(*query.NotReadyError)) || !strings.Contains(err.Error(), text) {
			t.Errorf("got %v, want a NotReadyError with %q", err, text)
		}
	}
	r.server.SetAway(true)
	_, err = OpenSource(t.Context(), r.db, 0)
	wantNotReady(err, "ClickHouse is unavailable")
	_, err = ask(Engine{}, db, "")
	wantNotReady(err, "ClickHouse is unavailable")
	_, err = Engine{}.List(t.Context(), db, facts.Query{}, facts.Key{})
	wantNotReady(err, "ClickHouse is unavailable")
	wantNotReady(db.Scan(t.Context(), facts.Read{}, nil), "ClickHouse is unavailable")

	ctx, cancel := context.WithCancel(t.Context())
	r.server.Intercept(func(string) bool {
		cancel()
		<-t.Context().Done()
		return false
	})
	if _, err := (Engine{}).Run(ctx, db, facts.Query{}); !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled query returned %v", err)
	}
	_, err = ask(Engine{Timeout: 50 * time.Millisecond}, db, "")
	wantNotReady(err, "didn't answer in time")
}

// Lord Howe changes its clocks by half an hour, Apia skipped a day in 2011, and Havana repeats the hour after midnight.
func TestRunsDescribeEveryWindow(t *testing.T) {
	p := facts.Period{From: millis("2011-02-03 04:05"), To: millis("2012-05-01 00:00")}
	for _, name := range append([]string{"Australia/Lord_Howe", "Pacific/Apia", "America/Havana"}, zones...) {
		zone := must(time.LoadLocation(name))
		calendars := []calendar{
			{must(query.Windows("hour", zone)), func(t time.Time) int64 { return int64(t.Hour()) }, 24},
			{must(query.Windows("day", zone)), func(t time.Time) int64 { return int64(t.Weekday()) }, 7},
			{must(query.Windows("month", zone)), func(t time.Time) int64 { return int64(monthNumber(t)) }, highest}}
		for _, window := range []string{"7m", "15m", "hour", "day", "week", "month", "quarter", "year", "10d"} {
			calendars = append(calendars, calendar{must(query.Windows(window, zone)), time.Time.UnixMilli, 0})
		}
		for n, c := range calendars {
			r := c.runs(p, zone)
			if len(r.starts) > 20 {
				t.Errorf("calendar %d in %s has %d runs", n, name, len(r.starts))
			}
			for at := p.From; at < p.To; at += 97 * 60_000 {
				i, _ := slices.BinarySearch(r.starts, at+1)
				since, length := at-r.starts[i-1], r.lengths[i-1]
				got := at - since%length
				if c.cycle != 0 {
					got = (r.values[i-1] + since/length) % c.cycle
				}
				if want := c.value(c.around(event.UnixMilli(at)).From.Time().In(zone)); got != want {
					t.Fatalf("calendar %d at %s gives %d, want %d", n, time.UnixMilli(at).In(zone), got, want)
				}
			}
		}
	}
}

func TestSpellingsHaveEveryLetter(t *testing.T) {
	for r := range rune(unicode.MaxRune) {
		if lower := unicode.ToLower(r); lower != r && !slices.Contains(spellings(lower), r) {
			t.Errorf("%q is missing from the spellings of %q", r, lower)
		}
	}
}
