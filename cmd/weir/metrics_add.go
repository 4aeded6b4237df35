package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/cmd/weir/env"
	"weir/cmd/weir/inspect"
	"weir/internal/lib/spelling"
	"weir/topology/rulebook"
	"weir/views/figures"
	"weir/views/query"
	"weir/views/sales/windowed"
)

// previewRows is how many rows of a preview are printed as text.
const previewRows = 10

func newMetricsAdd(sys system) *cobra.Command {
	var draft windowed.MetricDraft
	var by signature
	var isDryRun bool
	c := bookCommand(sys, rulebook.Metrics, "add NAME", &cobra.Command{
		Short: "Preview and add a windowed metric, without YAML",
		Long: long(`Prints a metric's YAML and its newest windows, computed from the facts, and then adds it. With
--dry-run, it only previews. It asks the view server (--server).`,
			`--window 5m is a tumbling window. --window 5m:1m is a hopping one: five minutes, starting every minute.`),
		Example: `  weir metrics add declines_by_bin --on payment.failed --by bin --window 5m:1m
  weir metrics add german_sales --on payment.captured --value 'sum(amount)' --where 'country == DE' --dry-run`,
		Args: oneName("weir metrics add NAME --on EVENT"),
	}, func(ctx context.Context, a *app, args []string) error {
		if draft.On == "" {
			return env.Usage(errors.New("missing --on; name the events to count, such as payment.failed"))
		}
		draft.Name, draft.Labels = args[0], figures.Names(draft.Labels)
		return a.addMetric(ctx, windowed.NewMetric{MetricDraft: draft, Author: a.Author(by.author), Comment: by.comment},
			isDryRun)
	}, clusterSettings...)
	flags := c.Flags()
	flags.StringVar(&draft.On, "on", "", "`type` of the events to count, such as payment.failed")
	flags.StringVar(&draft.Where, "where", "", "count only events that meet a `condition`, such as 'total > 100'")
	flags.StringVar(&draft.Value, "value", "count",
		"what to compute, such as sum(amount), max(total) or distinct(customer)")
	flags.StringArrayVar(&draft.Labels, "by", nil, "`labels` to split by, such as bin,country or 'large=total > 100'")
	flags.StringVar(&draft.Window, "window", "1m", "length of a window, or LENGTH:STEP for a hopping one")
	flags.StringVar(&draft.Keep, "keep", "", "how long to keep windows (default: 6h to 5y, by their step)")
	flags.StringVar(&draft.Each, "each", "", "item or seller: count each line or seller that the event is about")
	flags.BoolVar(&isDryRun, "dry-run", false, "show the preview without adding the metric")
	by.flags(c, rulebook.Metrics)
	return c
}

func (a *app) addMetric(ctx context.Context, m windowed.NewMetric, isDryRun bool) error {
	const path = "/v1/metric-definitions"
	preview, err := inspect.Send[windowed.MetricPreview](ctx, a.Env, http.MethodPost, path+"/preview", m.MetricDraft)
	if err != nil {
		return err
	}
	isJSON := a.Output.Format == "json"
	if !isJSON {
		if err := a.printPreview(&preview); err != nil {
			return err
		}
	}

	outcome := "nothing was changed (--dry-run)"
	if !isDryRun {
		added, err := inspect.Send[windowed.AddedMetric](ctx, a.Env, http.MethodPost, path, m)
		if err != nil {
			return err
		}
		watch := "weir metrics watch " + added.Name
		if names, _ := figures.LabelNames(m.Labels); len(names) > 0 {
			watch += " --by " + strings.Join(names, ",")
		}
		outcome = fmt.Sprintf("added %s in revision %d; follow it with `%s`", added.Name, added.Revision, watch)
	}
	if isJSON {
		return printJSON(a, preview)
	}
	_, err = fmt.Fprintf(a.out, "\n%s\n", outcome)
	return err
}

// printPreview prints the YAML of a metric and its newest rows.
func (a *app) printPreview(p *windowed.MetricPreview) error {
	for _, text := range p.Warnings {
		fmt.Fprintln(a.err, "warning:", env.Printable(text))
	}
	for line := range strings.Lines(p.YAML) {
		fmt.Fprintln(a.out, env.Printable(strings.TrimSuffix(line, "\n")))
	}

	var rows []query.Row
	for _, s := range p.Answer.Series {
		for _, point := range s.Points {
			rows = append(rows, query.Row{Labels: s.Labels, Exponent: s.Exponent, Point: point})
		}
	}
	orders := spelling.Count(int(p.Orders), "order")
	if len(rows) == 0 {
		_, err := fmt.Fprintf(a.out, "\npreview on %s: nothing to count in the newest windows\n", orders)
		return err
	}
	slices.SortStableFunc(rows, func(x, y query.Row) int { return x.Start.Compare(y.Start) })
	shown := rows[max(0, len(rows)-previewRows):]
	fmt.Fprintf(a.out, "\npreview on %s, the newest %d of %s:\n", orders, len(shown), spelling.Count(len(rows), "row"))
	w := aligned(a.out)
	for _, row := range shown {
		fmt.Fprintln(w, strings.Join(windowCells(row, p.Answer.Unit), "\t"))
	}
	return w.Flush()
}
