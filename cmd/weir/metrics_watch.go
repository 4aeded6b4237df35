package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/cmd/weir/inspect"
	"weir/internal/domain/window"
	"weir/views/query"
)

func newMetricsWatch(sys system) *cobra.Command {
	filter := url.Values{}
	c := below(sys, "metrics", "watch NAME", &cobra.Command{
		Short: "Print a metric's windows as they change",
		Long: `Subscribes to a metric at the view server (--server). It prints the current windows, and then each
window that changes, until you press Ctrl-C. Times are in UTC. --format json prints one object per line,
and a null row for a window that has left the range or become empty.`,
		Example: "  weir metrics watch orders\n  weir metrics watch payments_failed --by decline_code --window 1h",
		Args:    oneName("weir metrics watch NAME"),
	}, func(ctx context.Context, a *app, args []string) error {
		return a.watchMetric(ctx, args[0], filter)
	}, clusterSettings...)
	for _, f := range [][2]string{
		{"by", "`labels` to split by (default: none)"},
		{"where", "only this `label:value`; can be repeated"},
		{"window", "one of the metric's `windows` (default: the shortest)"},
		{"from", "`time` of the first window, such as now-1h (default: one window's length ago)"},
	} {
		c.Flags().Func(f[0], f[1], func(text string) error { filter.Add(f[0], text); return nil })
	}
	return c
}

func (a *app) watchMetric(ctx context.Context, name string, filter url.Values) error {
	// An ordinary query explains mistakes best, and names the unit and the default window.
	probe := url.Values{"from": {"now"}, "window": filter["window"], "by": filter["by"], "where": filter["where"]}
	path := "/v1/metrics/" + url.PathEscape(name) + "?" + probe.Encode()
	first, err := askServer[query.Answer](ctx, a, http.MethodGet, path)
	if err != nil {
		return err
	}
	filter.Set("window", first.Window)
	if !filter.Has("from") {
		filter.Set("from", "now")
		if w, err := window.Parse(first.Window); err == nil {
			filter.Set("from", "now-"+window.FormatSpan(w.Size))
		}
	}

	fmt.Fprintf(a.err, "watching %s in windows of %s; press Ctrl-C to stop\n", name, first.Window)
	return inspect.Subscribe(ctx, a.Env, "metrics/"+name, filter, func(changes []inspect.Change) error {
		slices.SortFunc(changes, func(x, y inspect.Change) int { return cmp.Compare(x.Key, y.Key) })
		for _, c := range changes {
			if err := a.printChange(c, first.Unit); err != nil {
				return err
			}
		}
		return nil
	})
}

// printChange prints a row of a subscription. A row is deleted when it leaves the range, or its events are taken back.
func (a *app) printChange(c inspect.Change, unit string) error {
	if a.Output.Format == "json" {
		return json.NewEncoder(a.out).Encode(map[string]any{"key": c.Key, "row": c.Row})
	}
	if c.Row == nil {
		return nil
	}
	row, err := inspect.Decode[query.Row](c.Row)
	if err == nil {
		_, err = fmt.Fprintln(a.out, strings.Join(windowCells(row, unit), "  "))
	}
	return err
}

// windowCells formats a window's bounds, labels and value.
func windowCells(row query.Row, unit string) []string {
	const date, clock = "2006-01-02 ", "15:04:05"
	start, end := row.Start.UTC(), row.End.UTC()
	until := end.Format(clock)
	if end.Format(date) != start.Format(date) {
		until = end.Format(date + clock)
	}
	cells := []string{start.Format(date+clock) + " to " + until}
	for _, label := range sortedNames(row.Labels) {
		cells = append(cells, plainLine(label+"="+row.Labels[label]))
	}

	format := func(v any) string {
		value, _ := roughIf(row.Estimate, gridCell(v, unit, row.Exponent)).(gridValue)
		return cmp.Or(value.readable, "-")
	}
	if isExtreme(row.Quantiles) {
		row.Quantiles = nil
	}
	for _, q := range sortedNames(row.Quantiles) {
		cells = append(cells, "q"+q+"="+format(row.Quantiles[q]))
	}
	for _, e := range row.Top {
		cells = append(cells, plainLine(e.Value)+"="+format(float64(e.Count)))
	}
	if len(row.Quantiles)+len(row.Top) == 0 {
		cells = append(cells, format(row.Value))
	}
	return cells
}
