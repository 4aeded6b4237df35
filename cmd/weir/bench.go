package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"

	"weir/cmd/weir/internal/bench"
	"weir/configs"
)

// workloadFlag is bench's --config: the metrics to keep while measuring. It stands in the place of the file's flag, which other
// commands have: bench takes a file from $WEIR_CONFIG or ./weir.yaml.
type workloadFlag string

func (w *workloadFlag) String() string { return string(*w) }
func (w *workloadFlag) Type() string   { return "metrics" }
func (w *workloadFlag) Set(text string) error {
	known := []string{"w", benchRekeyed, "default", bench.Shop, benchHistory, benchFleet, benchQuestions, benchSpeed,
		benchAll}
	if !slices.Contains(known, text) {
		return errors.New("must be w, rekeyed, default, shop, history, fleet, questions, speed or all " +
			"(see weir bench --help)")
	}
	*w = workloadFlag(text)
	return nil
}

func newBench(sys system) *cobra.Command {
	workload := workloadFlag("w")
	c := command(sys, &cobra.Command{
		Use:   "bench",
		Short: "Measure throughput, CPU and latency on a Kafka cluster",
		Long: long(`Measures weir on the reference workload W: 500,000 orders with their payments and shipments, on 8
partitions. First, one process works through a backlog. Then events are sent at a steady rate, to measure the time
from producing an order to receiving it over a websocket. weir runs in child processes; CPU time is their total user
and system time.`,
			`With --clients, it measures live push instead. A view server follows generated events on an embedded broker,
and the given number of websockets subscribe to typical dashboard data. The result shows how long updates take to
reach the clients, and what each connection costs.`,
			`With --decide, it measures POST /v1/decide instead: 1,000 requests per second (--queries) beside a shop with
200 orders per second. It uses Kafka if brokers are configured, and otherwise an embedded broker.`,
			`With --config history, it replays a year of a shop's orders into weir up, and needs no cluster. With
--config fleet, four instances process a shop's orders, and two view servers read them from the instances. It looks up
every order, then random ones during a rolling restart. --orders sets the size of both.`,
			`With --config questions, it runs six queries on five million stored orders (--orders), and compares answers
and CPU time with DuckDB's on the same files. It needs python3 with the duckdb package, and no cluster. With --data,
the orders are kept for the next run.`,
			`With --config speed, it measures one, two and four instances, the delay on weir up, answers to checkouts
and a backlog, all with the built-in metrics and rules. It repeats them --runs times, and prints medians with their
range. If the broker runs on this machine, set KAFKA_PID to its process id to include its CPU time.`,
			`The benchmark creates topics and groups whose names start with bench-, and deletes them afterwards. "warm"
figures exclude startup and the first third of the events. Machines vary, so compare only figures from the same run.`),
		Example: `  weir bench --brokers 127.0.0.1:9092
  weir bench --brokers 127.0.0.1:9092 --config default --runs 3 --rate 0
  weir bench --brokers 127.0.0.1:9092 --stock-goka --rate 0
  weir bench --clients 10000 --subs 3 --stuck 1%
  weir bench --decide --hot
  weir bench --brokers 127.0.0.1:9092 --config fleet --orders 20000
  weir bench --brokers 127.0.0.1:9092 --config all --profiles bench`,
		Args: cobra.NoArgs,
	}, func(ctx context.Context, a *app, _ []string) error {
		if a.Bench.Decide {
			return a.inBenchDir(func(binary, dir string) error { return runBenchDecide(ctx, a, binary, dir) })
		}
		if a.Bench.Hot {
			return &usageError{errors.New("--hot needs --decide")}
		}
		if a.Bench.Clients > 0 && workload != benchAll {
			return a.inBenchDir(func(binary, dir string) error { return runBenchClients(ctx, a, binary, dir) })
		}
		if workload == benchQuestions {
			return a.inBenchDir(func(_, dir string) error { return runBenchQuestions(ctx, a, dir) })
		}
		if workload == benchHistory {
			return a.inBenchDir(func(binary, dir string) error { return runBenchHistory(ctx, a, binary, dir) })
		}
		if _, err := a.probe(ctx); err != nil {
			return err
		}
		return a.inBenchDir(func(binary, dir string) error {
			switch workload {
			case benchAll:
				return runBenchGoals(ctx, a, binary, dir)
			case benchSpeed:
				return runBenchSpeed(ctx, a, binary, dir)
			case benchFleet:
				return runBenchFleet(ctx, a, binary, dir)
			}
			return runBench(ctx, a, string(workload), binary, dir)
		})
	})
	c.AddCommand(newBenchFloor(sys))
	c.Flags().Var(&workload, configFlag, "workload to measure: w (reference workload with its own metrics and rules), "+
		"rekeyed (w with sources that need re-keying), default (w's events with the built-in metrics and rules), "+
		"shop (realistic shop events with the built-in metrics and rules), "+
		"history (a year of orders into weir up), fleet (order lookups on four instances and two view servers), "+
		"questions (queries on stored orders, against DuckDB), speed (several instances, and delays), "+
		"all (every other performance goal, in one table)")
	return c
}

