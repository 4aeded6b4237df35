package main

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"weir/cmd/weir/internal/metricbook"
	"weir/topology/metric"
	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/topology/spelling"
	"weir/topology/window"
)

func newMetricsCheck(sys system) *cobra.Command {
	const use = "check FILE…"
	return bookCommand(sys, rulebook.Metrics, use, &cobra.Command{
		Short: "Validate metrics files, without Kafka",
		Long: `Validates the files together with the configured metrics, and shows each metric with the number of
windows that it stores. Errors are shown with file, line and column, and the exit code is then 2.`,
		Example: "  weir metrics check metrics.yaml",
		Args:    wanted(rulebook.Metrics, use, 1),
	}, func(_ context.Context, a *app, files []string) error {
		d, err := parseMetrics(a.in, files)
		if err != nil {
			return mistakes(rulebook.Metrics, err)
		}
		book, err := metricbook.Open(&a.Config, a.log)
		if err != nil {
			return err
		}
		file := rulebook.Book{Document: book.File}
		next, err := file.OverMetrics(d, false)
		if err != nil {
			return mistakes(rulebook.Metrics, err)
		}
		set, err := (&rulebook.Book{Document: next}).CompileMetrics()
		if err != nil {
			return err
		}
		return printMetricSummary(a.out, d, set)
	})
}

// parseMetrics merges metrics files into one document; - is standard input. It fails if two files define the same
// metric.
func parseMetrics(stdin io.Reader, files []string) (*metric.Document, error) {
	var all []*metric.Document
	from := map[string]string{}
	for _, name := range files {
		data, err := readRuleFile(stdin, name)
		if err != nil {
			return nil, err
		}
		d, err := rulebook.ParseMetrics(name, data)
		if err != nil {
			return nil, err
		}
		for _, m := range d.Metrics {
			if other, twice := from[m.Name]; twice && other != name {
				return nil, rule.Problems{{File: name,
					Message: fmt.Sprintf("metric %s is also defined in %s; remove one definition", m.Name, other)}}
			}
			from[m.Name] = name
		}
		all = append(all, d)
	}
	return metric.Join(all), nil
}

// printMetricSummary prints a table of the document's metrics, with the number of rows that each stores per series.
func printMetricSummary(out io.Writer, d *metric.Document, set *metric.Set) error {
	names := map[string]bool{}
	w := aligned(out)
	fmt.Fprintln(w, "METRIC\tKIND\tCOUNTS\tLABELS\tWINDOWS\tROWS PER SERIES")
	for _, one := range d.Metrics {
		m := set.Lookup(one.Name)
		names[m.Name] = true
		if m.Kind == metric.Ratio {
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
	if err := w.Flush(); err != nil {
		return err
	}
	own := set.Only(func(m *metric.Metric) bool { return names[m.Name] })
	_, err := fmt.Fprintf(out, "%s in %s. An event updates each group of metrics that counts it. "+
		"A series is one combination of label values.\n",
		spelling.Count(len(d.Metrics), "metric"), spelling.Count(own.Groups(), "group"))
	return err
}
