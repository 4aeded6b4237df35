package bench

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/schollz/progressbar/v3"

	"weir/cmd/weir/env"
	"weir/configs"
)

// options returns the options of a workload, and writes its configuration to a folder of its own.
func (r *runner) options(workload string) (Options, error) {
	rekeyed := workload == benchRekeyed
	if rekeyed {
		workload = "w"
	}
	o := Options{
		Kafka: r.Kafka, Binary: r.binary, Partitions: int32(r.Topics.Partitions), Orders: r.Bench.Orders,
		Metrics: workload, Rekeyed: rekeyed, Floor: workload == "w", Rules: r.Rules.File,
		Fraud: r.Rules.File != configs.RulesOff, Rate: r.Bench.Rate, Warm: r.Bench.Warm, Measure: r.Bench.Measure,
		Profiles: r.Bench.Profiles, Dir: filepath.Join(r.dir, workload), Progress: newBenchProgress(r.Stderr),
	}
	o.BrokerPID, _ = strconv.Atoi(os.Getenv("KAFKA_PID")) // 0 if it isn't set
	if err := WriteFile(o.configFile(), r.writeConfig); err != nil || workload != "w" {
		return o, err
	}
	if r.Bench.Peer != "" {
		o.Peers = append(o.Peers, KafkaStreams(r.Bench.Peer))
	}
	if r.Bench.Flink != "" {
		o.Peers = append(o.Peers, Flink(r.Bench.Flink))
	}
	o.Rules, o.MetricsFile = cmp.Or(o.Rules, configs.RulesReference), filepath.Join(o.Dir, "metrics.yaml")
	data, err := configs.EmbeddedMetrics(configs.MetricsReference)
	return o, errors.Join(err, os.WriteFile(o.MetricsFile, data, 0o600))
}

// writeConfig writes the settings that were given, for the measured processes to run under.
func (r *runner) writeConfig(w io.Writer) error {
	var text strings.Builder
	err := r.Write(&text)
	for line := range strings.Lines(text.String()) {
		// An earlier version would refuse the settings that it doesn't know. The user's ClickHouse has other facts.
		isLeftOut := strings.HasPrefix(line, "bench.") || strings.HasPrefix(line, "clickhouse.url")
		if !strings.HasSuffix(line, "# default\n") && !isLeftOut {
			fmt.Fprint(w, line)
		}
	}
	return err
}

// startRole starts weir process or weir serve on the topics of a prefix, with more environment.
func (o *Options) startRole(role, prefix, listen string, env ...string) (*Child, error) {
	metrics, err := o.metricsFor(prefix)
	if err != nil {
		return nil, err
	}
	args := []string{role, "--config", o.configFile(), "--metrics", metrics, "--prefix", prefix,
		"--rules", o.Rules, "--data", o.dataDir(role, prefix, listen), "--listen", listen, "--log-level", "warn"}
	if role == "process" {
		args = append(args, "--instance", "bench-"+benchPort(listen))
	}
	return startChild(role, o.Binary, sourcesOf(prefix, *o), slices.Concat(o.Env, env), listen, args...)
}

// dataDir returns the data folder of a measured process.
func (o *Options) dataDir(role, prefix, listen string) string {
	return filepath.Join(o.Dir, prefix+role+benchPort(listen))
}

// upArgs returns the arguments of a `weir up` whose shop takes the given orders per second.
func upArgs(listen, kafka, data string, rate float64) []string {
	return []string{"up", "--listen", listen, "--kafka-listen", kafka, "--generate", fmt.Sprint(rate), "--data", data,
		"--log-level", "warn"}
}

// WriteFile creates a file and its folder, and lets write fill it. It also returns any error of the writer.
func WriteFile(name string, write func(io.Writer) error) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	w := bufio.NewWriter(f)
	return errors.Join(write(w), w.Flush(), f.Close())
}

// configFile returns the path of the configuration that the measured processes run under.
func (o *Options) configFile() string { return filepath.Join(o.Dir, "weir.yaml") }

// benchPort returns the port of a process's HTTP address, which identifies the process within a run.
func benchPort(listen string) string {
	_, port, _ := strings.Cut(listen, ":")
	return port
}

// newBenchProgress shows long steps on a terminal and keeps silent elsewhere.
func newBenchProgress(w io.Writer) func(what string, done, of int) {
	if !env.IsTerminal(w) {
		return func(string, int, int) {}
	}
	var bar *progressbar.ProgressBar
	current := ""
	return func(what string, done, of int) {
		if what != current {
			current = what
			bar = progressbar.NewOptions(of, progressbar.OptionSetWriter(w), progressbar.OptionSetDescription(what), progressbar.OptionClearOnFinish(), progressbar.OptionShowCount())
		}
		_ = bar.Set(done) // a terminal that is gone
	}
}
