package metric

import (
	"weir/internal/domain/field"
	"weir/internal/event"
)

// Source is something that a metric can count, together with the labels available for it.
type Source struct {
	On, Each string // values of the definition's "on" and "each" keys
	Labels   []string
	Fields   []*field.Field // all that expressions can read
}

// Sources returns everything that metrics can count.
func Sources() []Source {
	all := []source{{funnel: true}, {unanswered: true, event: event.PaymentAttempted}}
	for _, t := range event.Types() {
		if t.HasOrder() || t.IsAccount() {
			all = append(all, source{event: t})
		}
		if !t.IsAccount() {
			all = append(all, source{event: t, each: true})
		}
		if t.HasOrder() {
			all = append(all, source{event: t, each: true, sellers: true})
		}
	}
	out := make([]Source, len(all))
	for i, s := range all {
		out[i] = Source{On: s.on(), Each: s.eachOf(), Labels: s.labels(), Fields: s.fields()}
	}
	return out
}

// on returns the source's name as written under "on" in a definition.
func (s source) on() string {
	s.each = false
	return s.String()
}

// CountedTypes returns the types of the events that the set's metrics count.
func (s *Set) CountedTypes() (types []event.Type) {
	for _, m := range s.metrics {
		types = append(types, m.source.event)
	}
	return types
}
