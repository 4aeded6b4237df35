// Package monitors checks monitors against the metric catalogue, evaluates them and previews them. Results depend
// only on the metric rows and the time that the caller passes. The package views/incidents runs the evaluation.
//
//	parse.go     files and books of monitors; checking one
//	evaluate.go  the test, and when it stops firing
//	pending.go   allows for events that are counted late, such as payments in the funnel
//	preview.go   the same test on the past weeks
//	words.go     a result as a sentence
package monitors

import (
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"weir/topology/monitor"
	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/views/incidents"
	"weir/views/normal"
	"weir/views/personal"
	"weir/views/query"
)

// Parse parses and checks a file of monitors. Without a catalogue, it checks only the syntax, the ids and for personal
// data. Errors are of type rule.Problems.
func Parse(catalogue *query.Catalogue, file string, data []byte) (rulebook.Document, error) {
	return rulebook.ParseEntries(rulebook.Monitors, file, data, func(m *monitor.Monitor) (string, error) {
		if m.FillDefaults(); catalogue == nil {
			return m.ID, checkImpersonal(m)
		}
		return m.ID, Check(catalogue, m)
	})
}

// ParseFiles parses and checks several files as one document. It fails if two define the same monitor.
func ParseFiles(catalogue *query.Catalogue, names []string,
	read func(name string) ([]byte, error)) (rulebook.Document, error) {
	all, from := rulebook.Document{Of: rulebook.Monitors.String()}, map[string]string{}
	for _, name := range names {
		data, err := read(name)
		if err != nil {
			return all, err
		}
		d, err := Parse(catalogue, name, data)
		if err != nil {
			return all, err
		}
		for _, id := range d.IDs() {
			if other, twice := from[id]; twice {
				return all, rule.Problems{{File: name,
					Message: fmt.Sprintf("monitor %s is also defined in %s; remove one definition", id, other)}}
			}
			from[id] = name
		}
		all.Entries = append(all.Entries, d.Entries...)
	}
	return all, nil
}

// Decode returns a stored monitor. If it was written by a newer version and can't be decoded, the result has only
// its id.
func Decode(r rulebook.Rule) (monitor.Monitor, error) {
	m, err := rulebook.DecodeEntry[monitor.Monitor](r)
	if err != nil {
		m = monitor.Monitor{ID: r.ID}
	}
	m.FillDefaults()
	return m, err
}

// Active returns the monitors of a revision that fit the current metrics and aren't paused, ready for the checks for
// incidents.
func Active(book rulebook.Book, catalogue *query.Catalogue, ranges *normal.Ranges) (all []incidents.Monitor) {
	for _, r := range book.Document.Entries {
		m, err := Decode(r)
		if err != nil || m.Paused || Check(catalogue, &m) != nil {
			continue
		}
		all = append(all, incidents.Monitor{ID: m.ID, Title: m.Title, Severity: m.Severity, Metric: m.Metric,
			Where: conditionsOf(&m),
			Evaluate: func(src query.Metrics, at time.Time, firing bool) (incidents.Reading, error) {
				return Evaluate(m, Source{catalogue, src, ranges}, at, firing)
			}})
	}
	return all
}

// Check returns the mistakes in a monitor, given the current metrics.
func Check(catalogue *query.Catalogue, m *monitor.Monitor) error {
	def := catalogue.Get(m.Metric)
	errs := []error{m.Check(def), checkImpersonal(m)}
	if def != nil {
		_, err := catalogue.Parse(m.Metric, url.Values{"where": m.Where, "window": {query.WindowAll}})
		if p, ok := query.IsParam(err); ok {
			errs = append(errs, &rulebook.FieldError{Field: strings.Replace(p.Param, "window", "metric", 1),
				Message: p.Detail})
		}
	}
	return errors.Join(errs...)
}

// checkImpersonal rejects filters on personal data. Monitors and their incidents are shown to every role and sent to
// other systems, where an erasure wouldn't reach them.
func checkImpersonal(m *monitor.Monitor) error {
	for _, condition := range conditionsOf(m) {
		if label, _, _ := strings.Cut(condition, ":"); personal.IsLabel(label) {
			return &rulebook.FieldError{Field: "where",
				Message: label + " is personal data; write a fraud rule to watch one person"}
		}
	}
	return nil
}

// conditionsOf returns the monitor's filters one by one, since a query also allows commas between them.
func conditionsOf(m *monitor.Monitor) []string {
	return strings.FieldsFunc(strings.Join(m.Where, ","), func(r rune) bool { return r == ',' })
}

// labelsOf returns the labels for which the monitor's filter allows exactly one value.
func labelsOf(m *monitor.Monitor) map[string]string {
	values, labels := url.Values{}, map[string]string{}
	for _, condition := range conditionsOf(m) {
		label, value, _ := strings.Cut(condition, ":")
		values.Add(label, value)
	}
	for label, all := range values {
		if plain, err := url.PathUnescape(all[0]); err == nil && len(all) == 1 {
			labels[label] = plain
		}
	}
	return labels
}

// paramsOf returns the query that the monitor watches, without a range. Money is converted to the base currency, unless
// the filter chooses one currency.
func paramsOf(m *monitor.Monitor) url.Values {
	params := url.Values{"where": m.Where}
	if labelsOf(m)["currency"] == "" {
		params.Set("convert", "true")
	}
	if m.Quantile != 0 {
		params.Set("quantiles", strconv.FormatFloat(m.Quantile, 'g', -1, 64))
	}
	return params
}
