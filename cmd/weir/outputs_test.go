package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/cmd/weir/bench/duckdb"
	"weir/cmd/weir/env"
	"weir/configs"
	"weir/internal/domain/flat"
	"weir/internal/domain/metric"
	"weir/internal/testkit/kafkatest"
	"weir/internal/testkit/tier"
	"weir/topology/client"
	"weir/topology/outputs"
	"weir/topology/rulebook"
	"weir/views/faults"
	"weir/views/pipeline/dataflow"
)

const testOutputs = `
outputs:
  - {name: hours, metrics: [orders, gmv], by: [country], window: 1h, topic: hours, from: stored}
  - {name: final_hours, metrics: [orders, gmv], by: [country], window: 1h, topic: final-hours,
     emit: final, wait: 10m, late: ignore, from: stored}
  - {name: states, orders: [total, country], topic: order-states, from: stored}
`

func TestOutputsAreKeptWithTheMetrics(t *testing.T) {
	d := newDesk(t)
	file := d.file("outputs.yaml", testOutputs)
	d.metrics(0, `hours +hours +output window_start window_end country currency orders gmv final revision`,
		"check", file)
	d.metrics(0, `(?s)added +output +hours.*revision 1 is now active`, "apply", file)
	d.metrics(0, `revision 1, \d+ metrics`, "list")
	d.metrics(0, `(?m)^1 .*added`, "history", "states")
	whole := d.file("whole.yaml", d.metrics(0, `(?s)\noutputs:\n.*name: final_hours`, "export"))
	d.metrics(0, `nothing to change: revision 1 is identical`, "apply", whole, "--prune")

	var schema flat.Schema
	out, _ := d.run("", "outputs", "schema", "hours")
	if err := json.Unmarshal([]byte(out), &schema); err != nil || schema.Properties["gmv"].Pattern == "" {
		t.Errorf("%v: %s", err, out)
	}
	if out, _ := d.run("", "outputs", "list"); !strings.Contains(out, "order-states") {
		t.Errorf("weir outputs list: %s", out)
	}
	if out, _ := d.run("", "topics", "acls", "process"); !strings.Contains(out, "final-hours") {
		t.Errorf("the ACLs lack the outputs: %s", out)
	}

	for topic, want := range map[string]string{"payments": "reads its events", "weir-deltas": "own", "alerts": "own"} {
		bad := d.file("bad.yaml", "outputs:\n  - {name: loop, orders: [status], topic: "+topic+"}\n")
		for _, command := range []string{"check", "apply"} {
			d.metrics(exitRefused, `output loop: topic: .*`+want, command, bad)
		}
	}
	d.metrics(0, `removed +output +hours`, "rollback", "0")
}

// loadOutputs checks a file of outputs together with the built-in metrics.
func loadOutputs(name, text string) error {
	builtIn, err := configs.EmbeddedMetrics(configs.MetricsDefault)
	if err != nil {
		return err
	}
	set, err := metric.Load(name, append(slices.Clip(builtIn), text...))
	if err != nil {
		return err
	}
	return rulebook.CheckOutputs(set, nil)
}

// market sells orders in successive hours of the past, and knows what the outputs must say about them.
type market struct {
	t    *testing.T
	cl   *kgo.Client
	rng  *rand.Rand
	hour time.Time
	sold map[string]string // what each order's record must have

	events  []string // all that it has sent
	grouped [][]any  // the result of windowsSQL for those; nil until it is needed

	hasMoved  bool // the outputs have sent their first revisions to other topics
	mayRepeat bool // records and revisions
}

func newMarket(t *testing.T, kafka string) *market {
	return &market{t: t, cl: dial(t, kafka), rng: rand.New(rand.NewPCG(1, 2)), sold: map[string]string{},
		hour: time.Now().UTC().Truncate(time.Hour).AddDate(0, 0, -10)}
}

func (m *market) send(topic, id string, at time.Time, fields string) {
	value := fmt.Sprintf(`{"id":"%s-%s-%d","time":%q,"order_id":%[2]q,%[5]s}`, topic, id, at.Unix(),
		at.Format(time.RFC3339), fields)
	m.events = append(m.events, value)
	m.grouped = nil
	m.cl.Produce(m.t.Context(), &kgo.Record{Topic: topic, Key: []byte(id), Value: []byte(value)}, nil)
}

