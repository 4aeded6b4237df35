package main

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/internal/domain/alert"
	"weir/internal/testkit/tier"
	"weir/topology"
)

const rebuildSection = "backup: Rebuild a table"

// deleteTables follows the manual's steps for a rebuild, except for the final start.
func (o *operator) deleteTables(groups ...string) {
	o.t.Helper()
	o.process.stop()
	commands := regexp.MustCompile("(?m)^\\d\\. Run `kafka-.* --delete --(group|topic) ([\\w-]+)`")
	for _, group := range groups {
		steps := strings.ReplaceAll(manualSections(o.t)[rebuildSection], topology.GroupMetrics, group)
		for _, m := range commands.FindAllStringSubmatch(steps, -1) {
			if m[1] == "topic" {
				o.deleteTopic(m[2])
				continue
			}
			o.awaitNoMembers(m[2])
			if _, err := o.adm.DeleteGroup(o.t.Context(), m[2]); err != nil {
				o.t.Fatalf("deleting group %s: %v", m[2], err)
			}
		}
	}
	o.run(rebuildSection, "weir topics --ensure")
}

func (o *operator) awaitNoMembers(group string) {
	o.t.Helper()
	o.serve.wait("the session timeout of "+group, func() bool {
		described, err := o.adm.DescribeGroups(o.t.Context(), group)
		return err == nil && len(described[group].Members) == 0
	})
}

func (o *operator) deleteTopic(topic string) {
	o.t.Helper()
	if _, err := o.adm.DeleteTopic(o.t.Context(), topic); err != nil {
		o.t.Fatalf("deleting topic %s: %v", topic, err)
	}
}

// awaitRebuilt waits until the status says what a group's table lacks.
func (o *operator) awaitRebuilt(group, lacks string) {
	o.t.Helper()
	o.serve.awaitAnswer("", "/v1/status", topology.TableOf(group)+` was rebuilt at [^"]*`+lacks)
}

// orderThroughKafka sends orders whose records between the groups are written, and not passed on in memory.
func (o *operator) orderThroughKafka(customer string, total int64) {
	o.t.Helper()
	o.process.stop()
	o.process = start(o.t, "process", o.config+"guarantee: at_least_once\n",
		"process", "--instance", "a", "--data", o.data)
	o.order(customer, 1, 3)
	o.awaitAlert(customer)
	o.serve.awaitCount("orders", total)
	o.process.stop()
	o.start()
}

func (o *operator) awaitAlert(customer string) {
	o.t.Helper()
	o.serve.awaitAnswer("", "/v1/alerts", `"entity":"customer:`+customer+`"`)
}

// checkPaged checks for which customers, in alphabetical order, an alert was published.
func (o *operator) checkPaged(want ...string) {
	o.t.Helper()
	o.serve.keptUp()
	var got []string
	eachCommitted(o.t, o.cl, topology.Alerts, func(r *kgo.Record) {
		if strings.Contains(string(r.Value), alert.TypeOpened) {
			got = append(got, strings.TrimPrefix(string(r.Key), "customer:"))
		}
	})
	if slices.Sort(got); !slices.Equal(got, want) {
		o.t.Fatalf("published alerts for %v, want %v", got, want)
	}
}

// checkOnlyNewOrdersAreJudged checks the verdicts after a rebuild of entities, before any features are warmed.
func (o *operator) checkOnlyNewOrdersAreJudged(earlierOrder string) {
	o.t.Helper()
	o.order("eve", 1, 3)
	o.order("fay", 1, 1)
	o.awaitAlert("eve")
	o.serve.awaitAnswer("", "/v1/orders/fay-1/verdict", `"action":"approve"`)
	o.serve.awaitAnswer("", "/v1/orders/"+earlierOrder+"/verdict", `"action":"review".*Not judged`)
}

