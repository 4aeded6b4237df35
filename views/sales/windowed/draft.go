// Package windowed turns a few choices into a metric, previews it on the stored orders, and adds it. It also runs the
// tests of metrics.
//
//	draft.go    the choices, and their YAML
//	preview.go  counts stored orders in memory, with the code that backfills a saved metric
//	tests.go    runs the tests beside a metric, on the simulator
//	rows.go     the table that both of them query
//	routes.go   the API
package windowed

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/internal/domain/expr"
	"weir/internal/domain/metric"
	"weir/internal/domain/window"
	"weir/internal/lib/yamlfile"
)

// MetricDraft is a metric with one window, as a form or a command line describes it.
type MetricDraft struct {
	Name string `json:"name,omitempty" maxLength:"64" doc:"a preview needs none" example:"declines_by_bin"`
	Help string `json:"help,omitempty" maxLength:"500" doc:"what the metric is for"`

	On    string `json:"on" maxLength:"64" doc:"see GET /v1/metric-sources" example:"payment.failed"`
	Each  string `json:"each,omitempty" enum:"item,seller" doc:"count each line or seller; the fields of a line imply item"`
	Where string `json:"where,omitempty" maxLength:"4096" doc:"a condition, such as total > 100 and not paid"`
	Value string `json:"value,omitempty" maxLength:"4096" doc:"such as sum(amount) or p95(delivered_at - paid_at); default: count" example:"count"`

	Labels []string `json:"labels,omitempty" maxItems:"8" doc:"fields to split by, or name=expression; money also gets currency"`
	Window string   `json:"window" maxLength:"32" doc:"5m is tumbling; 5m:1m hops every minute" example:"5m:1m"`
	Keep   string   `json:"keep,omitempty" maxLength:"32" doc:"how long windows are kept; default: by their step"`
}

// The same as for the built-in metrics. They are written out, because a shop's own file may have no defaults.
const (
	grace     = "24h"
	maxSeries = 10_000
)

// definition completes the draft, and writes its YAML into Text. The error is about the window; the
// rest is checked when the definition is compiled.
func (d MetricDraft) definition() (metric.Definition, error) {
	w, err := window.Parse(d.Window)
	if err != nil {
		return metric.Definition{}, err
	}
	if !w.Fixed() {
		return metric.Definition{}, errors.New("use a tumbling window such as 5m, or a hopping one such as 5m:1m")
	}

	def := metric.Definition{Name: d.Name, Help: d.Help, On: d.On, Each: d.Each, Where: strings.TrimSpace(d.Where),
		Value: cmp.Or(d.Value, "count"), Labels: slices.Clone(d.Labels), Grace: grace, MaxSeries: maxSeries,
		Windows: []metric.WindowDefinition{{Every: w.String(), Keep: cmp.Or(d.Keep, usualKeep(w))}}}
	complete(&def)
	def.Text = yamlOf(&def)
	return def, nil
}

// complete adds each and the label currency to a definition if the compiler asks for them.
func complete(d *metric.Definition) {
	for range 2 {
		switch _, err := metric.Compile([]metric.Definition{*d}); {
		case errors.Is(err, metric.ErrNeedsCurrency):
			d.Labels = append(d.Labels, "currency")
		case err != nil && d.Each == "" && strings.Contains(err.Error(), metric.EachItemAdvice):
			d.Each = "item"
		}
	}
}

// usualKeep returns how long to keep windows, so that a series has a few thousand rows.
func usualKeep(w window.Window) string {
	const day = 24 * time.Hour
	keep := 5 * 365 * day
	switch {
	case w.Advance < time.Minute:
		keep = 6 * time.Hour
	case w.Advance < time.Hour:
		keep = 2 * day
	case w.Advance < day:
		keep = 90 * day
	}
	return window.FormatSpan(max(keep, 2*w.Size))
}

// yamlOf writes a definition as a person would.
func yamlOf(d *metric.Definition) string {
	var out strings.Builder
	for _, key := range [][2]string{{"name", d.Name}, {"help", d.Help}, {"on", d.On}, {"each", d.Each},
		{"where", d.Where}, {"value", d.Value}} {
		if key[1] != "" {
			fmt.Fprintf(&out, "%s: %s\n", key[0], scalar(key[1], plainText))
		}
	}
	if len(d.Labels) > 0 {
		labels := make([]string, len(d.Labels))
		for i, label := range d.Labels {
			labels[i] = scalar(label, plainWord)
			if name, source := expr.CutName(label); name != source {
				labels[i] = "{" + scalar(name, plainWord) + ": " + scalar(source, plainWord) + "}"
			}
		}
		fmt.Fprintf(&out, "labels: [%s]\n", strings.Join(labels, ", "))
	}
	w := d.Windows[0]
	fmt.Fprintf(&out, "windows: [{every: %s, keep: %s}]\n", scalar(w.Every, plainWord), scalar(w.Keep, plainWord))
	fmt.Fprintf(&out, "grace: %s\nmax_series: %d\n", d.Grace, d.MaxSeries)
	return out.String()
}

// These match the strings that need no quotes: on a line of their own, and inside brackets.
var (
	plainText = regexp.MustCompile(`^[A-Za-z][\w .,()*=!"<>/+-]*[\w.)"]$`)
	plainWord = regexp.MustCompile(`^(\d+[a-z]|[a-z])\w*$`)
)

// scalar quotes a string unless YAML reads it back as it is.
func scalar(text string, plain *regexp.Regexp) string {
	if plain.MatchString(text) && !slices.Contains([]string{"null", "true", "false"}, strings.ToLower(text)) {
		return text
	}
	if strings.Contains(text, `"`) && strconv.CanBackquote(text) && !strings.Contains(text, "'") {
		return "'" + text + "'"
	}
	return strconv.Quote(text)
}

// parse reads the YAML of one definition as saving it would, and compiles it alone.
func parse(text string) (*metric.Document, *metric.Set, error) {
	d, err := metric.ParseUntrusted("metric", []byte(yamlfile.List("metrics", []string{text})))
	if err != nil {
		return nil, nil, err
	}
	set, err := metric.Compile(d.Metrics)
	if err == nil && len(set.NeverTrue()) > 0 {
		err = set.NeverTrue()[0]
	}
	return d, set, err
}
