package imports

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/internal/files/join"
)

// summaryOf imports a file, and returns its number of orders and its sums, or else why it isn't imported.
func summaryOf(t *testing.T, name, text string, a Answers) string {
	t.Helper()
	u, err := Understand(t.Context(), filesOf(t, name, text), Options{Answers: a, TempDir: t.TempDir()})
	if err != nil {
		return err.Error()
	}
	defer u.Close()
	r, err := runAt(t.Context(), u, newSteppedWeir(), nil)
	if err != nil {
		return err.Error()
	}
	summary := fmt.Sprint(r.Counted, " orders")
	for _, s := range r.Money {
		summary += fmt.Sprintf(", %s %d %s", s.Kind, s.Counted, s.Currency)
	}
	for _, reason := range slices.Concat(r.Refused, r.Doubts, r.Differences) {
		summary += fmt.Sprint("; ", reason.Text, reason.Examples)
	}
	return summary
}

const (
	firstOrder  = `{"order_id":"A-1","created_at":"2024-03-11T10:00:00Z","total":10.5,"currency":"EUR"}`
	secondOrder = `{"order_id":"A-2","created_at":"2024-03-12T10:00:00Z","total":20.5,"currency":"EUR"}`
	bothOrders  = "[" + firstOrder + ",\n" + secondOrder + "]"

	shopifyOrder = `{"id":77,"name":"#1001","financial_status":"paid","created_at":"2024-03-11T10:00:00Z",
		"currency":"EUR","total_price":"31.00","line_items":[{"product_id":1,"quantity":1,"price":"31.00"}]}`
	wooOrder = `{"id":78,"order_key":"wc_order_a","status":"processing","currency":"EUR","total":"31.00",
		"date_created_gmt":"2024-03-11T10:00:00","date_modified_gmt":"2024-03-11T10:01:00",
		"date_paid_gmt":"2024-03-11T10:01:00","payment_method":"bacs"}`
	stripeCharge = `{"id":"ch_1","object":"charge","status":"succeeded","created":1710151200,"livemode":true,
		"captured":true,"currency":"eur","amount":3100,"amount_captured":3100,"amount_refunded":500,"payment_intent":"pi_1"}`
	ownLog = `{"event":"OrderPlaced","order_no":"A-1","time":"2024-03-11T10:00:00Z","total":"31.50","currency":"EUR"}
{"event":"OrderPaid","order_no":"A-1","time":"2024-03-11T10:01:00Z","total":"31.50","currency":"EUR"}
`
)