// sell sends an hour's orders, and moves the event time of all partitions to that hour.
func (m *market) sell(n int) {
	m.t.Helper()
	for range n {
		id, country := fmt.Sprint("o-", len(m.sold)), []string{"DE", "FR", "NZ"}[m.rng.IntN(3)]
		cents := 100 + m.rng.IntN(9000)
		total := fmt.Sprintf("%d.%02d", cents/100, cents%100)
		m.sold[id] = country + " " + total
		m.send("orders", id, m.hour.Add(time.Duration(m.rng.IntN(3600))*time.Second), fmt.Sprintf(
			`"type":"order.created","customer_id":"buyer-%s","country":%q,"currency":"EUR","total":%q`, id,
			country, total))
	}
	for i := range 40 { // their orders never come, so they count for nothing
		id := fmt.Sprint("unknown-", i)
		m.send("orders", id, m.hour, `"type":"order.cancelled"`)
		m.send("payments", id, m.hour, `"type":"payment.attempted","payment_id":"p","amount":"1.00","currency":"EUR"`)
		m.send("shipments", id, m.hour, `"type":"shipment.dispatched","shipment_id":"s"`)
	}
	if err := m.cl.Flush(m.t.Context()); err != nil {
		m.t.Fatal(err)
	}
	m.hour = m.hour.Add(time.Hour)
}

// windowsSQL returns the end of each window's key, and its orders and gmv.
const windowsSQL = `
select strftime(date_trunc('hour', time), '/1h/%Y-%m-%dT%H:%M:%SZ/') || country || ',' || currency,
	count(*) || ' ' || sum(total)
from read_ndjson('events.ndjson',
	columns = {type: varchar, time: timestamp, country: varchar, currency: varchar, total: 'decimal(18, 2)'})
where type = 'order.created'
group by all`

// windows returns what an output of orders and gmv must have, according to DuckDB.
func (m *market) windows(output string) map[string]string {
	m.t.Helper()
	if m.grouped == nil {
		dir := filepath.Dir(writeFile(m.t, "events.ndjson", strings.Join(m.events, "\n")))
		answers, err := duckdb.Run(m.t.Context(), kafkatest.Python(m.t, "duckdb"), dir, windowsSQL)
		if err != nil || len(answers[0].Rows) == 0 {
			m.t.Fatalf("DuckDB found no windows: %v", err)
		}
		m.grouped = answers[0].Rows
	}

	want := map[string]string{}
	for _, row := range m.grouped {
		want[output+row[0].(string)] = row[1].(string)
	}
	return want
}

// differs is like recordsDiffer, for the committed records of a topic.
func (m *market) differs(topic string, want map[string]string, most int, fields ...string) string {
	m.t.Helper()
	found, err := kadm.NewClient(m.cl).ListTopics(kadm.WithAuthorizedOps(m.t.Context()), topic)
	if err != nil || !found.Has(topic) {
		return topic + " doesn't exist"
	}
	return m.recordsDiffer(topic, readCommitted(m.t, m.cl, topic), want, most, fields...)
}

// recordsDiffer returns how the last values of a topic's records differ from the wanted ones, or "". It fails the test
// if a revision is skipped or repeated, or if a key has more than the given number of records.
func (m *market) recordsDiffer(topic string, records []*kgo.Record, want map[string]string, most int, fields ...string,
) string {
	m.t.Helper()
	got, times := map[string]string{}, map[string]int{}
	for _, r := range records {
		var value map[string]any
		key := string(r.Key)
		times[key]++
		err := json.Unmarshal(r.Value, &value)
		isRepeated := !m.hasMoved && value["revision"] != float64(times[key]) || times[key] > most
		if err != nil || isRepeated && !m.mayRepeat {
			m.t.Fatalf("record %d of %s in %s is %s", times[key], key, topic, r.Value)
		}
		got[key] = fmt.Sprint(value[fields[0]], " ", value[fields[1]])
	}

	for _, key := range slices.Sorted(maps.Keys(want)) {
		if got[key] != want[key] {
			return fmt.Sprintf("%s in %s is %q, want %q", key, topic, got[key], want[key])
		}
	}
	if len(got) != len(want) {
		return fmt.Sprintf("%s has %d keys, want %d", topic, len(got), len(want))
	}
	return ""
}

func (m *market) hoursDiffer() string {
	return m.differs("hours", m.windows("hours"), 1000, "orders", "gmv")
}

func (m *market) statesDiffer() string {
	return m.differs("order-states", m.sold, 1, "country", "total")
}

// expectAll closes the last window, and waits until all three outputs are right.
func (m *market) expectAll(r *running) {
	m.t.Helper()
	m.sell(0)
	m.sell(0)
	r.eventually("hours", m.hoursDiffer)
	r.eventually("states", m.statesDiffer)
	r.eventually("final hours", func() string {
		return m.differs("final-hours", m.windows("final_hours"), 1, "orders", "gmv")
	})
}

