package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// written is a file with that content.
func written(t testing.TB, content []byte) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "events.ndjson")
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

const order1 = `{"id":"e1","type":"order.created","time":"2026-01-01T00:00:00Z","order_id":"o1","currency":"EUR","total":"9.99"}`
const payment1 = `{"id":"e2","type":"payment.captured","time":"2026-01-01T00:00:01Z","order_id":"o1","currency":"EUR","amount":"9.99"}`

func TestReplayTriesEverySource(t *testing.T) {
	config := writeFile(t, "weir.yaml", `
sources:
  - topic: shop.orders
  - topic: checkout
    mapping: {preset: order-events, defaults: {currency: EUR}}
`)
	other := `{"event_type":"OrderPlaced","order_id":"o7","user_id":"u1","amount":99.99,"timestamp":1700000000.123}`
	bad := strings.Replace(other, "99.99", `"much"`, 1)
	file := writeFile(t, "events.ndjson", order1+"\n"+other+"\n"+bad+"\n")
	code, out, errs := inProcess(t, "replay", "--dry-run", "--config", config, file)
	for _, want := range []string{"would send 2 events", "checkout             1", "shop.orders          1", ":3: bad_money: total"} {
		if code != 0 || !strings.Contains(out, want) {
			t.Errorf("%d, want %q in\n%s%s", code, want, out, errs)
		}
	}
}

func TestReplaySaysWhatIsWrongWithAFile(t *testing.T) {
	order := `{"id":"e1","type":"order.created","time":"2026-01-01T00:00:00Z","order_id":"o1","currency":"EUR","worth":9,"customerId":"c"}`
	for name, c := range map[string]struct {
		file string
		code int
		want []string
	}{
		"a shop's export": {"Name,Created at,Total\n#1,2026-01-01T00:00:00Z,9\n", 1,
			[]string{"some have no type", "unused fields: Created at, Name"}},
		"other names":      {order, 0, []string{"1 of 1 orders have no total", "no order has a customer_id", "customerId, worth"}},
		"a misnamed total": {strings.Replace(order, "worth", "amount", 1), exitFailed, []string{`it has "amount"`}},
		"no events":        {"date: today\n" + payment1 + "\nname: x", exitFailed, []string{"would send 1 event (", "refused 2 lines", "2 of 3 lines were refused"}},
		"empty":            {"\n", 0, []string{"events.json is empty"}},
		"archive":          {"PK\x03\x04", exitFailed, []string{"zip archive is damaged or cut off", "nothing was sent"}},
		"old":              {strings.Replace(payment1, "2026", "2016", 1), 0, []string{"found 1 event older than 180 days"}},
	} {
		code, out, errs := inProcess(t, "replay", "--dry-run", writeFile(t, "events.json", c.file))
		for _, want := range c.want {
			if code != c.code || !strings.Contains(out+errs, want) {
				t.Errorf("%s: %d, want %d and %q in\n%s%s", name, code, c.code, want, out, errs)
			}
		}
	}
}

func TestReplayNamesOnlyFieldsThatTheMappingDoesNotRead(t *testing.T) {
	config := writeFile(t, "weir.yaml", `
sources:
  - topic: orders
    mapping: {fields: {id: No, type: Kind, time: Placed, order_id: No}}
`)
	file := writeFile(t, "orders.ndjson", `{"No":"1", "Placed":"2026-01-01T00:00:00Z", "Note":"gift"}`)
	_, out, _ := inProcess(t, "replay", "--dry-run", "--config", config, file)
	if !strings.Contains(out, "have no type") || !strings.HasSuffix(out, "unused fields: Note\n") {
		t.Error(out)
	}
}

func TestReplayOfAnExportPrintsCommandsThatReadIt(t *testing.T) {
	for name, text := range map[string]string{
		"orders.csv": "Order,Date,Total,Currency\n1,2026-01-31,10.50,EUR\n2,2026-01-31,4.00,EUR\n",
		"orders.json": `{"orders":[{"order_id":1,"date":"2026-01-31","total":10.50,"currency":"EUR"},
			{"order_id":2,"date":"2026-01-31","total":4.25,"currency":"EUR"}]}`,
	} {
		t.Chdir(t.TempDir())
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		code, out, errs := inProcess(t, "replay", "--dry-run", name)
		if code != exitFailed || !strings.Contains(errs, "the input has 2 orders") {
			t.Fatalf("%s: %d: %s%s", name, code, out, errs)
		}

		for _, match := range regexp.MustCompile(`(?m)^ +weir ((connect|replay) .*)$`).FindAllStringSubmatch(errs, -1) {
			args := strings.Fields(strings.Replace(match[1], "replay", "replay --dry-run", 1))
			code, out, errs = inProcess(t, args...)
		}
		if code != 0 || !strings.Contains(out, "would send 2 events") {
			t.Errorf("%s: %d: %s%s", name, code, out, errs)
		}
	}
}