func TestOrdersInJSON(t *testing.T) {
	const two, paid = "2 orders, ordered 3100 EUR", "1 orders, ordered 3100 EUR, captured 3100 EUR"
	const logged = "1 orders, ordered 3150 EUR, captured 3150 EUR"
	likeOwn := strings.Repeat(`{"id":"a","type":"order.paid","order_id":"A-1","time":"2024-03-11T10:01:00Z"}`+"\n", 3) +
		`{"id":"b","type":"order.created","order_id":"A-1","time":"2024-03-11T10:00:00Z","total":31.5,"currency":"EUR"}`
	padding := `"note":"` + strings.Repeat("x", 600<<10) + `",`
	for name, c := range map[string]struct{ text, want string }{
		"one on each line":  {firstOrder + "\n" + secondOrder + "\n", two},
		"an array":          {bothOrders, two},
		"a wrapper":         {`{"count":2,"data":{"orders":` + bothOrders + `},"next":null}`, two},
		"pages":             {`{"page":1,"data":[` + firstOrder + "]}\n" + `{"page":2,"data":[` + secondOrder + "]}", two},
		"wrapped in a list": {`[{"pedidos":[` + firstOrder + "," + secondOrder + "]}]", two},
		"beside others":     {`{"users":[{"id":1,"name":"Kim"}],"orders":` + bothOrders + "}", two},
		"each wrapped":      {`{"order":` + firstOrder + "}\n" + `{"order":` + secondOrder + "}", two},
		"larger than a record": {
			`{"items":` + strings.ReplaceAll(bothOrders, `"total"`, padding+`"total"`) + "}", two},
		"keyed by id": {`{"-Na":{"date":"2024-03-11","total":10.5,"currency":"EUR"},
			"-Nb":{"date":"2024-03-12","total":20.5,"currency":"EUR"}}`, two},
		"MongoDB": {`{"_id":{"$oid":"65f0a1"},"createdAt":{"$date":{"$numberLong":"1710151200000"}},
			"total":{"$numberDecimal":"31.00"},"currency":"EUR"}`, "1 orders, ordered 3100 EUR"},
		"three decimals": {strings.Replace(strings.Replace(firstOrder, "10.5", "1.299", 1), "EUR", "KWD", 1),
			"1 orders, ordered 1299 KWD"},
		"a total beside lines": {`[{"id":1,"date":"2024-03-11","amount":31.0,"currency":"EUR",
			"items":[{"id":"p","qty":1,"price":10.5},{"id":"q","qty":1,"price":10.5},{"id":"r","qty":1,"price":10.5}]}]`,
			"1 orders, ordered 3100 EUR"},
		"only lines, and no id": {`[{"date":"2024-03-11","currency":"EUR","products":[{"id":"p","quantity":2,"price":5.25},
			{"id":"q","quantity":1,"price":20.5}]}]`, "1 orders, ordered 3100 EUR"},
		"equal totals of lines": {`[{"id":1,"date":"2024-03-11","currency":"EUR",
			"lines":[{"sku":"p","total":15.5},{"sku":"q","total":15.5}]}]`, "1 orders, ordered 3100 EUR"},
		"a broken line":  {`{"order_id":"A-0",` + "\n" + firstOrder + "\n" + secondOrder, two + "; invalid JSON in line 2"},
		"cut off":        {bothOrders[:len(bothOrders)-9], "the file is cut off"},
		"no records":     {"[]", "the file has no records"},
		"Shopify":        {`{"orders":[` + shopifyOrder + "]}", paid},
		"WooCommerce":    {"[" + wooOrder + "]", paid},
		"Stripe":         {`{"object":"list","data":[` + stripeCharge + "]}", paid + ", refunded 500 EUR"},
		"like Shopify":   {strings.ReplaceAll(bothOrders, `"total"`, `"id":1,"financial_status":"pending","total"`), two},
		"a log":          {ownLog, logged},
		"a doubtful log": {strings.ReplaceAll(ownLog, `"31.50"`, "3150"), "answer with --money"},
		"inside data":    {strings.NewReplacer(`"order_no"`, `"data":{"order_no"`, "}", "}}").Replace(ownLog), logged},
		"a log with lines": {strings.ReplaceAll(ownLog, `"total":"31.50"`,
			`"items":[{"sku":"p","qty":2,"price":10.5},{"sku":"q","qty":1,"price":10.5}]`), logged},
		"like weir's": {likeOwn, logged},
		"Debezium": {`{"before":null,"after":{"id":5,"total":"31.00","currency":"EUR","created_at":"2024-03-11T10:00:00Z"},
			"op":"c","ts_ms":1710151200000,"source":{"connector":"postgresql"}}`, "1 orders, ordered 3100 EUR"},
		"events after a bad one": {`{"id":"x"}` + loggedEvents,
			"1 orders, ordered 500 EUR, captured 500 EUR; missing_field"},
	} {
		t.Run(name, func(t *testing.T) {
			got := summaryOf(t, "orders.json", c.text, Answers{})
			if isSum := strings.HasSuffix(c.want, "EUR"); isSum && got != c.want || !strings.Contains(got, c.want) {
				t.Errorf("got %.500q, want %q", got, c.want)
			}
		})
	}
}