// newBenchFloor is for bench: it measures the least that W takes as a process of its own.
func newBenchFloor(sys system) *cobra.Command {
	return below(sys, "bench", "floor PREFIX EVENTS DUTIES", &cobra.Command{
		Short: "Run the minimal baseline for the reference workload", Args: cobra.ExactArgs(3), Hidden: true,
	}, func(ctx context.Context, a *app, args []string) error {
		events, err := strconv.Atoi(args[1])
		if err != nil {
			return err
		}
		duties, err := strconv.Atoi(args[2])
		if err != nil {
			return err
		}
		kafka, err := a.Kafka.Options()
		if err != nil {
			return err
		}
		return bench.Floor(ctx, kafka, args[0], events, bench.Duty(duties), a.DataDir)
	})
}

// benchOptions are those of a workload. Its processes' files are in dir.
func (a *app) benchOptions(workload, binary, dir string) (bench.Options, error) {
	rekeyed := workload == benchRekeyed
	if rekeyed {
		workload = "w"
	}
	children, err := a.benchChildren(dir, workload)
	if err != nil {
		return bench.Options{}, err
	}
	o := bench.Options{
		Kafka: a.Kafka, Binary: binary, Partitions: int32(a.Topics.Partitions), Orders: a.Bench.Orders,
		Metrics: workload, Rekeyed: rekeyed,
		Fraud: a.Rules.File != configs.RulesOff, Rate: a.Bench.Rate, Warm: a.Bench.Warm, Measure: a.Bench.Measure,
		Profiles: a.Bench.Profiles, Dir: dir,
		Data: func(role, prefix, listen string) string { return benchData(dir, role, prefix, listen) },
		Up: func(listen, kafka string) []string {
			return []string{"up", "--listen", listen, "--kafka-listen", kafka, "--generate", "0",
				"--data", benchData(dir, "up", "", listen), "--log-level", "warn"}
		},
		Process: children("process"), Serve: children("serve"), Progress: newBenchProgress(a.err),
	}
	o.BrokerPID, _ = strconv.Atoi(os.Getenv("KAFKA_PID")) // 0 if it isn't set
	if workload == "w" {
		o.Floor = func(prefix string, events int, upTo bench.Duty) []string {
			return []string{"bench", "floor", prefix, strconv.Itoa(events), strconv.Itoa(int(upTo)),
				"--config", filepath.Join(dir, benchConfig), "--data", filepath.Join(dir, prefix+"floor")}
		}
		if a.Bench.Peer != "" {
			o.Peers = append(o.Peers, bench.KafkaStreams(a.Bench.Peer))
		}
		if a.Bench.Flink != "" {
			o.Peers = append(o.Peers, bench.Flink(a.Bench.Flink))
		}
	}
	return o, nil
}

