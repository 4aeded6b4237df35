package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"weir/cmd/weir/internal/rules"
	"weir/topology/rulebook"
)

func newRulesWarm(sys system) *cobra.Command {
	var everything bool
	var since string
	const use = "warm FEATURE…|--all"
	c := below(sys, "rules", use, &cobra.Command{
		Short: "Backfill new features from past events",
		Long: long(`A feature that is added while weir is running has no history, so rules treat it as unknown until a
full window has passed. This command rereads the source topics to backfill the given features, or
the features of the given rules. It raises no alerts for past events; use weir rules backtest to see
those.`,
			`If the source topics don't reach back far enough, it reads the orders table instead. It always does
that for features that count order.labelled_fraud.`,
			`It is safe to run at any time and more than once, because existing data is kept. It reads as far
back as the longest window needs, or from --since.`),
		Example: "  weir rules warm orders_of_device\n  weir rules warm --all --since 2026-01-01",
		Args: func(_ *cobra.Command, args []string) error {
			if (len(args) > 0) == everything {
				return &usageError{errors.New("pass either the features or rules to backfill, or --all")}
			}
			return nil
		},
	}, func(ctx context.Context, a *app, names []string) error {
		return mistakes(rulebook.Rules, a.warmRules(ctx, names, since))
	})
	c.Flags().BoolVar(&everything, "all", false, "backfill all features")
	c.Flags().StringVar(&since, "since", "", "read events from this time on: a date, a time or an age (36h)")
	return c
}

func (a *app) warmRules(ctx context.Context, names []string, since string) error {
	from, err := moment("--since", since, time.Now())
	if err != nil {
		return err
	}
	within, cancel := context.WithTimeout(ctx, rulesWithin)
	defer cancel()
	_, book, err := a.readRules(within)
	if err != nil {
		return err
	}
	d, err := book.Parse()
	if err != nil {
		return err
	}
	a.followIntake(ctx)
	stored, err := a.storedLists(ctx)
	if err != nil {
		return err
	}
	bar := newProgress(a.err, 0)
	done, err := rules.Warm(ctx, &a.Config, rules.Warming{Document: d, Lists: stored, Names: names, Since: from,
		Progress: func(n, _ int64) { bar.events(n) }})
	bar.finish()
	if ctx.Err() != nil {
		return errInterrupted
	}
	if err != nil {
		return err
	}
	complete := "history complete"
	if !done.Complete.IsZero() {
		complete = "complete since " + done.Complete.Format(time.RFC3339)
	}
	fmt.Fprintf(a.out, "filled %d series from %d events: %d observations in %d records, %s\n", done.Series, done.Events, done.Observations,
		done.Records, complete)
	if done.Waiting > 0 {
		fmt.Fprintf(a.out, "%d events were skipped because their orders started earlier\n", done.Waiting)
	}
	return nil
}