// eventsOf returns the events that a file would send, on one line each, and all that is shown about it.
func eventsOf(t *testing.T, name, text string, a Answers) (events, shown string) {
	t.Helper()
	a.Currency = cmp.Or(a.Currency, "EUR")
	u, err := Understand(t.Context(), filesOf(t, name, text), Options{Answers: a, TempDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer u.Close()
	if err := u.Obstacle(); err != nil {
		t.Fatal(err)
	}
	for e, err := range u.allEvents(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		events += string(e) + "\n"
	}
	return events, fmt.Sprint(u.Tables, u.Preview.Text(), u.Mapping)
}

func TestTheOrderOfAWrappersKeysDoesNotMatter(t *testing.T) {
	list := "[" + strings.ReplaceAll(strings.TrimSpace(loggedEvents), "\n", ",") + "]"
	for _, records := range []string{list, bothOrders} {
		want := summaryOf(t, "orders.json", `{"orders":`+records+`,"next":null}`, Answers{})
		for _, wrapper := range []string{`{"next":null,"orders":…}`, `{"total":3,"links":{"next":"b"},"orders":…}`,
			`{"next":null,"orders":…,"count":3}`, `{"next":"b","events":…}` + "\n" + `{"next":null,"events":[]}`} {
			text := strings.Replace(wrapper, "…", records, 1)
			if got := summaryOf(t, "orders.json", text, Answers{}); got != want || !strings.Contains(got, "ordered") {
				t.Errorf("%s:\n got %s\nwant %s", text, got, want)
			}
		}
	}

	ids := func(text string) (all []string) {
		events, _ := eventsOf(t, "orders.json", text, Answers{})
		return regexp.MustCompile(`"id":"[^"]*"`).FindAllString(events, -1)
	}
	got, want := ids(`{"next":null,"orders":`+list+"}"), ids(`{"orders":`+list+`,"next":null}`)
	if !slices.Equal(got, want) || !slices.Contains(got, `"id":"a"`) {
		t.Errorf("the events have %v, want %v", got, want)
	}
}

func TestAProvidersOrdersHaveTheIDsOfItsWebhooks(t *testing.T) {
	for text, id := range map[string]string{shopifyOrder: "shopify:77:created", wooOrder: "woocommerce:78:created",
		stripeCharge: "stripe:ch_1:captured"} {
		if events, _ := eventsOf(t, "orders.json", text, Answers{}); !strings.Contains(events, `"id":"`+id+`"`) {
			t.Errorf("no event %s in:\n%s", id, events)
		}
	}
}

func TestOtherCommandsReadJSONAsATableOnlyIfAMappingNamesIt(t *testing.T) {
	path := filesOf(t, "orders.json", bothOrders)[0].Path
	for file, want := range map[string]bool{"": false, "*.json": true} {
		m := join.Mapping{File: file, Currency: "EUR", Columns: map[string]string{"created_at": "created_at"}}
		r, _, err := OpenTables(t.Context(), []string{path}, []join.Mapping{m}, time.Time{})
		if err != nil || (r != nil) != want {
			t.Errorf("file %q: got %v, %v", file, r, err)
		}
		if r != nil {
			r.Close()
		}
	}
	if _, shown := eventsOf(t, "orders.json", bothOrders, Answers{}); !strings.Contains(shown, "*.json") {
		t.Errorf("the written mapping doesn't name the file: %s", shown)
	}
}

func TestAStatusThatOnlyPaymentsHaveIsKnown(t *testing.T) {
	files := slices.Concat(filesOf(t, "orders.csv", "order_id,order_date,total,status\n1,2024-03-11,10.50,confirmed\n"),
		filesOf(t, "payments.csv", "order_id,payment_id,time,amount,status\n1,p1,2024-03-11,10.50,captured\n"))
	u, err := Understand(t.Context(), files, Options{Answers: Answers{Currency: "EUR"}, TempDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer u.Close()
	if len(u.Statuses) != 2 || slices.ContainsFunc(u.Statuses, func(c StatusCount) bool { return !c.IsKnown }) {
		t.Errorf("got %+v", u.Statuses)
	}
}