// limitRecords sets the size in bytes from which a topic refuses records.
func (m *market) limitRecords(topic, size string) {
	m.t.Helper()
	change := []kadm.AlterConfig{{Name: "max.message.bytes", Value: &size}}
	altered, err := kadm.NewClient(m.cl).AlterTopicConfigs(m.t.Context(), change, topic)
	if err != nil || altered[0].Err != nil {
		m.t.Fatal(err, altered)
	}
}

// outputSettings keep event time with the events, so that none is late however long an instance is away.
const outputSettings = "watermark: {idle: 1h}\nsession_timeout: 6s\nheartbeat: 300ms\n"

func applyOutputs(t *testing.T, kafka, yaml string) {
	t.Helper()
	code, out, errs := inProcess(t, "metrics", "apply", writeFile(t, "outputs.yaml", yaml), "--brokers", kafka)
	if code != 0 {
		t.Fatal(out + errs)
	}
}

// sellThroughKills sells for some hours, and kills and restarts an instance during each.
func (m *market) sellThroughKills(instances map[string]*running, restart func(name string), hours int) {
	names := slices.Sorted(maps.Keys(instances))
	for hour := range hours {
		name := names[hour%len(names)]
		instances[name].says(`generation started.*group=weir-metrics`)
		m.sell(300)
		time.Sleep(time.Duration(m.rng.IntN(300)) * time.Millisecond) // the random moment
		instances[name].kill()
		restart(name)
	}
}

func TestOutputsAreExactWhileInstancesAreKilled(t *testing.T) {
	kafkatest.Python(t, "duckdb")
	longForm(t)
	up := startUp(t, outputSettings)
	instances, dir := map[string]*running{}, t.TempDir()
	restart := func(name string) {
		instances[name] = start(t, name, outputSettings, "process", "--brokers", up.kafka, "--instance", name,
			"--data", filepath.Join(dir, name))
	}
	restart("one")
	restart("two")

	m := newMarket(t, up.kafka)
	m.sell(1000)
	m.sell(1000)
	applyOutputs(t, up.kafka, testOutputs)
	m.sellThroughKills(instances, restart, 4)
	m.expectAll(up)
}

// outputFault returns the message of the fault about an output, or "".
func (r *running) outputFault(name string) string {
	s, _ := r.status()
	i := slices.IndexFunc(s.Faults, func(f faults.Fault) bool { return f.Cause == faults.Output && f.Subject == name })
	if i < 0 {
		return ""
	}
	return s.Faults[i].Message
}

func (r *running) awaitOutputFault(name, text string) {
	r.t.Helper()
	r.wait("a fault of "+name+" that says "+text, func() bool { return strings.Contains(r.outputFault(name), text) })
}

func TestAnUnwritableOutputIsPausedAndCatchesUp(t *testing.T) {
	kafkatest.Python(t, "duckdb")
	longForm(t)
	builtIn, err := os.ReadFile("../../configs/metrics.yaml")
	if err != nil {
		t.Fatal(err)
	}
	up := startUp(t, outputSettings, "--metrics", writeFile(t, "metrics.yaml", string(builtIn)+testOutputs))
	m := newMarket(t, up.kafka)
	adm := kadm.NewClient(m.cl)
	m.sell(50)
	up.eventually("hours", m.hoursDiffer)

	m.limitRecords("hours", "100")
	m.sell(50)
	up.awaitOutputFault("hours", "too large")
	m.sell(50)
	up.eventually("the other outputs", m.statesDiffer)
	up.eventually("the pipeline", func() string {
		var p dataflow.Pipeline
		up.must("/v1/pipeline", &p)
		i := slices.IndexFunc(p.Nodes, func(n dataflow.PipelineNode) bool { return n.ID == "sink:output:hours" })
		if lag := p.Nodes[i].LagRecords; p.Summary != "The output hours is paused" || lag == nil || *lag != 6 {
			return fmt.Sprintf("%s: %+v", p.Summary, p.Nodes[i])
		}
		return ""
	})
	r := weir(t, invocation{args: []string{"outputs", "list", "--server", up.api}})
	if !strings.Contains(r.out, "states") {
		t.Errorf("weir outputs list: %s%s", r.out, r.err)
	}
	m.limitRecords("hours", "1048588")
	m.expectAll(up)
	up.wait("the end of the fault", func() bool { return up.outputFault("hours") == "" })

	// weir creates a deleted topic again, and sends it all that it has.
	if _, err := adm.DeleteTopic(t.Context(), "order-states"); err != nil {
		t.Fatal(err)
	}
	m.sell(50)
	up.eventually("hours", m.hoursDiffer)
	up.eventually("the new topic", func() string {
		if found, _ := adm.ListTopics(kadm.WithAuthorizedOps(t.Context()), "order-states"); !found.Has("order-states") {
			return "it doesn't exist"
		}
		if n := len(readTable(t, dial(t, up.kafka), "order-states")); n != len(m.sold) {
			return fmt.Sprintf("it has %d of %d orders", n, len(m.sold))
		}
		return ""
	})
	up.neverFailed()
}