func TestRebuildMetrics(t *testing.T) {
	tier.Slow(t)
	o := newOperator(t, "")
	o.orderThroughKafka("ann", 3)
	for i := 1; i <= 10; i++ {
		o.order("bob", i, i)
		o.serve.awaitAnswer("", fmt.Sprint("/v1/orders/bob-", i), `"customer_id"`)
	}
	if meta := o.serve.awaitCount("orders", 13); meta.RebuiltAt != nil {
		t.Errorf("the original table says that it was rebuilt at %v", meta.RebuiltAt)
	}
	o.deleteTables(topology.GroupMetrics)
	o.order("cat", 1, 2)

	// Until the orders group has recounted its rows, answers must not look complete.
	alone := start(t, "metrics", o.config, "process", "--groups", "metrics", "--instance", "b", "--data", t.TempDir())
	o.awaitRebuilt(topology.GroupMetrics, "still being recounted")
	o.serve.awaitAnswer("", "/v1/metrics/orders?window=all&source=stream", `"partial":true`)
	o.start()
	meta := o.serve.awaitCount("orders", 15)
	if meta.RebuiltAt == nil || meta.Since == nil || time.Since(*meta.Since) < 179*24*time.Hour {
		t.Errorf("want rebuilt_at, and counted_since at the orders' retention: %+v", meta)
	}
	alone.stop()

	o.deleteTables(topology.GroupMetrics) // this time, the topic has the deltas of a recount
	o.start()
	o.serve.wait("the second rebuild", func() bool {
		_, body := o.serve.get("/v1/metrics/orders?window=all&source=stream", nil)
		return strings.Contains(body, "rebuilt_at") && !strings.Contains(body, meta.RebuiltAt.Format(time.RFC3339Nano))
	})
	o.process.kill()
	o.start()
	o.order("dan", 1, 1)
	o.serve.awaitCount("gmv", 16)
	o.checkPaged("ann", "bob")
}

