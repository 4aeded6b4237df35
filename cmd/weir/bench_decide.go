package main

import (
	"cmp"
	"context"
	"fmt"

	"weir/cmd/weir/internal/bench"
)

// runBenchDecide measures answers to checkouts: on Kafka if brokers are configured, and otherwise on `weir up`.
func runBenchDecide(ctx context.Context, a *app, binary, dir string) error {
	options, err := a.benchOptions(bench.Shop, binary, dir)
	if err != nil {
		return err
	}
	o := bench.DecideOptions{Options: options, Hot: a.Bench.Hot}
	o.Rate, o.Embedded = cmp.Or(a.Bench.Queries, benchQueries), !a.isGiven("kafka.brokers")
	if !o.Embedded {
		if _, err := a.probe(ctx); err != nil {
			return err
		}
	}
	d, err := bench.RunDecide(ctx, o)
	if err == nil {
		fmt.Fprintf(a.out, "DECIDE %s\n", d)
	}
	return err
}