func TestPersonalOutputsExpireAndAreErased(t *testing.T) {
	tier.Slow(t)
	longForm(t)
	up := startUp(t, outputSettings)
	m := newMarket(t, up.kafka)
	forever := client.TopicSpec{Name: "kept-forever", Partitions: 1, Cleanup: client.Compact}
	if err := client.EnsureTopic(t.Context(), kadm.NewClient(m.cl), forever); err != nil {
		t.Fatal(err)
	}
	m.sell(20)
	applyOutputs(t, up.kafka, `
outputs:
  - {name: buyers, orders: [customer_id, total], personal: true, topic: buyers, from: stored}
  - {name: leaky, orders: [customer_id, total], personal: true, topic: kept-forever, from: stored}
`)
	want := map[string]string{}
	for id, sold := range m.sold {
		want[id] = "buyer-" + id + " " + strings.Fields(sold)[1]
	}
	up.eventually("buyers", func() string { return m.differs("buyers", want, 1, "customer_id", "total") })
	up.awaitOutputFault("leaky", "personal fields")

	r := weir(t, invocation{args: []string{"forget", "customer", "buyer-o-7", "--brokers", up.kafka}})
	if r.code != 0 || !strings.Contains(r.out, "the topic buyers") {
		t.Fatalf("weir forget: exit code %d\n%s%s", r.code, r.out, r.err)
	}
	for id, value := range readTable(t, m.cl, "buyers") {
		if strings.Contains(string(value), `buyer-o-7"`) || strings.Contains(id, "buyer") {
			t.Errorf("the topic's last value is still %s", value)
		}
	}
	if n := len(readCommitted(t, m.cl, "kept-forever")); n > 0 {
		t.Errorf("%d records went to a topic that never deletes them", n)
	}
}

func TestMutedInstallationsAndTrialsLeaveTheRealTopicAlone(t *testing.T) {
	kafkatest.Python(t, "duckdb")
	longForm(t)
	kafka, data := embeddedBroker(t), t.TempDir()
	config := fmt.Sprintf("kafka: {brokers: [%q]}\ntopics: {prefix: v2-, partitions: 2}\n", kafka) + outputSettings
	process := func(args ...string) *running {
		r := start(t, "process", config, append([]string{"process", "--instance", "one", "--data", data}, args...)...)
		r.says(`generation started.*group=v2-weir-metrics`)
		return r
	}
	muted := process("--muted")
	file := writeFile(t, "outputs.yaml", testOutputs)
	code, out, errs := inProcess(t, "metrics", "apply", file, "--config", muted.config)
	if code != 0 {
		t.Fatal(out + errs)
	}
	m := newMarket(t, kafka)
	m.sell(20)
	muted.eventually("its own topic", func() string {
		return m.differs("v2-weir-output-hours", m.windows("hours"), 1000, "orders", "gmv")
	})
	muted.stop()

	loaded, err := configs.Load(configs.Sourced{File: muted.config})
	if err == nil {
		err = env.SetTrial(t.Context(), &loaded.Config, true)
	}
	if err != nil {
		t.Fatal(err)
	}
	trial := process()
	m.sell(20)
	trial.wait("the trial's new windows", func() bool {
		counters := map[string]int64{}
		takeMarks(t, readTable(t, m.cl, "v2-weir-metrics-table"), counters)
		return counters[outputs.CounterUnsent+"hours"] == 3
	})
	trial.stop()
	if got := m.hoursDiffer(); got != "hours doesn't exist" {
		t.Errorf("the real topic was created: %s", got)
	}

	m.hasMoved = true
	m.expectAll(process("--end-trial"))
}

