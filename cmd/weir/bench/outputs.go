package bench

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The goals for outputs of W's windows.
const (
	goalOutputs     = 1.1 // multiple of the CPU without them
	goalOutputsPeer = 0.5 // multiple of the CPU of Kafka Streams, when it writes the same topic
)

// windowsTopic is where the outputs go, after the run's prefix.
const windowsTopic = "windows"

// wOutputs continues configs/metrics-w.yaml, and sends all of its windows to one topic. A record has a sum without its
// count, so two ratios add the counts. Ratios have no rows of their own, and leave W as it is.
const wOutputs = `
  - {name: per_order, unit: money, ratio: {over: [{metric: gross}], under: [{metric: gross, of: count}]}}
  - {name: per_payment, unit: money, ratio: {over: [{metric: paid}], under: [{metric: paid, of: count}]}}

outputs:
  - {name: region, by: [region], metrics: [per_order, per_payment, shipped], window: 1m, topic: %[1]s, from: stored}
  - {name: category, by: [category], metrics: [per_order, per_payment, shipped], window: 1m, topic: %[1]s, from: stored}
  - {name: global, metrics: [per_order, per_payment, shipped], window: 1m, topic: %[1]s, from: stored}
`

// wOutputCount is the number of those outputs. Each counts every event once.
const wOutputCount = 3

// metricsFor returns the file of metrics for a run. With outputs, it writes one that names the run's topic.
func (o *Options) metricsFor(prefix string) (string, error) {
	if !o.Outputs {
		return o.MetricsFile, nil
	}
	path := filepath.Join(o.Dir, prefix+"metrics.yaml")
	if _, err := os.Stat(path); err == nil { // another child may be reading it
		return path, nil
	}

	metrics, err := os.ReadFile(o.MetricsFile)
	if err != nil {
		return "", err
	}
	return path, os.WriteFile(path, fmt.Appendf(metrics, wOutputs, prefix+windowsTopic), 0o600)
}

// windowRecord is a record of those outputs, or of .ci/peer/Peer.java.
type windowRecord struct {
	Output    string    `json:"output"`
	Start     time.Time `json:"window_start"`
	Region    string    `json:"region"`
	Category  string    `json:"category"`
	Orders    int       `json:"per_order_under"`
	Gross     string    `json:"per_order_over"`
	Payments  int       `json:"per_payment_under"`
	Paid      string    `json:"per_payment_over"`
	Shipments int       `json:"shipped"`
}

// line returns the window in the form that aggregates gives a row.
func (w windowRecord) line() (string, error) {
	gross, err1 := strconv.Atoi(strings.Replace(w.Gross, ".", "", 1))
	paid, err2 := strconv.Atoi(strings.Replace(w.Paid, ".", "", 1))
	return fmt.Sprintf("%s,%s,%d,%d,%d,%d,%d,%d\n", w.Output, cmp.Or(w.Region, w.Category, "all"), w.Start.UnixMilli(),
		w.Orders, gross, w.Payments, paid, w.Shipments), errors.Join(err1, err2)
}

// awaitWindows waits until a topic's windows count all of W's events, and returns the hash of their last values.
func awaitWindows(ctx context.Context, o Options, writer *Child, topic string) (hash string, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err = writer.await(ctx, "its windows", statusEvery, func() (bool, error) {
		values, err := readTable(ctx, o.Kafka, topic)
		if err != nil {
			return false, err
		}

		var lines []string
		counted := 0
		for key, value := range values {
			var w windowRecord
			invalid := json.Unmarshal(value, &w)
			line, err := w.line()
			if err := errors.Join(invalid, err); err != nil {
				return false, fmt.Errorf("the record of %s: %w", key, err)
			}
			lines = append(lines, line)
			counted += w.Orders + w.Payments + w.Shipments
		}
		hash = hashOf(lines)
		return counted >= wOutputCount*3*o.Orders, nil
	})
	return hash, err
}

// checkWindows compares the hash of a topic's windows with that of weir's metrics.
func (t *Throughput) checkWindows(hash string) error {
	if hash != t.sumsHash {
		return fmt.Errorf("wrong result: the topic of windows has agg_sha=%s, but the metrics have %s", hash, t.Facts)
	}
	return nil
}

// takeWindow notes how many orders a record of the overall windows counts.
func (m *minutes) takeWindow(r *kgo.Record, now time.Time) error {
	if r.Value == nil { // events that came before their order have moved to its labels
		return nil
	}
	var w windowRecord
	err := json.Unmarshal(r.Value, &w)
	if w.Output == "global" {
		m.count(w.Start.UnixMilli(), w.Orders, now)
	}
	return err
}

func outputsTrials(r *runner) ([]trial, error) {
	with, err := r.sized("w", Options{Warm: 5 * time.Second, Measure: 15 * time.Second})
	with.Floor = false
	without := with
	without.Peers = nil

	with.Outputs = true
	with.NeedsThisVersion = true
	with.Peers = nil
	if r.Bench.Peer != "" {
		with.Peers = []Peer{KafkaStreams(r.Bench.Peer).withWindows()}
	}
	return []trial{{"backlog", without, tryBacklog}, {"backlog with outputs", with, tryBacklog},
		{"live", without, tryOutputStream}, {"live with outputs", with, tryOutputStream}}, err
}

func tryOutputStream(ctx context.Context, o Options, name string, f figures) (fmt.Stringer, error) {
	result, err := tryLive(ctx, o, name, f)
	if l, ok := result.(Latency); ok && err == nil {
		f.add(name, perEvent(l.ProcessCPU, float64(l.Sent)))
		f.add(name+" p99", milliseconds(l.P99))
		f.add(name+" output", milliseconds(l.OutputP50))
		f.add(name+" output p99", milliseconds(l.OutputP99))
	}
	return result, err
}

func outputsRows(t speedTable) {
	const backlog, live = "backlog with outputs", "live with outputs"
	peer := KafkaStreams("").Title
	t.relative("backlog of W", perEventUnit, "backlog", noWorse)
	t.absolute("with outputs of its windows", perEventUnit, named(backlog), 0)
	t.absolute("that, against W alone", "×", ratio(backlog, "backlog"), goalOutputs)
	t.absolute(peer+", writing the same topic", perEventUnit, named(peer), 0)
	t.absolute("W with outputs, against that", "×", ratio(backlog, peer), goalOutputsPeer)

	t.relative("W as a live stream: the groups", perEventUnit, "live", noWorse)
	t.absolute("with outputs of its windows", perEventUnit, named(live), 0)
	t.absolute("that, against W alone", "×", ratio(live, "live"), goalOutputs)
	t.absolute("order to websocket, p50", "ms", named(live+" delay"), 0)
	t.absolute("order to output, p50", "ms", named(live+" output"), 0)
	t.absolute("that, against the websocket", "×", ratio(live+" output", live+" delay"), noWorse)
	t.absolute("order to websocket, p99", "ms", named(live+" p99"), 0)
	t.absolute("order to output, p99", "ms", named(live+" output p99"), 0)
	t.absolute("that, against the websocket", "×", ratio(live+" output p99", live+" p99"), noWorse)
}
