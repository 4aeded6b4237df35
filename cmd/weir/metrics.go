package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/cmd/weir/env"
	"weir/cmd/weir/revisions"
	"weir/internal/domain/metric"
	"weir/internal/domain/window"
	"weir/internal/lib/spelling"
	"weir/topology/rulebook"
	bookroutes "weir/views/figures/definitions"
	"weir/views/fraud/backtest"
	"weir/views/sales/windowed"
)

// newMetrics builds weir metrics. It shares most of its code with weir rules, in books.go.
func newMetrics(sys system) *cobra.Command {
	return parent(&cobra.Command{
		Use:   "metrics",
		Short: "View and change metrics while weir is running",
		Long: long(`Views and changes metric definitions while weir is running. They are stored in a Kafka topic with
their history. A change reaches every instance within two seconds, without a restart. A new metric
also counts the orders that weir has already stored.`,
			`Until the first change, weir uses metrics.file or the built-in metrics. A file with errors is
rejected as a whole: all errors are listed, and the exit code is 2.`),
	},
		newMetricsAdd(sys),
		newMetricsWatch(sys),
		newApply(sys, rulebook.Metrics, &cobra.Command{
			Short: "Add or update metrics from files",
			Long: `Adds the metrics in the files, and replaces existing ones with the same name. Other metrics are
kept, unless you pass --prune. A file's defaults apply only to its own metrics.`,
			Example: `  weir metrics apply books.yaml --comment "for the monthly report"
  weir metrics apply metrics/*.yaml --prune --dry-run
  weir metrics apply - < metrics.yaml`,
		}),
		newDiff(sys, rulebook.Metrics, &cobra.Command{
			Short: "Show what applying the files would change",
			Long: `Shows what weir metrics apply would add, change (line by line) and remove, and how many metrics
would stay the same.`,
			Example: "  weir metrics diff metrics.yaml",
		}),
		newMetricsList(sys),
		newExport(sys, rulebook.Metrics, &cobra.Command{
			Short:   "Print all metrics as one file",
			Long:    `Prints all current metrics as one file that weir metrics apply accepts.`,
			Example: "  weir metrics export > metrics.yaml",
		}),
		newHistory(sys, rulebook.Metrics, "history [NAME]", &cobra.Command{
			Short: "Show who changed the metrics, when and why",
			Long: fmt.Sprintf("Shows who changed the metrics, when and why, newest first. "+
				"Pass a name to see only that metric.\nThe last %d revisions are kept, in addition to the current one.",
				rulebook.Kept),
			Example: "  weir metrics history\n  weir metrics history revenue",
		}),
		newRollback(sys, rulebook.Metrics, &cobra.Command{
			Short:   "Roll back to an earlier revision",
			Long:    `Publishes the metrics of an earlier revision as a new revision. Revision 0 is the configured file.`,
			Example: "  weir metrics history\n  weir metrics rollback 3 --comment \"counted too much\"",
		}),
		newMetricsCheck(sys))
}

func newMetricsList(sys system) *cobra.Command {
	return bookCommand(sys, rulebook.Metrics, "list", &cobra.Command{
		Short:   "List all metrics",
		Example: "  weir metrics list\n  weir metrics list --format json",
		Args:    cobra.NoArgs,
	}, func(ctx context.Context, a *app, _ []string) error {
		list, err := described(ctx, a, rulebook.Metrics, "/v1/metric-definitions", a.describeMetrics)
		if err != nil {
			return err
		}
		slices.SortFunc(list.Metrics, func(x, y bookroutes.Definition) int { return cmp.Compare(x.Name, y.Name) })
		return a.show(list, func(w io.Writer) {
			fmt.Fprintln(w, "METRIC\tVERSION\tKIND\tCOUNTS\tLABELS\tWINDOWS\tAUTHOR\tCHANGED")
			for _, m := range list.Metrics {
				by, when := changedBy(m.Author, m.ChangedAt)
				fmt.Fprintf(w, "%s\t%d\t%s\t%s\t%s\t%s\t%s\t%s\n", m.Name, m.Version, m.Kind, cmp.Or(m.On, "-"), cmp.Or(strings.Join(m.Labels, " "), "-"),
					strings.Join(m.Windows, " "), by, when)
			}
			fmt.Fprintf(w, "revision %d, %d metrics\n", list.Revision, len(list.Metrics))
		})
	})
}

// describeMetrics lists the metrics of a revision. If this version can't compile them, it returns only the stored
// details.
func (a *app) describeMetrics(book rulebook.Book) (bookroutes.Definitions, error) {
	set, err := book.CompileMetrics()
	problem := ""
	if err != nil {
		problem = err.Error()
		a.Logger.Warn("these metrics do not compile with this version of weir", "revision", book.Revision, "problems", err)
		set = new(metric.Set)
	}
	return bookroutes.DescribeDefinitions(book, set, problem), nil
}

