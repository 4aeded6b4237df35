package main

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"weir/topology/access"
	"weir/views/sink/files"
)

func newFeatures(sys system) *cobra.Command {
	return parent(&cobra.Command{
		Use:   "features",
		Short: "Export training data for your own fraud models",
		Long: long(`Exports each order with its outcome and the features that rules would have seen at its payment.
A model that you train on this data can be loaded with weir model import.`),
		Example: "  weir features export --output features.csv",
	}, newFeaturesExport(sys))
}

func newFeaturesExport(sys system) *cobra.Command {
	data, output := learningData{skipsCaught: true}, "-"
	c := below(sys, "rules", "export", &cobra.Command{
		Short: "Write each order's features, as of its payment, as CSV",
		Long: long(`Writes one row for each order: order_id, at, period (train, test or empty), fraud (1, 0, or empty
while pending) and known_at, followed by the features. An empty feature is unknown. No feature
depends on anything that happened after the order's payment.`,
			learningSources,
			`Train LightGBM or XGBoost on the feature columns, keep their names, and load the result with
weir model import.`),
		Example: `  weir features export --output features.csv
  weir features export --events past.ndjson.zst --truth chargebacks.csv --output features.csv`,
		Args: cobra.NoArgs,
	}, func(ctx context.Context, a *app, _ []string) error {
		var d *learned
		write := func(out io.Writer) (err error) {
			if d, err = data.load(ctx, a); err != nil {
				return err
			}
			if len(data.events) == 0 {
				a.auditCommand(ctx, false, access.Deed{Action: access.ActionExport, About: "features",
					Detail: "output " + output})
			}
			return d.table.WriteCSV(out, d.split)
		}
		var err error
		if output == "-" {
			err = write(a.out)
		} else {
			err = files.Whole(output, write) // it fails at once if the file can't be created
		}
		if err != nil {
			return err
		}
		_, err = fmt.Fprint(a.err, d.table.Summary(d.split))
		return err
	})
	data.addFlags(c)
	c.Flags().StringVar(&output, "output", output, "file to write, or - for standard output")
	return c
}
