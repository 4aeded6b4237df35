// Package monitor defines monitors: conditions on a metric that open an incident. It checks what needs no data. The
// package views/sales/monitors checks the filter and evaluates them.
package monitor

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"weir/internal/domain/metric"
	"weir/internal/domain/window"
	"weir/topology/rulebook"
)

// The conditions.
const (
	BelowNormal = "below_normal"
	AboveNormal = "above_normal"
	Below       = "below"
	Above       = "above"
)

const (
	maxTitle        = 120 // characters
	day             = 24 * time.Hour
	maxPeriod       = 31 * day
	defaultMinCount = 20
)

var (
	conditions = []string{BelowNormal, AboveNormal, Below, Above}
	severities = []string{"low", "medium", "high", "critical"}
)

// Monitor is a condition on a metric.
type Monitor struct {
	ID       string   `yaml:"id" json:"id"`
	Title    string   `yaml:"title" json:"title"`
	Metric   string   `yaml:"metric" json:"metric"`
	Where    []string `yaml:"where" json:"where" doc:"filters such as country:DE, or expressions such as total >= 100 and not paid, as in questions"`
	Quantile float64  `yaml:"quantile" json:"quantile,omitempty" doc:"for a distribution: the quantile to watch"`
	When     string   `yaml:"when" json:"when" doc:"below_normal, above_normal, below or above"`
	Limit    string   `yaml:"limit" json:"limit,omitempty" doc:"as written: 10, 90%, 2h, or money in major units"`
	For      string   `yaml:"for" json:"for" doc:"the measured period, or the age of a backlog's orders" example:"15m"`
	MinCount int64    `yaml:"min_count" json:"min_count,omitempty" doc:"ratios and quantiles need this many events"`
	Severity string   `yaml:"severity" json:"severity"`

	RecoveryLimit string `yaml:"recovery_limit" json:"recovery_limit,omitempty" doc:"replaces limit while it fires"`
	QuietHours    string `yaml:"quiet_hours" json:"quiet_hours,omitempty" doc:"not tested then" example:"22:00-07:00"`
	Paused        bool   `yaml:"paused" json:"paused,omitempty"`
}

// FillDefaults sets the optional fields that are empty.
func (m *Monitor) FillDefaults() {
	m.Title, m.For, m.Severity = cmp.Or(m.Title, m.ID), cmp.Or(m.For, "1h"), cmp.Or(m.Severity, "high")
	if m.Where == nil {
		m.Where = []string{}
	}
}

// IsFixed reports whether the monitor has a fixed limit, rather than the normal range.
func (m *Monitor) IsFixed() bool { return m.When == Below || m.When == Above }

// IsBelow reports whether the monitor fires on low values.
func (m *Monitor) IsBelow() bool { return m.When == Below || m.When == BelowNormal }

// Period returns the time over which the metric is measured, or 0 if it is invalid.
func (m *Monitor) Period() time.Duration {
	d, err := window.ParseSpan(m.For)
	if err != nil {
		return 0
	}
	return d
}

// Needs returns how many events a ratio, average or quantile needs in one period to be tested.
func (m *Monitor) Needs() int64 { return cmp.Or(m.MinCount, defaultMinCount) }