func newMetricsCheck(sys system) *cobra.Command {
	var prune bool
	c := bookCommand(sys, rulebook.Metrics, "check FILE…", &cobra.Command{
		Short: "Validate metrics files and run their tests, without Kafka",
		Long: long(`Validates the files together with the configured metrics, and shows each metric with the number of
windows that it stores. Errors are shown with file, line and column, and the exit code is then 2. It is 1 if a test
fails.`,
			`With --prune, the files must be complete by themselves, as a file for weir up --metrics must be.`),
		Example: "  weir metrics check books.yaml\n  weir metrics check metrics.yaml --prune",
	}, func(_ context.Context, a *app, files []string) error {
		return revisions.Mistakes(rulebook.Metrics, checkMetrics(a, files, prune))
	}, slices.Concat(onlineSettings, []string{outputFormat})...)
	c.Flags().BoolVar(&prune, "prune", false, "validate the files without the configured metrics")
	return c
}

func checkMetrics(a *app, files []string, prune bool) error {
	d, err := revisions.ParseMetrics(a.Env, files)
	if err != nil {
		return err
	}
	book, err := bookroutes.OpenMetrics(&a.Config, a.Logger)
	if err != nil {
		return err
	}
	file := rulebook.Book{Document: book.File}
	next, err := file.OverMetrics(d, prune)
	if err != nil {
		return err
	}
	if err := cmp.Or(book.Check(next), file.Fits(next)); err != nil {
		return err
	}
	set, err := (&rulebook.Book{Document: next}).CompileMetrics()
	if err != nil {
		return err
	}

	// A start with the files knows neither the configured metrics nor their defaults.
	if _, err := d.Compile(); err != nil {
		if prune {
			return &revisions.RefusedError{Err: err}
		}
		fmt.Fprintf(a.err, "warning: these files can be applied, but weir wouldn't start with them alone: %v\n", err)
	}
	for _, doubt := range set.Warnings() {
		fmt.Fprintln(a.err, "warning:", env.Printable(doubt.Error()))
	}
	if len(d.Metrics) > 0 {
		err = printMetricSummary(a.out, d, set)
	}
	if err := errors.Join(err, printOutputSummary(a.out, d, set)); err != nil {
		return err
	}

	results, err := testMetrics(next, d)
	if err != nil || len(results) == 0 {
		return err
	}
	return printTests(a, results)
}

// testMetrics runs the tests of the user's own metrics, among all that would be in force.
func testMetrics(all rulebook.Document, own *metric.Document) (results []backtest.TestResult, err error) {
	d, err := rulebook.ParseMetrics(own.Name, all.YAML())
	if err != nil {
		return nil, err
	}
	var names []string
	for _, m := range own.Metrics {
		names = append(names, m.Name)
	}

	tested, err := windowed.RunTests(d, names)
	for _, r := range tested {
		results = append(results, backtest.TestResult{Rule: r.Metric, Name: r.Name, Mistake: r.Mistake, Wrong: r.Wrong,
			OK: r.Mistake == "" && len(r.Wrong) == 0})
	}
	return results, err
}

// printMetricSummary prints a table of the document's metrics, with the number of rows that each stores per series.
func printMetricSummary(out io.Writer, d *metric.Document, set *metric.Set) error {
	names := map[string]bool{}
	w := aligned(out)
	fmt.Fprintln(w, "METRIC\tKIND\tCOUNTS\tLABELS\tWINDOWS\tROWS PER SERIES")
	for _, one := range d.Metrics {
		m := set.Lookup(one.Name)
		names[m.Name] = true
		if m.Rows() == nil {
			fmt.Fprintf(w, "%s\t%s\t-\t%s\t-\t0\n", m.Name, m.Kind, strings.Join(m.Labels, " "))
			continue
		}
		var windows []string
		rows := 0
		for _, k := range m.Windows {
			windows = append(windows, k.Name+" for "+window.FormatSpan(k.Retention))
			if k.Fixed() {
				rows += int((k.Retention + k.Size) / k.Advance)
			} else {
				rows++
			}
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%d\n", m.Name, m.Kind, m.On, strings.Join(m.Labels, " "), strings.Join(windows, ", "), rows)
	}
	own := set.Only(func(m *metric.Metric) bool { return names[m.Name] })
	fmt.Fprintf(w, "%s in %s. An event updates each bundle of metrics that counts it. "+
		"A series is one combination of label values.\n",
		spelling.Count(len(d.Metrics), "metric"), spelling.Count(own.Groups(), "bundle"))
	return w.Flush()
}
