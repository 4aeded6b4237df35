package main

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/internal/domain/access"
	"weir/internal/testkit/tier"
	"weir/views/sales/orders"
)

func TestExpressionsInMetricsAndQuestions(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	admin, viewer := tokenOfRole(access.Admin), tokenOfRole(access.Viewer)
	up := startUp(t, "watermark: {idle: 1s}\naccess: {sign_in: true, tokens_file: "+
		secretFile(t, "ann admin "+admin, "vic viewer "+viewer)+"}", "--partitions", "2")
	up.sell(admin, "o-1", "c-ann", "web", "Mug", "10.50")
	up.sell(admin, "o-2", "c-ann", "app", "Mug", "10.50")
	up.sell(admin, "o-3", "c-bob", "web", "Pot", "100.00")
	up.awaitAnswer(viewer, "/v1/facts/orders?where=paid", `"count":3`)

	up.answersExpressions(admin)
	up.countsExpressions(admin)
	up.masksExpressions(admin, viewer)
}

// asked returns the path of a question, given the names and values of its parameters.
func asked(path string, params ...string) string {
	values := url.Values{}
	for i := 0; i < len(params); i += 2 {
		values.Add(params[i], params[i+1])
	}
	return "/v1/" + path + "?" + values.Encode()
}

func (r *running) answersExpressions(admin string) {
	for want, args := range map[string][]string{
		"large,count\nfalse,2\ntrue,1\n":      {"orders", "--by", "large=total > 50"},
		"channel,count\nweb,2\n":              {"orders", "--by", "channel", "--having", "count > 1"},
		"channel,currency,count\napp,EUR,1\n": {"orders", "--by", "channel", "--having", "sum(total) < 20"},
		"EUR,true,100.00":                     {"gmv", "--by", "large=total > 50"},
		"EUR,110.50":                          {"gmv", "--where", `total > 50 or channel == "app"`},
	} {
		got := mustSucceed(r.t, append(append([]string{"query"}, args...), "--format", "csv", "--server", r.api,
			"--token-file", secretFile(r.t, admin))...)
		if !strings.Contains(strings.ReplaceAll(got, "\r", "")+"\n", want) {
			r.t.Errorf("%q: got\n%s\nwant\n%s", args, got, want)
		}
	}

	for want, where := range map[string]string{
		"character 65": strings.Repeat("(", 100) + "paid" + strings.Repeat(")", 100),
		"maximum 4096": strings.Repeat("paid or ", 600) + "paid",
		"did you mean": "totl > 5 or paid",
	} {
		for _, path := range []string{"facts/orders", "metrics/gmv"} {
			got := r.request(admin, http.MethodGet, asked(path, "where", where), "")
			if got.status != http.StatusUnprocessableEntity || !strings.Contains(got.body, want) {
				r.t.Errorf("%s with %.20s: got %.300s, want %q", path, where, got, want)
			}
		}
	}
}

func (r *running) countsExpressions(admin string) {
	for _, c := range []struct{ name, value, want string }{
		{"mean", "avg(total)", `"value":"4033"`},
		{"most", "max(total)", `"value":"10000"`},
		{"eighths", "sum(units / 8)", `"value":"0.375"`},
		{"large", "count(if total > 50) / count", `"value":0.333`},
	} {
		r.agreesWithPreview(admin, mustSucceed(r.t, "metrics", "add", c.name, "--on", "order.created", "--value",
			c.value, "--where", "paid and total > 1", "--by", "web=channel == 'web'", "--format", "json",
			"--server", r.api, "--token-file", secretFile(r.t, admin)))
		r.awaitAnswer(admin, "/v1/metrics/"+c.name+"?window=all", c.want)
		r.awaitAnswer(admin, "/v1/metrics/"+c.name+"?window=all&by=web", `"web":"false".*"web":"true"`)
	}
}

func (r *running) masksExpressions(admin, viewer string) {
	var order orders.Order
	r.decode(viewer, "/v1/orders/o-1", &order)
	isMasked := `customer_id == "` + order.Facts.CustomerID + `"`
	r.awaitAnswer(viewer, asked("facts/orders", "where", isMasked+" and total > 1"), `"count":2`)
	r.awaitAnswer(viewer, asked("metrics/gmv", "window", "all", "where", isMasked), `"2100"`)

	for _, path := range []string{
		asked("facts/orders", "where", `customer_id == "c-ann"`),
		asked("facts/orders", "where", `total > 999 or customer_id startsWith "c-a"`),
		asked("facts/orders", "where", `(customer > "c-b")`),
		asked("facts/orders", "where", `customer_id == channel`),
		asked("facts/orders", "by", `lower(customer_id)`),
		asked("facts/orders", "by", `x=(customer_id)`),
		asked("facts/orders", "value", `sum(customer contains "ann" ? 1 : 0)`),
		asked("facts/orders", "value", `distinct(customer matches "ann")`),
		asked("facts/orders", "value", `count(customer == "c-ann" ? coupon : channel)`),
		asked("facts/orders", "having", `count(if customer_id endsWith "n") > 0`),
		asked("metrics/gmv", "where", `customer_id contains "ann"`),
		asked("metrics/gmv", "by", `who=customer_id`),
		asked("metrics/gmv/definition", "where", `paid or customer_id == "c-ann"`),
		asked("orders", "source", "facts", "where", `customer_id contains "ann"`),
	} {
		if got := r.request(viewer, http.MethodGet, path, ""); got.status != http.StatusForbidden {
			r.t.Errorf("%s: got %s, want status 403", path, got)
		}
	}

	r.awaitAnswer(admin, asked("facts/orders", "where", `total > 1 and customer == "c-bob"`), `"count":1`)
	r.awaitAnswer(admin, "/v1/audit?actor=ann", `"customer:c-bob"`)
	r.awaitAnswer(admin, asked("facts/orders", "having", `count(if customer_id endsWith "b") == 1`), `"count":3`)
	r.awaitAnswer(admin, "/v1/audit?actor=ann", `"about":"customer_id"`)
}

func TestCheckRunsTheTestsOfMetrics(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "metrics.yaml")
	write := func(want string) {
		text := `defaults: {}
metrics:
  - name: most_units
    on: order.created
    value: max(units)
    tests: [{events: "10:00 order.created o1 total=6.00 EUR items=a:3x2.00", values: {all: ` + want + `}}]
`
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for _, command := range [][]string{{"metrics", "check", file}, {"apply", dir, "--check"}} {
		write("3")
		if got := mustSucceed(t, command...); !strings.Contains(got, "1 of 1 tests ok") {
			t.Errorf("%s: got %s", command[0], got)
		}
		write("4")
		mustFail(t, "1 of 1 tests failed", command...)
	}
}