// The recount takes several transactions here, and must give every metric the value that it had.
func TestRecountEqualsTheOriginal(t *testing.T) {
	tier.Slow(t)
	o := newOperator(t, "")
	mustSucceed(t, "generate", "--brokers", o.kafka, "--orders", "6000", "--rate", "50", "--life-scale", "0.0001",
		"--start", time.Now().Add(-3*time.Hour).UTC().Format(time.RFC3339))
	totals := func() map[string]string {
		o.serve.awaitComplete("orders")
		all := map[string]string{}
		for metric, by := range map[string]string{"orders": "country", "gmv": "currency", "revenue": "currency",
			"refunds": "currency", "items_sold": "category", "funnel": "stage", "payments_unanswered": "method",
			"payments_failed": "decline_code", "deliveries": "on_time"} {
			all[metric] = fmt.Sprint(o.serve.answer(metric, "", by))
		}
		return all
	}
	want := totals()
	o.deleteTables(topology.GroupMetrics)
	o.start()
	o.awaitRebuilt(topology.GroupMetrics, "counted_since")
	if got := totals(); !maps.Equal(got, want) || want["revenue"] == "map[]" {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

// backUpAndRestore follows the manual's steps for a cluster. The callback runs between the two, and must leave the
// instance stopped.
func (o *operator) backUpAndRestore(meanwhile func()) {
	o.t.Helper()
	const section = "backup: A cluster"
	file := filepath.Join(o.t.TempDir(), "shop.tar.zst")
	o.process.stop()
	o.run(section, "weir backup", file)
	o.run("backup: Backup", "weir restore", file, "--check")
	meanwhile()

	o.serve.stop()
	topics, err := o.adm.ListTopics(o.t.Context())
	if err != nil {
		o.t.Fatal(err)
	}
	for _, topic := range topics.Names() {
		if strings.HasPrefix(topic, "weir-") {
			o.deleteTopic(topic)
		}
	}
	o.run(section, "weir restore", file)
	o.run(section, "weir topics --ensure")
	o.data, o.serve = o.t.TempDir(), startServe(o.t, o.config)
	o.start()
}

func TestRebuiltMetricsSurviveRepartitionAndRestore(t *testing.T) {
	tier.Slow(t)
	o := newOperator(t, "")
	o.order("ann", 1, 20)
	o.serve.awaitCount("orders", 20)
	o.deleteTables(topology.GroupMetrics)
	o.start()
	o.awaitRebuilt(topology.GroupMetrics, "counted_since")

	o.run("kafka: Add partitions", "weir topics repartition", "--partitions", "3")
	o.cl = dial(t, o.kafka)
	o.order("bob", 1, 10)
	o.serve.settled(30)
	o.serve.awaitCount("orders", 30)

	o.backUpAndRestore(func() {})
	o.order("cat", 1, 2)
	if meta := o.serve.awaitCount("orders", 32); meta.RebuiltAt == nil {
		t.Error("the restored table doesn't say that it was rebuilt")
	}
	o.checkPaged("ann", "bob")
}

func TestRebuildFraudTables(t *testing.T) {
	tier.Slow(t)
	o := newOperator(t, "")
	o.orderThroughKafka("ann", 3)
	o.order("bob", 1, 2)
	o.serve.awaitAnswer("", "/v1/orders/bob-1/verdict", `"action":"approve"`)

	o.deleteTables(topology.GroupAlerts)
	o.order("cat", 1, 3) // an attack during the stop is new
	o.start()
	o.awaitRebuilt(topology.GroupAlerts, "may be missing")
	o.awaitAlert("cat")
	o.awaitAlert("ann")
	o.checkPaged("ann", "cat")
	o.order("dan", 1, 1)
	o.serve.awaitAnswer("", "/v1/orders/dan-1/verdict", `"action":"approve"`)
	o.serve.awaitAnswer("", "/v1/orders/bob-1/verdict", `"action":"pending"`)
	o.serve.awaitAnswer("", "/v1/ledger", "Orders before .* are left out")

	o.deleteTables(topology.GroupEntities)
	o.start()
	o.awaitRebuilt(topology.GroupEntities, "weir rules warm --all")
	o.checkOnlyNewOrdersAreJudged("dan-1")
	o.run(rebuildSection, "weir rules warm --all")
	o.order("bob", 3, 3)
	o.order("dan", 2, 2) // would raise an alert if the first order counted twice
	o.awaitAlert("bob")
	o.checkPaged("ann", "bob", "cat", "eve")
}

func TestRebuildOrdersAndAliases(t *testing.T) {
	tier.Slow(t)
	o := newOperator(t, "aliases: {use: always}\n")
	pay := func(id, kind, more string) {
		r := &kgo.Record{Topic: topology.Payments, Value: fmt.Appendf(nil,
			`{"id":%q,"type":%q,"time":%q,"payment_id":"p-1","amount":"5.00","currency":"EUR"%s}`,
			id, kind, time.Now().Format(time.RFC3339Nano), more)}
		if err := o.cl.ProduceSync(t.Context(), r).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	o.order("ann", 1, 3)
	pay("e-1", "payment.captured", `,"order_id":"ann-1"`)
	pay("e-2", "payment.refunded", `,"refund_id":"r-1"`)
	o.serve.awaitAnswer("", "/v1/orders/ann-1", "payment.refunded")
	o.awaitAlert("ann")

	o.deleteTables(topology.GroupAliases)
	o.start()
	o.awaitRebuilt(topology.GroupAliases, "may not find their order")
	pay("e-3", "payment.disputed", "")
	o.serve.awaitAnswer("", "/v1/orders/ann-1", "payment.disputed")
	o.serve.awaitCount("refunds", 1)

	o.order("bob", 1, 1)
	o.order("cat", 1, 1)
	o.serve.awaitCount("orders", 5)
	o.run(rebuildSection, "weir forget", "customer", "cat") // trims everyone's payments from weir-forwarded
	pay("e-4", "payment.refunded", `,"refund_id":"r-2"`)    // the rebuild gets this one twice
	o.serve.awaitCount("refunds", 2)

	o.deleteTables(topology.GroupOrders)
	o.start()
	o.process.says("would count events twice")
	o.deleteTables(topology.GroupMetrics, topology.GroupEntities)
	o.start()
	o.awaitRebuilt(topology.GroupOrders, "are missing")
	o.awaitRebuilt(topology.GroupMetrics, "counted_since")
	if meta := o.serve.awaitCount("orders", 5); meta.Since == nil || !meta.Since.Equal(*meta.RebuiltAt) {
		t.Errorf("counted_since is %v, want the time of the rebuild", meta.Since)
	}
	o.serve.awaitCount("revenue", 1)
	o.serve.awaitCount("refunds", 2)
	o.checkOnlyNewOrdersAreJudged("bob-1")
	o.checkPaged("ann", "eve")
}