// Check returns all mistakes in the monitor, as joined *rulebook.FieldError. The metric is nil if it doesn't exist.
func (m *Monitor) Check(def *metric.Metric) error {
	var errs []error
	require := func(ok bool, field, format string, args ...any) {
		if !ok {
			errs = append(errs, &rulebook.FieldError{Field: field, Message: fmt.Sprintf(format, args...)})
		}
	}
	period := m.Period()
	require(utf8.RuneCountInString(m.Title) <= maxTitle && !strings.ContainsFunc(m.Title, unicode.IsControl), "title",
		"must be one line of at most %d characters", maxTitle)
	require(slices.Contains(conditions, m.When), "when", "must be one of %s", strings.Join(conditions, ", "))
	require(slices.Contains(severities, m.Severity), "severity", "must be one of %s", strings.Join(severities, ", "))
	require(period >= time.Minute && period <= maxPeriod && period%time.Minute == 0, "for",
		"must be whole minutes from 1m to 31d, such as 15m")
	require(period <= day || m.IsFixed(), "for", "more than 24h needs a fixed limit; use below or above")
	quiet, err := parseQuietHours(m.QuietHours)
	require(err == nil, "quiet_hours", "%v", err)
	require(period >= day || period < day-quiet.length(), "quiet_hours",
		"leaves no time for a period of %s; shorten one of them", m.For)
	require(m.RecoveryLimit == "" || m.IsFixed(), "recovery_limit", "needs a fixed limit; use below or above")
	require(m.MinCount >= 0, "min_count", "must not be negative")
	require(m.Limit == "" || m.When != BelowNormal && m.When != AboveNormal, "limit",
		"%s has no limit; remove it, or use below or above", m.When)
	if def == nil {
		require(false, "metric", "there is no metric %q; `weir query` lists them", m.Metric)
		return errors.Join(errs...)
	}
	if def.Kind == metric.Quantiles {
		require(m.Quantile > 0 && m.Quantile <= 1 || m.Quantile == 0 && def.Quantile != nil, "quantile",
			"choose one between 0 and 1, such as 0.95")
	} else {
		require(m.Quantile == 0, "quantile", "%s has no quantiles; remove this field", def.Name)
	}
	step := m.StepOf(def)
	isKept := step != 0 && (len(def.Addable()) == 0 || shortestWindow(def, period) != 0)
	require(isKept, "for", "%s keeps no window for that long; shorten it, or raise the metric's keep", def.Name)
	require(step == 0 || period%step == 0, "for", "must be a multiple of %s, the shortest window of %s for such a period",
		window.FormatSpan(step), def.Name)
	if m.IsFixed() {
		limit, err := m.Threshold(def)
		require(err == nil, "limit", "%v", err)
		if err == nil {
			recovery, err := m.RecoveryThreshold(def)
			require(err == nil, "recovery_limit", "%v", err)
			require(err != nil || recovery == limit || m.IsBelow() == (recovery > limit), "recovery_limit",
				"must not be %s the limit", m.When)
		}
	}
	return errors.Join(errs...)
}

// IsLong reports whether the monitor's period is more than a day.
func (m *Monitor) IsLong() bool { return m.Period() > day }

// StepOf returns the time between the monitor's tests. A long period needs windows that are kept for all of it, and is
// tested at most hourly. The result is 0 if the metric has no such windows.
func (m *Monitor) StepOf(def *metric.Metric) time.Duration {
	if !m.IsLong() {
		return Step(def)
	}
	if step := shortestWindow(def, m.Period()); step != 0 {
		return max(step, time.Hour)
	}
	return 0
}

// Step returns the length of a metric's shortest window that can be added up, but at least a minute.
func Step(def *metric.Metric) (step time.Duration) { return max(shortestWindow(def, 0), time.Minute) }

// shortestWindow returns the length of the shortest window that can be added up and is kept for longer than a period.
func shortestWindow(def *metric.Metric, period time.Duration) time.Duration {
	for _, w := range def.Addable() {
		if w.Retention > period {
			return w.Size
		}
	}
	return 0
}

// Threshold returns the fixed limit in the metric's unit, except that money is in major units.
func (m *Monitor) Threshold(def *metric.Metric) (float64, error) { return parseLimit(m.Limit, def) }

// RecoveryThreshold is like Threshold, for a monitor that is already firing.
func (m *Monitor) RecoveryThreshold(def *metric.Metric) (float64, error) {
	return parseLimit(cmp.Or(m.RecoveryLimit, m.Limit), def)
}

func parseLimit(limit string, def *metric.Metric) (float64, error) {
	text, isPercent := strings.CutSuffix(limit, "%")
	n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	valid := err == nil && !math.IsNaN(n) && math.Abs(n) < 1e15
	switch def.Unit {
	case "ratio":
		if valid && isPercent {
			return n / 100, nil
		}
		if !valid || n > 1 {
			return 0, fmt.Errorf("%s is a ratio; write a percentage such as 90%%", def.Name)
		}
	case "seconds":
		if d, err := window.ParseSpan(limit); err == nil {
			return d.Seconds(), nil
		}
		if !valid || isPercent {
			return 0, fmt.Errorf("%s is a duration; write one such as 90s or 2h", def.Name)
		}
	default:
		if !valid || isPercent {
			return 0, errors.New("write a plain number such as 10 or 2500.50, without a unit or thousands separators")
		}
	}
	return n, nil
}