// TestOutputsSurviveARevokedACLAndCrash runs three instances on Apache Kafka, with the ACLs that weir prints.
func TestOutputsSurviveARevokedACLAndCrash(t *testing.T) {
	if os.Getenv("WEIR_CRASH") == "" {
		t.Skip("too slow for make test; run `make crash`")
	}
	kafkatest.Python(t, "duckdb")
	dir := t.TempDir()
	plain := securedKafka(t, dir, "weir-process")
	sasl, err := os.ReadFile(filepath.Join(dir, "sasl"))
	if err != nil {
		t.Fatal(err)
	}
	const shop = outputSettings + "topics: {partitions: 4, replication: 1}\n"
	open := fmt.Sprintf("kafka: {brokers: [%q]}\n", plain) + shop
	r := weir(t, invocation{args: []string{"topics", "--ensure", "--config", writeFile(t, "weir.yaml", open)}})
	if r.code != 0 {
		t.Fatal(r.err)
	}
	m := newMarket(t, plain)
	firstHour := m.hour
	adm := kadm.NewClient(m.cl)
	applyOutputs(t, plain, testOutputs)
	for _, a := range printedACLs(t, open, "process")[0].ACLs {
		allow(t, adm, "weir-process", a)
	}

	login := fmt.Sprintf("kafka: {brokers: [%q], tls: {enabled: true, ca_file: %s/ca.pem}, "+
		"sasl: {mechanism: PLAIN, username: weir-process, password: weir-process}}\n",
		strings.TrimSpace(string(sasl)), dir)
	instances := map[string]*running{}
	restart := func(name string) {
		instances[name] = start(t, name, login+shop, "process", "--instance", name, "--data", filepath.Join(dir, name))
	}
	for _, name := range []string{"one", "two", "three"} {
		restart(name)
	}
	serve := startServe(t, open)
	m.sellThroughKills(instances, restart, 3)
	serve.eventually("hours", m.hoursDiffer)

	revoked := kadm.NewACLs().Allow("User:weir-process").AllowHosts("*").ResourcePatternType(kadm.ACLPatternLiteral).
		Topics("final-hours", "order-states").Operations(kadm.OpWrite)
	if _, err := adm.DeleteACLs(t.Context(), revoked); err != nil {
		t.Fatal(err)
	}
	for began := time.Now(); serve.outputFault("states") == ""; {
		m.sell(100)
		sent := time.Now()
		serve.eventually("the output that may still be written", m.hoursDiffer)
		t.Logf("%v after the revocation, another output took %v", sent.Sub(began), time.Since(sent))
	}
	serve.awaitOutputFault("final_hours", "may not write")
	m.sellThroughKills(instances, restart, 2)
	serve.eventually("the output that may still be written", m.hoursDiffer)

	for _, topic := range []string{"final-hours", "order-states"} {
		allow(t, adm, "weir-process", client.ACL{Type: client.TopicACL, Name: topic,
			Operations: []client.Operation{client.OpWrite}})
	}
	m.expectAll(serve)
	serve.wait("the end of the faults", func() bool {
		return serve.outputFault("states")+serve.outputFault("final_hours") == ""
	})

	// Late orders revise the first hour in one output, and leave it as it was in the other.
	const late = 30
	finals := m.windows("final_hours")
	m.hour = firstHour
	m.sell(late)
	serve.eventually("the revised hour", m.hoursDiffer)
	serve.wait("the count of ignored orders", func() bool {
		s, _ := serve.status()
		return s.Counters[outputs.CounterLate+"final_hours"] == late
	})

	m.expectInOtherClients(plain, "hours", m.windows("hours"), 1000)
	m.expectInOtherClients(plain, "final-hours", finals, 1)
}

// expectInOtherClients checks what kcat and Kafka's console consumer print of a topic of windows.
func (m *market) expectInOtherClients(kafka, topic string, want map[string]string, most int) {
	t := m.t
	t.Helper()
	committed := len(readCommitted(t, m.cl, topic))
	for name, cmd := range map[string]*exec.Cmd{
		"kcat": exec.CommandContext(t.Context(), "kcat", "-C", "-b", kafka, "-t", topic, "-K", "\t", "-e", "-q"),
		"the console consumer": kafkatest.Tool(t, "org.apache.kafka.tools.consumer.ConsoleConsumer",
			"--bootstrap-server", kafka, "--topic", topic, "--from-beginning", "--isolation-level", "read_committed",
			"--formatter-property", "print.key=true", "--max-messages", fmt.Sprint(committed), "--timeout-ms", "60000"),
	} {
		cmd.Stderr = t.Output()
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		var records []*kgo.Record
		for line := range strings.Lines(string(out)) {
			key, value, _ := strings.Cut(line, "\t")
			records = append(records, kgo.KeyStringRecord(key, value))
		}
		if wrong := m.recordsDiffer(topic, records, want, most, "orders", "gmv"); wrong != "" {
			t.Errorf("in %s, %s", name, wrong)
		}
		t.Logf("%s read %d records of %d windows in %s", name, len(records), len(want), topic)
	}
}
