package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"weir/cmd/weir/internal/bench"
	"weir/views"
)

const (
	benchAll     = "all"     // --config value: measure all performance goals
	benchRekeyed = "rekeyed" // --config value: workload W with re-keyed sources
	benchHistory = "history" // --config value: a year of orders into weir up
	benchFleet   = "fleet"   // --config value: order lookups on several instances and view servers
	benchSpeed   = "speed"   // --config value: scaling and delay
	benchReaders = 10_000    // websockets, unless --clients is set
	benchQueries = 1_000     // queries per second, unless --queries is set

	benchQuestions  = "questions" // --config value: queries on the store of facts
	benchFactOrders = 5_000_000   // its orders, unless --orders is set
)

// runBenchGoals measures all performance goals, and prints the results as a table.
func runBenchGoals(ctx context.Context, a *app, binary, dir string) error {
	s := bench.Suite{Growth: a.Bench.Growth, Clients: a.benchClients(binary, dir), Of: a.benchWorkloads(binary, dir),
		Done: func(text string) { fmt.Fprintln(a.out, text) }}
	s.Clients.Queries = cmp.Or(s.Clients.Queries, benchQueries)
	s.Clients.Clients = cmp.Or(s.Clients.Clients, benchReaders)
	goals, err := bench.RunGoals(ctx, s)
	if goals.Empty() {
		return err
	}
	fmt.Fprintln(a.out)
	err = errors.Join(err, goals.Print(a.out))
	if a.Bench.Profiles == "" {
		return err
	}
	return errors.Join(err, writePlot(filepath.Join(a.Bench.Profiles, "cost.svg"), goals))
}

// benchWorkloads returns a function that gives each workload its options, and a folder of its own.
func (a *app) benchWorkloads(binary, dir string) func(workload string) (bench.Options, error) {
	return func(workload string) (bench.Options, error) {
		own := filepath.Join(dir, workload)
		if err := os.Mkdir(own, 0o700); err != nil {
			return bench.Options{}, fmt.Errorf("create a folder for workload %s: %w", workload, err)
		}
		return a.benchOptions(workload, binary, own)
	}
}

// runBenchSpeed measures scaling and delay, and prints the results as a table.
func runBenchSpeed(ctx context.Context, a *app, binary, dir string) error {
	goals, err := bench.RunSpeed(ctx, bench.Speed{Of: a.benchWorkloads(binary, dir), Rounds: a.Bench.Runs,
		Beside: a.Bench.Beside, Done: func(text string) { fmt.Fprintln(a.out, text) }})
	if goals.Empty() {
		return err
	}
	fmt.Fprintln(a.out)
	return errors.Join(err, goals.Print(a.out))
}

func runBenchHistory(ctx context.Context, a *app, binary, dir string) error {
	o, err := a.benchOptions(bench.Shop, binary, dir)
	if err != nil {
		return err
	}
	h, err := bench.RunHistory(ctx, o)
	if err == nil {
		fmt.Fprintf(a.out, "HISTORY %s\n", h)
	}
	return err
}

func runBenchFleet(ctx context.Context, a *app, binary, dir string) error {
	o, err := a.benchOptions(bench.Shop, binary, dir)
	if err != nil {
		return err
	}
	f, err := bench.RunFleet(ctx, o)
	if err != nil {
		return fmt.Errorf("%w\nresults so far: %s", err, f)
	}
	fmt.Fprintf(a.out, "FLEET %s\n\n", f)
	return f.Goals().Print(a.out)
}

// runBenchQuestions keeps its orders in the data folder if one was chosen, because loading them takes minutes.
func runBenchQuestions(ctx context.Context, a *app, dir string) error {
	orders := benchFactOrders
	if a.isGiven("bench.orders") {
		orders = a.Bench.Orders
	}
	if a.isGiven("data_dir") {
		dir = filepath.Join(a.DataDir, "bench-questions")
	}
	return views.BenchFacts(ctx, dir, orders, cpuTime, a.out)
}

func writePlot(path string, goals *bench.Goals) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	f, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("write the plot: %w; choose another folder with --profiles", err)
	}
	return errors.Join(goals.Plot(f), f.Close())
}
