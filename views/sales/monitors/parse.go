// Package monitors checks monitors against the metric catalogue, evaluates them and previews them. Results depend
// only on the metric rows or the facts, and the time that the caller passes. The package views/sales/incidents runs the
// evaluation.
//
//	parse.go     files and books of monitors; checking one
//	evaluate.go  the test, and when it stops firing
//	facts.go     figures and filters that the streaming metrics can't answer
//	watcher.go   evaluates those in the background
//	pending.go   allows for events that are counted late, such as payments in the funnel
//	vitals.go    monitors on weir itself, which views/sales/monitors/vitals evaluates
//	preview.go   the same test on the past weeks
//	words.go     a result or a failure as a sentence
package monitors

import (
	"errors"
	"net/url"
	"strconv"
	"time"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/topology/rulebook"
	"weir/views/facts"
	"weir/views/figures"
	"weir/views/query"
	"weir/views/sales/incidents"
	"weir/views/sales/monitors/monitor"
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

// evaluation is the type of incidents.Monitor.Evaluate.
type evaluation = func(rows query.Metrics, at time.Time, firing bool) (incidents.Reading, error)

// active returns the monitors of a revision that aren't paused and whose figure exists, ready for the checks for
// incidents. If ofFacts is set, it returns the evaluation of each monitor that reads the facts.
func active(book rulebook.Book, src Source, ofFacts func(m monitor.Monitor, text string) evaluation) (
	all []incidents.Monitor) {
	for _, r := range book.Document.Entries {
		m, err := Decode(r)
		if err != nil || m.Paused || vitalOf(src.Catalogue, &m) != nil {
			continue
		}
		s, mistake := check(src.Catalogue, &m, "")
		if s.def == nil || checkImpersonal(&m) != nil {
			continue
		}
		one := incidents.Monitor{ID: m.ID, Title: m.Title, Severity: m.Severity, Metric: s.def.Name,
			Where: conditionsOf(&m), UsesFacts: s.figure != nil}
		one.Evaluate = func(rows query.Metrics, at time.Time, firing bool) (incidents.Reading, error) {
			if mistake != nil { // it was valid when it was saved, and its incident mustn't look resolved
				return incidents.Reading{Problem: mistake.Error()}, nil
			}
			if s.figure == nil || ofFacts == nil {
				stream := Source{Catalogue: src.Catalogue, Metrics: rows, Ranges: src.Ranges}
				reading, err := Evaluate(m, stream, at, firing)
				if !errors.Is(err, errMerged) || ofFacts == nil || !s.hasFigure {
					return reading, err
				}
			}
			return ofFacts(m, r.YAML)(rows, at, firing)
		}
		all = append(all, one)
	}
	return all
}

// Check returns the mistakes in a monitor, given the current metrics.
func Check(catalogue *query.Catalogue, m *monitor.Monitor) error {
	if figure := vitalOf(catalogue, m); figure != nil {
		return figure.Check(m)
	}
	_, err := check(catalogue, m, "")
	return err
}

// check is like Check, and also returns what the monitor watches. See subjectOf for the source.
func check(catalogue *query.Catalogue, m *monitor.Monitor, source string) (subject, error) {
	s, err := subjectOf(catalogue, m, source)
	return s, errors.Join(m.Check(s.def), checkImpersonal(m), err)
}

// checkImpersonal rejects filters on personal data. Monitors and their incidents are shown to every role and sent to
// other systems, where an erasure wouldn't reach them.
func checkImpersonal(m *monitor.Monitor) error {
	for _, condition := range conditionsOf(m) {
		if short, isShort := expr.ParseShort(condition); isShort {
			condition = short.Field
		}
		for _, name := range facts.FieldsIn(condition) {
			if metric.IsPersonalLabel(name) || figures.IsPersonal(facts.NewSchema(), name) {
				return &rulebook.FieldError{Field: "where",
					Message: name + " is personal data; write a fraud rule to watch one person"}
			}
		}
	}
	return nil
}

// conditionsOf returns the monitor's filters one by one, since a query also allows commas between them.
func conditionsOf(m *monitor.Monitor) []string { return field.SplitWhere(m.Where) }

// labelsOf returns the labels for which the monitor's filter allows exactly one value.
func labelsOf(m *monitor.Monitor) map[string]string {
	values, labels := url.Values{}, map[string]string{}
	for _, condition := range conditionsOf(m) {
		if short, _ := expr.ParseShort(condition); short.Operator == ":" {
			values.Add(short.Field, short.Value)
		}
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
