package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/topology/spelling"
	"weir/views/api"
	"weir/views/learning"
	"weir/views/train"
	"weir/views/train/foreign"
)

const modelNameHelp = "name of the model (default: fraud, or fraud_2 if a live rule reads that)"

func newModel(sys system) *cobra.Command {
	return parent(&cobra.Command{
		Use:   "model",
		Short: "Train, import and list fraud models",
		Long: `A model scores each order from 0 to 1, and rules read that score with model_score("NAME"). Models
are stored with the rules, so weir rules history and weir rules rollback cover them too.`,
		Example: "  weir model train --output model.yaml\n  weir model list",
	}, newModelTrain(sys), newModelImport(sys), newModelList(sys))
}

func newModelTrain(sys system) *cobra.Command {
	var data learningData
	var to learnedOutput
	var o train.Options
	c := below(sys, "rules", "train", &cobra.Command{
		Short: "Train a model on past orders and their outcomes",
		Long: long(`Fits boosted trees to the training period, and measures them on the test period. If they beat the
rules in force there, they are fitted again on all labels. The result is a rules file with that
model, its features and one rule in shadow. Otherwise nothing is written or applied, and the report
says why.`, learningSources),
		Example: `  weir model train --apply
  weir model train --events past.ndjson.zst --truth chargebacks.csv --output model.yaml`,
		Args: cobra.NoArgs,
	}, func(ctx context.Context, a *app, _ []string) error {
		if err := cmp.Or(train.CheckName(o.Name), to.check(&data)); err != nil {
			return &usageError{err}
		}
		if data.weekly {
			return to.deliverWeekly(ctx, a, learning.Train)
		}
		d, err := data.load(ctx, a)
		if err != nil {
			return err
		}
		steps := &stepProgress{w: a.err, shown: time.Now()}
		o.Current, o.Progress = d.current, steps.show
		r, err := train.Run(ctx, d.table, d.split, o)
		if steps.finish(); ctx.Err() != nil {
			return errInterrupted
		} else if err != nil {
			return err
		}
		return to.deliver(ctx, a, r, r.Warnings, r.YAML, d.current)
	})
	c.Flags().StringVar(&o.Name, "name", "", modelNameHelp)
	c.Flags().BoolVar(&o.Force, "force", false, "keep a model that holds, but doesn't beat the rules in force")
	data.addFittingFlags(c)
	to.addFlags(c)
	return c
}

func newModelImport(sys system) *cobra.Command {
	var data learningData
	var to learnedOutput
	var o train.ImportOptions
	c := below(sys, "rules", "import FILE", &cobra.Command{
		Short: "Convert a LightGBM or XGBoost model",
		Long: `Converts a model that you trained on the columns of weir features export. The file is LightGBM's
text, or XGBoost's JSON or UBJSON, of up to 16 MiB. The result is a rules file with the model, its
features and one rule in shadow.`,
		Example: `  weir model import lightgbm.txt --output model.yaml
  weir model import xgboost.json --threshold 0.8 --apply`,
		Args: cobra.ExactArgs(1),
	}, func(ctx context.Context, a *app, args []string) error {
		if !(o.Threshold > 0 && o.Threshold <= 1) {
			return &usageError{errors.New("--threshold must be above 0 and at most 1; write 80% as 0.8")}
		}
		if err := cmp.Or(train.CheckName(o.Name), to.check(&data)); err != nil {
			return &usageError{err}
		}
		file, err := readUpTo(a.in, args[0], foreign.MaxFileBytes+1)
		if err != nil {
			return err
		}
		data.events = args // so that Kafka is needed only for --against current
		if o.Current, err = data.rulesInForce(ctx, a); err != nil {
			return err
		}
		r, err := train.Import(file, o)
		if err != nil {
			return &refusedError{fmt.Errorf("%s: %w", args[0], err)}
		}
		return to.deliver(ctx, a, r, r.Warnings, r.YAML, o.Current)
	})
	f := c.Flags()
	f.StringVar(&o.Name, "name", "", modelNameHelp)
	f.Float64Var(&o.Threshold, "threshold", 0.5, "score from which the rule matches")
	f.StringSliceVar(&o.Columns, "columns", nil, "names of the training columns, in order, if the model has none")
	f.StringVar(&data.against, "against", "", "rules whose names to avoid: current, or a file (default: those of --rules)")
	to.addFlags(c)
	return c
}

func newModelList(sys system) *cobra.Command {
	return rulesCommand(sys, "list", &cobra.Command{
		Short:   "List the models in force",
		Example: "  weir model list\n  weir model list --format json",
		Args:    cobra.NoArgs,
	}, func(ctx context.Context, a *app, _ []string) error {
		_, list, err := a.listRules(ctx)
		if err != nil {
			return err
		}
		if a.Output.Format == "json" {
			return printJSON(a, map[string]any{"revision": list.Revision, "models": append([]api.Model{}, list.Models...)})
		}
		w := aligned(a.out)
		fmt.Fprintln(w, "MODEL\tVERSION\tTREES\tINPUTS\tAVERAGE PRECISION\tRULES\tAUTHOR\tCHANGED")
		for _, m := range list.Models {
			by, when := changedBy(m.Author, timeOf(m.ChangedAt))
			fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%s\t%s\t%s\t%s\n", m.Name, m.Version, m.Trees, len(m.Inputs),
				cmp.Or(m.Trained["average_precision"], "-"), cmp.Or(strings.Join(m.Rules, ", "), "-"), by, when)
		}
		fmt.Fprintf(w, "revision %d, %s\n", list.Revision, spelling.Count(len(list.Models), "model"))
		return w.Flush()
	})
}
