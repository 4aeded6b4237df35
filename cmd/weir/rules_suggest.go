package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"weir/views/learning"
	"weir/views/suggest"
)

func newRulesSuggest(sys system) *cobra.Command {
	var data learningData
	var to learnedOutput
	c := below(sys, "rules", "suggest", &cobra.Command{
		Short: "Suggest rules from past orders and their outcomes",
		Long: long(`Searches the training period for up to five short rules, and measures them on the later test period.
Rules that don't hold there are dropped and named. The thresholds of the others are fitted again on
all labels. The result is a rules file with tests, whose rules are in shadow. With too few labels,
or if nothing holds, nothing is written or applied, and the report says why.`, learningSources),
		Example: `  weir rules suggest
  weir rules suggest --apply --comment 'learned from the chargebacks of March'
  weir rules suggest --events past.ndjson.zst --truth chargebacks.csv --output suggested.yaml`,
		Args: cobra.NoArgs,
	}, func(ctx context.Context, a *app, _ []string) error {
		if err := to.check(&data); err != nil {
			return err
		}
		if data.weekly {
			return to.deliverWeekly(ctx, a, learning.Suggest)
		}
		d, err := data.load(ctx, a)
		if err != nil {
			return err
		}
		steps := &stepProgress{w: a.err, shown: time.Now()}
		s, err := suggest.Run(ctx, d.table, d.split, suggest.Options{Current: d.current, Progress: steps.show})
		if steps.finish(); ctx.Err() != nil {
			return errInterrupted
		} else if err != nil {
			return err
		}
		return to.deliver(ctx, a, s, s.Warnings, s.YAML, d.current)
	})
	data.addFittingFlags(c)
	to.addFlags(c)
	return c
}
