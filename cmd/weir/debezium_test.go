package main

import (
	"fmt"
	"maps"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"unicode"

	"weir/internal/dev/testkit/kafkatest"
)

// shopChanges inserts, updates and deletes rows in the shop's tables, including rows from Debezium's initial snapshot.
const shopChanges = `
CALL sell(200, '1 hour');
UPDATE payments SET state = 'paid', updated_at = now() WHERE state = 'pending' AND id % 2 = 0;
UPDATE payments SET state = 'refunded', updated_at = now() WHERE state = 'paid' AND id % 7 = 0;
UPDATE payments SET updated_at = now() WHERE id % 9 = 0;
UPDATE orders SET cancelled_at = now() WHERE cancelled_at IS NULL AND id % 13 = 0;
UPDATE orders SET lines = '[]' WHERE id % 17 = 0;
UPDATE shipments SET sent_at = now() WHERE sent_at IS NULL AND id % 3 = 0;
UPDATE shipments SET delivered_at = now() WHERE sent_at IS NOT NULL AND id % 4 = 0;
DELETE FROM payments WHERE id % 19 = 0;
DELETE FROM shipments WHERE sent_at IS NULL AND id % 5 = 0;
DELETE FROM orders WHERE id IN (SELECT order_id FROM shipments WHERE sent_at IS NULL) AND id % 23 = 0;
`

// shopTotals pairs weir's metrics with SQL that computes the same figures from the shop's tables. minus names a metric
// to subtract, because weir sees a deleted order as placed and then cancelled.
var shopTotals = []struct{ metric, minus, label, sql string }{
	{"orders", "cancellations", "", "SELECT '', count(*) FROM orders WHERE cancelled_at IS NULL"},
	{"revenue", "refunds", "currency", `SELECT currency, sum(amount) * CASE currency WHEN 'JPY' THEN 1 ELSE 100 END
		FROM payments WHERE state = 'paid' GROUP BY currency`},
	{"shipments_dispatched", "", "carrier", "SELECT carrier, count(*) FROM shipments WHERE sent_at IS NOT NULL GROUP BY 1"},
	{"deliveries", "", "carrier", "SELECT carrier, count(*) FROM shipments WHERE delivered_at IS NOT NULL GROUP BY 1"},
}

// TestTablesThroughDebezium reads a shop's tables through a real Debezium, both with the mapping in
// docs/reference/mappings.md and with the one that weir connect proposes. All totals must match the database.
func TestTablesThroughDebezium(t *testing.T) {
	crashKafka(t)
	page := manual(t)["docs/reference/mappings.md"]
	config := page[strings.Index(page, "sources:\n  - topic: shop.public.orders"):]
	w := startUp(t, config[:strings.Index(config, "```")])
	sql, err := filepath.Abs("testdata/shop.sql")
	if err != nil {
		t.Fatal(err)
	}
	database := kafkatest.Debezium(t, w.kafka, sql)
	query := func(sql string) string {
		t.Helper()
		psql := exec.CommandContext(t.Context(), "psql", "-qAt", "-v", "ON_ERROR_STOP=1", "-c", sql, database)
		out, err := psql.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return strings.TrimSpace(string(out))
	}
	compare := func(w *running) {
		t.Helper()
		for _, c := range shopTotals {
			want := map[string]int64{}
			for row := range strings.Lines(query(c.sql)) {
				label, value, _ := strings.Cut(strings.TrimSpace(row), "|")
				want[label] = parseInteger(t, value)
			}
			w.eventually(c.metric+" differs from the database", func() string {
				got, minus := w.sums(c.metric, c.label), w.sums(c.minus, c.label)
				for label := range got {
					got[label] -= minus[label]
				}
				if !maps.Equal(got, want) {
					return fmt.Sprintf("%v, want %v", got, want)
				}
				return ""
			})
		}
	}
	compare(w)
	connected := startConnected(t, w.kafka)
	compare(connected)
	query(shopChanges)
	for _, w := range []*running{w, connected} {
		compare(w)
		if s := w.keptUp(); s.Dead > 0 {
			t.Errorf("%d dead letters: %v", s.Dead, s.Counters)
		}
		w.neverFailed()
	}
}

// startConnected starts a second installation with the configuration that weir connect writes for the tables.
func startConnected(t *testing.T, kafka string) *running {
	t.Helper()
	file := filepath.Join(t.TempDir(), "connected.yaml")
	code, out, errs := inProcess(t, "connect", "--brokers", kafka, "--write", file, "--topics",
		"shop.public.orders,shop.public.payments,shop.public.shipments")
	config, err := os.ReadFile(file)
	if code != 0 || err != nil {
		t.Fatalf("weir connect: %d: %s%s, %v", code, out, errs, err)
	}
	config = append(config, "topics.prefix: connected-\n"...)
	start(t, "process", string(config), "process", "--instance", "a", "--data", t.TempDir())
	w := startServe(t, string(config))
	w.ready()
	return w
}

// sums returns a metric's all-time totals grouped by label, or a single total if label is "". Money is in minor units.
func (r *running) sums(metric, label string) map[string]int64 {
	r.t.Helper()
	sums := map[string]int64{}
	if metric == "" {
		return sums
	}
	for key, total := range r.answer(metric, "", strings.FieldsFunc(label, unicode.IsSpace)...) {
		sums[key] = parseInteger(r.t, total.value)
	}
	return sums
}

func parseInteger(t *testing.T, text string) int64 {
	t.Helper()
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || n != math.Trunc(n) {
		t.Fatalf("%q is not an integer", text)
	}
	return int64(n)
}
