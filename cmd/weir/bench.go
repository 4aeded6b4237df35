package main

import (
	"context"
	"errors"
	"strconv"

	"github.com/spf13/cobra"

	"weir/cmd/weir/bench"
)

// workloadFlag is bench's --config: the metrics to keep while measuring. It stands in the place of the file's flag, which other
// commands have: bench takes a file from $WEIR_CONFIG or ./weir.yaml.
type workloadFlag string

func (w *workloadFlag) String() string { return string(*w) }
func (w *workloadFlag) Type() string   { return "metrics" }
func (w *workloadFlag) Set(text string) error {
	if !bench.IsWorkload(text) {
		return errors.New("must be w, rekeyed, default, shop, history, fleet, questions, speed, scale, board, joining, " +
			"backlog, floor, live, rates, outputs, instances, stream, fill, year, checkouts, card, ring or all " +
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
			`With --config questions, it runs six queries on five million orders (--orders), and compares answers
and CPU time with DuckDB's on the same files. It needs python3 with the duckdb package, and no cluster. With --data,
the orders are kept for the next run.`,
			`With --config speed, it measures one, two and four instances, the delay on weir up, answers to checkouts
and a backlog, all with the built-in metrics and rules. It repeats them --runs times, and prints medians with their
range. If the broker runs on this machine, set KAFKA_PID to its process id to include its CPU time.`,
			`With --config scale, it measures a year of history, a view server on a live stream, and rule results,
cases and memory with many orders. The sizes are shares of --orders. Most of its goals compare with --beside.`,
			`With --config board, weir up stores 300,000 orders (--orders), and gets ten more per second. It measures how
soon they reach a board of twelve panels, and what one and 1,000 viewers (--clients) cost. It does the same for one
viewer of Home, also with an order a minute. It needs no cluster. With --data, the orders are kept for the next run.`,
			`With --config backlog, floor, live, rates, outputs, instances, stream, fill, year, checkouts, card or ring,
it compares one cost with that of another binary (--beside), in alternating rounds (--runs). Each takes at most five
minutes on two cores. The last four need no cluster.`,
			`The benchmark creates topics and groups whose names start with bench-, and deletes them afterwards. "warm"
numbers exclude startup and the first third of the events. Machines vary, so compare only those of the same run.`),
		Example: `  weir bench --brokers 127.0.0.1:9092
  weir bench --brokers 127.0.0.1:9092 --config default --runs 3 --rate 0
  weir bench --brokers 127.0.0.1:9092 --stock-goka --rate 0
  weir bench --clients 10000 --subs 3 --stuck 1%
  weir bench --decide --hot
  weir bench --brokers 127.0.0.1:9092 --config fleet --orders 20000
  weir bench --brokers 127.0.0.1:9092 --config all --profiles bench`,
		Args: cobra.NoArgs,
	}, func(ctx context.Context, a *app, _ []string) error { return bench.Run(ctx, a.Env, string(workload)) })
	c.AddCommand(newBenchFloor(sys))
	c.Flags().Var(&workload, configFlag, "workload to measure: w (reference workload with its own metrics and rules), "+
		"rekeyed (w with sources that need re-keying), default (w's events with the built-in metrics and rules), "+
		"shop (realistic shop events with the built-in metrics and rules), "+
		"history (a year of orders into weir up), fleet (order lookups on four instances and two view servers), "+
		"questions (queries on the facts, against DuckDB), speed (several instances, and delays), "+
		"scale (history, view servers and many orders), board (twelve live panels), "+
		"joining (new view servers beside a running one), "+
		"backlog (w with a view server), live (the same as a live stream), instances (four against one), "+
		"floor (w against a minimal program), rates (w at three rates, with a plot), "+
		"outputs (w with its windows written to a topic), "+
		"stream (a shop's live stream), fill (a new view server on a shop's orders), "+
		"year (a short history), checkouts (answers under load), card (the same with one card), "+
		"ring (an attack against unrelated orders), all (every other performance goal, in one table)")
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
