package metric

import (
	"regexp"

	"weir/internal/domain/field"
)

// NeedsFormat8 reports whether the set has definitions that an instance before format 8 can't compile. Such an instance
// would process its partitions without them.
func (s *Set) NeedsFormat8() bool { return len(s.OfFormat8()) > 0 }

// OfFormat8 returns those definitions by name, each with the wall-clock time at which it began. That is 0 if it is in
// no revision, or if it counts what an earlier spelling of it may have counted before.
func (s *Set) OfFormat8() map[string]int64 {
	began := map[string]int64{}
	for _, o := range s.published {
		began[o.Name] = o.Began
	}
	for _, m := range s.metrics {
		switch {
		case m.Kind != Ratio && !m.countsAsInFormat7():
			began[m.Name] = m.Began
		case m.hasTests || m.Kind != Ratio && !firstSpellings.MatchString(m.Written):
			began[m.Name] = 0
		}
	}
	return began
}

// countsAsInFormat7 reports whether format 7 can express what a stored metric counts.
func (m *Metric) countsAsInFormat7() bool {
	isPlainEntry := m.entry == nil || m.countsCustomers() || isLabel(m.entry.Binding)
	isLineAmount := m.meaning == "sum(amount)" && m.source.stream() != field.Payments
	return firstSpellings.MatchString(m.meaning) && isPlainEntry && !isLineAmount && !m.source.sellers &&
		!m.HasComputedLabels() && (m.where == nil || m.where.isShort)
}

// firstSpellings matches the values that format 7 has.
var firstSpellings = regexp.MustCompile(`^(count|sum\((total|base_total|amount|quantity|price\*quantity|` +
	`\(price-cost\)\*quantity)\)|quantiles\(seconds (since created|of session)\)|distinct\(\w+\)|` +
	`top\(\w+ by (count|quantity)\))$`)
