package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/internal/lib/partitioner"
	"weir/internal/testkit/tier"
	"weir/views/figures/definitions"
)

const bookMetrics = `# ours
metrics:
  - name: book_revenue
    help: Value of book lines.
    on: order.created
    each: item
    where: category == books
    value: sum(price*quantity)
    labels: [region, currency]
`

// metrics runs weir metrics with args, checks its exit code and that its output matches pattern, and returns the
// output.
func (d *desk) metrics(code int, pattern string, args ...string) string {
	d.t.Helper()
	out, got := d.run("", append([]string{"metrics"}, args...)...)
	if got != code || !regexp.MustCompile(pattern).MatchString(out) {
		d.t.Errorf("weir metrics %s: exit code %d, want %d and %q\n%s", strings.Join(args, " "), got, code, pattern, out)
	}
	return out
}

func TestMetricsAreAppliedShownAndChanged(t *testing.T) {
	d := newDesk(t)
	file := d.file("books.yaml", bookMetrics)
	d.metrics(0, `(?s)book_revenue +sum +order.created, each item +region currency +1m for 2d, .*1 metric in 1 bundle`,
		"check", file)
	d.metrics(0, `revision 0, 31 metrics`, "list")
	d.metrics(0, `(?s)added +metric +book_revenue.*nothing was changed \(--dry-run\): revision 0`, "apply", file, "--dry-run")
	d.metrics(0, `1 change to revision 0; 31 metrics stay the same`, "diff", file)
	d.metrics(0, `added +metric +book_revenue\s+revision 1 is now active`, "apply", file, "--comment", "for the report")
	d.metrics(0, `nothing to change: revision 1 is identical`, "apply", file)
	d.metrics(0, `(?m)^book_revenue +1 +sum +order.created, each item +region currency +1m 1h 1d +ann +20\d\d-`, "list")
	changed := d.file("changed.yaml", strings.Replace(bookMetrics, "category == books", "category == comics", 1))
	d.metrics(0, `changed +metric +book_revenue`, "apply", changed)
	d.metrics(0, `(?s)REVISION.*2 .*ann +changed book_revenue.*1 .*ann +added book_revenue +for the report`, "history")
	d.metrics(0, `(?m)^2 .*changed +- +2 `, "history", "book_revenue")
	d.metrics(1, `has a metric "nothing"`, "history", "nothing")
	d.metrics(0, `revision 3 is now active`, "rollback", "1")
	whole := d.file("whole.yaml", d.metrics(0, `where: category == books`, "export"))
	d.metrics(0, `nothing to change: revision 3 is identical`, "apply", whole, "--prune")
	d.metrics(0, `removed +metric +orders`, "apply", file, "--prune", "--dry-run")
	bad := d.file("bad.yaml", strings.Replace(bookMetrics, "[region,", "[regoin,", 1))
	for _, command := range []string{"check", "apply", "diff"} {
		d.metrics(exitRefused, `bad.yaml:9:.*metric book_revenue: labels: .*did you mean region\?`, command, bad)
	}
	d.metrics(exitUsage, `missing argument; usage: weir metrics apply FILE`, "apply")
	var list definitions.Definitions
	if err := json.Unmarshal([]byte(d.metrics(0, "", "list", "--format", "json")), &list); err != nil ||
		list.Revision != 3 || len(list.Metrics) != 32 {
		t.Errorf("%v: revision %d with %d metrics", err, list.Revision, len(list.Metrics))
	}
}

const lateMetrics = `
metrics:
  - {name: late_gmv, on: order.created, value: sum(total), labels: [region, currency]}
  - {name: late_orders, on: order.created, value: count, labels: [currency]}
`

// Two instances pick up new metrics while orders keep arriving. In the end, the new metrics must include every order.
func TestNewMetricsCountAllOrdersOnTwoInstances(t *testing.T) {
	tier.Slow(t)
	longForm(t)
	up := startUp(t, "")
	other := start(t, "process", "", "process", "--brokers", up.kafka, "--instance", "other", "--data", t.TempDir())
	other.says(`generation started.*`)
	cl := dial(t, up.kafka, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	orders, cents := int64(0), int64(0)
	sell := func(n int) {
		for range n {
			id, price := fmt.Sprint("o", orders), 100+orders%900
			value := fmt.Sprintf(`{"id":"e%d","type":"order.created","time":%q,"order_id":%q,"customer_id":"c1","currency":"EUR","total":"%d.%02d"}`,
				orders, time.Now().UTC().Format(time.RFC3339Nano), id, price/100, price%100)
			orders, cents = orders+1, cents+price
			cl.Produce(t.Context(), &kgo.Record{Topic: "orders", Partition: partitioner.Partition([]byte(id), 8), Key: []byte(id), Value: []byte(value)}, nil)
		}
		if err := cl.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	sell(3000)
	file := writeFile(t, "late.yaml", lateMetrics)
	applied := make(chan string, 1)
	go func() {
		_, out, errs := inProcess(t, "metrics", "apply", file, "--brokers", up.kafka)
		applied <- out + errs
	}()
	for out := ""; out == ""; { // keep sending orders while the metrics are applied
		sell(20)
		select {
		case out = <-applied:
			if !strings.Contains(out, "revision 1 is now active") {
				t.Fatal(out)
			}
		default:
		}
	}
	up.eventually("the new metrics", func() string { // and until the backfill is done
		sell(20)
		var d struct{ Metric definitions.Definition }
		if status, body := up.get("/v1/metric-definitions/late_gmv", &d); status != http.StatusOK || d.Metric.Filling {
			return "backfill not finished: " + body
		}
		return ""
	})
	up.eventually("the totals", func() string {
		for name, want := range map[string]total{"orders": {fmt.Sprint(orders), orders}, "late_orders": {fmt.Sprint(orders), orders}, "late_gmv": {fmt.Sprint(cents), orders}} {
			if got := up.answer(name, "", "currency")["EUR"]; got != want {
				return fmt.Sprintf("%s is %v, want %v", name, got, want)
			}
		}
		return ""
	})
}