func runBench(ctx context.Context, a *app, workload, binary, dir string) error {
	o, err := a.benchOptions(workload, binary, dir)
	if err != nil {
		return err
	}
	for i := range a.Bench.Runs {
		t, err := bench.RunThroughput(ctx, o)
		if err != nil {
			return err
		}
		fmt.Fprintf(a.out, "BACKLOG run=%d metrics=%s guarantee=%s stock_goka=%v %s\n", i+1, workload, a.Guarantee, a.Process.StockGoka, t)
	}
	if a.Bench.Rate == 0 || workload == bench.Shop || workload == benchRekeyed || a.Process.StockGoka {
		return nil
	}
	l, err := bench.RunLatency(ctx, o)
	if err != nil {
		return err
	}
	fmt.Fprintf(a.out, "PACED metrics=%s guarantee=%s commit_interval=%s %s\n", workload, a.Guarantee, a.CommitInterval, l)
	return nil
}

// inBenchDir gives run this program, to start processes of it, and a folder for their tables, which is removed at the end. It is made
// in the temporary folder, unless a folder was chosen.
func (a *app) inBenchDir(run func(binary, dir string) error) (err error) {
	binary, err := os.Executable()
	if err != nil {
		return err
	}
	parent := ""
	if a.isGiven("data_dir") {
		parent = a.DataDir
		if err := os.MkdirAll(parent, 0o700); err != nil {
			return fmt.Errorf("cannot create the data folder: %w; choose another with --data", err)
		}
	}
	dir, err := os.MkdirTemp(parent, "weir-bench-")
	if err != nil {
		return fmt.Errorf("create a folder for the run: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	return run(binary, dir)
}

// benchConfig is the configuration that the measured processes run under.
const benchConfig = "weir.yaml"

// benchChildren writes this command's configuration to a file, for the processes that it measures to run under, and tells their
// arguments.
func (a *app) benchChildren(dir, workload string) (func(role string) func(prefix, listen string) []string, error) {
	file := filepath.Join(dir, benchConfig)
	var text strings.Builder
	if err := a.Write(&text); err != nil {
		return nil, err
	}
	given := slices.DeleteFunc(strings.SplitAfter(text.String(), "\n"), func(line string) bool {
		// An earlier version would refuse the settings that it doesn't know.
		return strings.HasSuffix(line, "# default\n") || strings.HasPrefix(line, "bench.")
	})
	if err := os.WriteFile(file, []byte(strings.Join(given, "")), 0o600); err != nil {
		return nil, err
	}
	metrics := "" // each version's built-in ones
	if workload == "w" {
		data, err := configs.EmbeddedMetrics(configs.MetricsReference)
		metrics = filepath.Join(dir, "metrics.yaml")
		if err := errors.Join(err, os.WriteFile(metrics, data, 0o600)); err != nil {
			return nil, err
		}
	}
	rules := a.Rules.File
	if rules == "" && workload == "w" {
		rules = configs.RulesReference
	}
	return func(role string) func(prefix, listen string) []string {
		return func(prefix, listen string) []string {
			args := []string{role, "--config", file, "--metrics", metrics, "--prefix", prefix, "--rules", rules,
				"--data", benchData(dir, role, prefix, listen), "--listen", listen, "--log-level", "warn"}
			if role == "process" {
				args = append(args, "--instance", "bench-"+benchPort(listen))
			}
			return args
		}
	}, nil
}

// benchData returns the data folder of a measured process.
func benchData(dir, role, prefix, listen string) string {
	return filepath.Join(dir, prefix+role+benchPort(listen))
}

// benchPort returns the port of a process's HTTP address, which identifies the process within a run.
func benchPort(listen string) string {
	_, port, _ := strings.Cut(listen, ":")
	return port
}

// newBenchProgress shows long steps on a terminal and keeps silent elsewhere.
func newBenchProgress(w io.Writer) func(what string, done, of int) {
	if !isTerminal(w) {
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
