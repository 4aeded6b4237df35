package metric

import (
	"errors"
	"fmt"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
)

// Definition declares one metric, as configs/metrics.yaml does. A derived metric has a Ratio and neither On nor Value.
// Here and below, the comments of the keys are the text of docs/reference/metrics.md.
type Definition struct {
	// Lower-case letters, digits and `_`. It can't be `new`, or start with `weir_`. It replaces a metric of that name
	// that is computed from the facts.
	Name string `yaml:"name"`
	// What the metric means, for people.
	Help string `yaml:"help,omitempty"`
	// What a count counts, such as `orders`. For `money`, `seconds` and `ratio`, the unit follows from `value`.
	Unit string `yaml:"unit,omitempty"`

	// What it counts: an event type, `funnel` for the stages that orders reach, or `payment.unanswered` for payment
	// attempts without a result so far.
	On string `yaml:"on,omitempty"`
	// `item` counts once for each line, and `seller` once for each seller, instead of once for the event. A parcel or
	// refund has only its own lines.
	Each string `yaml:"each,omitempty"`
	// A [condition](../expressions.md) that selects what is counted, such as `total > 100 and country == "DE"`.
	Where string `yaml:"where,omitempty"`

	// What to compute.
	Value string `yaml:"value,omitempty"`
	// Up to 8 labels to split it by. `{large: total > 100}` computes one. A metric of money needs `currency`.
	Labels Labels `yaml:"labels,omitempty"`

	// Groups events into sessions. A session counts in the window in which it ends.
	Session *SessionDefinition `yaml:"session,omitempty"`

	// Up to 8 ways to divide time.
	Windows []WindowDefinition `yaml:"windows,omitempty"`
	// How long after its end a window becomes final.
	Grace string `yaml:"grace,omitempty"`
	// The maximum number of series in one window. Further series are merged into `(other)`.
	MaxSeries int `yaml:"max_series,omitempty"`

	// Divides other metrics at query time. Such a metric has neither `on` nor `value`.
	Ratio *RatioDefinition `yaml:"ratio,omitempty"`
	// Examples of events and the values that they must give. `weir metrics check` and `weir apply --check` run them.
	Tests []TestCase `yaml:"tests,omitempty"`

	Text  string `yaml:"-"` // as written
	Began int64  `yaml:"-"` // Unix milliseconds of when it came while weir ran; 0: with the configuration

	Former     []Period `yaml:"-"` // in which it counted the same before, newest first
	StoredHash uint32   `yaml:"-"` // the Metric.Hash with which it was stored; 0: it wasn't

	at place
}

// WindowDefinition is one way to cut the metric's time, in the notation of package window.
type WindowDefinition struct {
	// `1m` gives windows of one minute, back to back. `5m:1m` gives windows of five minutes, one starting every minute.
	// `sliding-5m:10s` gives the last five minutes, in steps of ten seconds.
	Every string `yaml:"every"`
	// How long a window is stored, counted back from the watermark.
	Keep string `yaml:"keep,omitempty"`
}

// SessionDefinition makes a metric count sessions: events with the same By at most Gap apart.
type SessionDefinition struct {
	// The field that a session's events share, such as `customer_id`.
	By string `yaml:"by"`
	// The pause that ends a session, such as `30m`.
	Gap string `yaml:"gap"`
}

// RatioDefinition declares a derived metric: what the parts of Over add up to, divided by what those of Under add up to.
type RatioDefinition struct {
	// The terms that add up to the numerator.
	Over []PartDefinition `yaml:"over"`
	// The terms that add up to the denominator, with the same keys as in `over`.
	Under []PartDefinition `yaml:"under"`
}

// PartDefinition is one term of a ratio.
type PartDefinition struct {
	// The name of a windowed metric.
	Metric string `yaml:"metric"`
	// `count` or `sum`. Without it, the term is the metric's value, so a distinct count stands for its different
	// values.
	Of string `yaml:"of,omitempty"`
	// `label == value` selects some of the metric's series.
	Where string `yaml:"where,omitempty"`
}

// TestCase is an example beside its metric.
type TestCase struct {
	// What the test shows.
	Name string `yaml:"name,omitempty"`
	// One event on each line, as in the tests of rules.
	Events string `yaml:"events"`
	// The values over all those events, by series: `all`, or labels as in `country=DE,channel=web`. Each is a number, a
	// duration or `none`, or a map with some of `value`, `count`, `min`, `max`, percentiles, and a top list's entries.
	Values map[string]any `yaml:"values"`
}

// DefinitionError tells which part of which definition is wrong.
type DefinitionError struct {
	Index  int    // of the definition
	Metric string // its name
	Field  string // the YAML key, such as value or ratio.over[1]
	Err    error

	IsOutput bool // Metric is the name of an output

	File         string
	Line, Column int // in the file; 0: it is of none
}

// Error names the metric and the field.
func (e *DefinitionError) Error() string {
	return fmt.Sprintf("%s: %s: %v", e.Subject(), e.Field, e.Err)
}

// Subject names the definition, as in "metric revenue".
func (e *DefinitionError) Subject() string {
	if e.IsOutput {
		return "output " + e.Metric
	}
	return "metric " + e.Metric
}

// wrong is a mistake of the definition, which is the nth.
func (d *Definition) wrong(n int, field string, err error) *DefinitionError {
	e := &DefinitionError{Index: n, Metric: d.Name, Field: field, Err: err, File: d.at.name}
	e.Line, e.Column = d.at.find(field)
	return e
}

// CheckNewName returns the mistake if the nth definition of a file has a name that means something else. Compile
// accepts such names, because earlier versions have stored them.
func (d *Definition) CheckNewName(n int) *DefinitionError {
	switch {
	case d.Name == "new":
		return d.wrong(n, "name", errors.New("new is the address of the form for a new metric; choose another name"))
	case strings.HasPrefix(d.Name, "weir_"):
		return d.wrong(n, "name", errors.New("the prefix weir_ is for monitors on weir itself; choose another name"))
	}
	return nil
}

// Unwrap returns the cause.
func (e *DefinitionError) Unwrap() error { return e.Err }

// Period is when a metric was in force, in Unix milliseconds. One from the configuration began at 0.
type Period struct{ Began, Ended int64 }

// place is where a definition stands.
type place struct {
	name  string
	file  *ast.File // nil: nowhere
	index int

	isOutput bool
}

// find gives line and column of a field, or of the nearest that encloses it: a field may be missing, or stand in defaults.
func (p place) find(field string) (line, column int) {
	if p.file == nil {
		return 0, 0
	}
	metric := fmt.Sprintf("$.metrics[%d]", p.index)
	if p.isOutput {
		metric = fmt.Sprintf("$.outputs[%d]", p.index)
	}
	paths := []string{metric + "." + field, "$.defaults." + field, metric + ".name", metric}
	if parent, _, nested := strings.Cut(field, "."); nested {
		paths = append(paths[:2], metric+"."+parent, metric)
	}
	for _, text := range paths {
		path, err := yaml.PathString(text)
		if err != nil {
			continue
		}
		if node, err := path.FilterFile(p.file); err == nil && node != nil && node.GetToken() != nil {
			at := node.GetToken().Position
			return at.Line, at.Column
		}
	}
	return 1, 1
}
