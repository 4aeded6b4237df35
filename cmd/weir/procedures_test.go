package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/views/query"
)

// operator runs a small installation on a broker of its own, and follows the manual.
type operator struct {
	t                   *testing.T
	kafka, config, data string
	cl                  *kgo.Client
	adm                 *kadm.Client
	process, serve      *running
}

const operatorRules = `
rules:
  - {id: repeat_buyer, on: order.created, entity: customer, when: "sum(total, 1h) > 50.00", severity: high, score: 90}
`

func newOperator(t *testing.T, settings string) *operator {
	t.Helper()
	longForm(t)
	t.Parallel()
	o := &operator{t: t, kafka: embeddedBroker(t), data: t.TempDir()}
	o.config = fmt.Sprintf("kafka: {brokers: [%q]}\ntopics: {partitions: 2, replication: 1}\nrules: {file: %q}\n"+
		"session_timeout: 3s\nheartbeat: 300ms\nwatermark: {idle: 1s}\n%s",
		o.kafka, writeFile(t, "rules.yaml", operatorRules), settings)
	o.cl = dial(t, o.kafka)
	o.adm = kadm.NewClient(o.cl)
	o.run("kafka: Set up", "weir topics --ensure")
	o.start()
	o.serve = startServe(t, o.config)
	o.serve.ready()
	return o
}

func (o *operator) start() {
	o.process = start(o.t, "process", o.config, "process", "--instance", "a", "--data", o.data)
}

// try runs a command that a section of the manual gives, with further arguments.
func (o *operator) try(section, command string, args ...string) result {
	o.t.Helper()
	if !strings.Contains(manualSections(o.t)[section], command) {
		o.t.Fatalf("%q no longer says %s", section, command)
	}
	args = append(strings.Fields(command)[1:], args...)
	return weir(o.t, invocation{args: append(args, "--config", writeFile(o.t, "weir.yaml", o.config)),
		env: []string{"USER=ann"}})
}

// run is try for a command that must succeed.
func (o *operator) run(section, command string, args ...string) {
	o.t.Helper()
	if r := o.try(section, command, args...); r.code != 0 {
		o.t.Fatalf("%s: %s: exit code %d\n%s%s", section, command, r.code, r.out, r.err)
	}
}

// ordersBy returns a customer's orders of 20.00, numbered from first to last. The third one raises an alert.
func ordersBy(customer string, first, last int) (lines [][]byte) {
	for i := first; i <= last; i++ {
		lines = append(lines, fmt.Appendf(nil,
			`{"id":"%s-%d","type":"order.created","time":%q,"order_id":"%[1]s-%[2]d",`+
				`"customer_id":%[1]q,"currency":"EUR","total":"20.00"}`,
			customer, i, time.Now().Format(time.RFC3339Nano)))
	}
	return lines
}

func (o *operator) order(customer string, first, last int) {
	sendKeyed(o.t, o.cl, ordersBy(customer, first, last))
}

// awaitComplete waits for a complete answer that includes everything sent so far.
func (r *running) awaitComplete(metric string) (a query.Answer) {
	r.t.Helper()
	since := time.Now()
	r.eventually("no complete answer for "+metric, func() string {
		a = query.Answer{}
		r.get("/v1/metrics/"+metric+"?source=stream&window=all", &a)
		if isCurrent := a.Meta.CaughtUpAt != nil && a.Meta.CaughtUpAt.After(since); !isCurrent || a.Meta.Partial {
			return fmt.Sprintf("current: %t, partial: %t", isCurrent, a.Meta.Partial)
		}
		return ""
	})
	return a
}

// awaitCount checks the count in the first complete answer.
func (r *running) awaitCount(metric string, want int64) query.Meta {
	r.t.Helper()
	a, got := r.awaitComplete(metric), int64(0)
	for _, s := range a.Series {
		got += s.Points[0].Count
	}
	if got != want {
		r.t.Fatalf("%s counts %d, want %d: %+v", metric, got, want, a.Meta)
	}
	return a.Meta
}

// awaitPositive waits until a Prometheus series is above zero. The label may be empty.
func (r *running) awaitPositive(series, label string) {
	r.t.Helper()
	pattern := regexp.MustCompile(`(?m)^` + series + `\S*` + label + `\S* [1-9]`)
	r.wait(series+" "+label, func() bool {
		_, body := r.get("/metrics", nil)
		return pattern.MatchString(body)
	})
}
