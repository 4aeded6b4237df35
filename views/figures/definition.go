package figures

import (
	"slices"
	"sync"
	"time"

	"weir/internal/domain/metric"
	"weir/views/facts"
)

const forever = 100 * 365 * 24 * time.Hour

// Windows returns the windows to offer where a figure needs a list of them. The facts can be cut anywhere.
func Windows() []metric.Window { return metric.MinuteHourDay(forever) }

// Definition describes a figure to code that was written for metrics: it returns the figure's metric, or else a
// stand-in that has no rows. The pointer only changes with the set, so caches can compare it.
func (f Figure) Definition(set *metric.Set) *metric.Metric {
	if m := set.Lookup(f.Name); m != nil {
		return m
	}
	return standIns()[f.Name]
}

var standIns = sync.OnceValue(func() map[string]*metric.Metric {
	parts := func(terms []Term) (all []metric.Part) {
		for _, t := range terms {
			all = append(all, metric.Part{Metric: &metric.Metric{}, Sum: t.Function == facts.Sum})
		}
		return all
	}
	all := map[string]*metric.Metric{}
	for _, f := range builtIn {
		m := &metric.Metric{Name: f.Name, Help: f.Help, Kind: f.Kind, Unit: f.Unit, Windows: Windows(), Grace: forever}
		if all[f.Name] = m; f.Kind == metric.Ratio {
			m.Derived = &metric.Derived{Over: parts(f.Over), Under: parts(f.Under)}
		}
	}
	return all
})

// Adds reports whether the figure's value for a period follows from what it has counted in the parts of that period.
func (f Figure) Adds() bool {
	return !slices.ContainsFunc(f.Terms(), func(t Term) bool { return !t.adds() })
}

// IsPersonal reports whether a field identifies a person, or an expression reads one that does.
func IsPersonal(schema *facts.Schema, text string) bool {
	for _, name := range facts.FieldsIn(text) {
		for _, t := range facts.Tables {
			if i := schema.Index(t, name); i >= 0 && schema.Columns[t][i].Personal {
				return true
			}
		}
	}
	return false
}
