package metric

import (
	"cmp"
	"slices"

	"weir/internal/domain/field"
	"weir/internal/event"
)

// Need lists the event types and fields that a metric needs in order to count anything. Fields are named as in
// event.Event.
type Need struct{ Types, Fields []string }

// Needs returns each metric's requirements, keyed by name. A ratio has the combined requirements of its parts. Labels
// are optional, so they aren't included.
func (d *Document) Needs() map[string]Need {
	all := map[string]Need{}
	for i := range d.Metrics {
		if m, _, err := compile(&d.Metrics[i]); err == nil && m.Kind != Ratio {
			all[m.Name] = m.needs()
		}
	}

	for _, m := range d.Metrics {
		if m.Ratio == nil {
			continue
		}
		var need Need
		for _, part := range slices.Concat(m.Ratio.Over, m.Ratio.Under) {
			need.Types = append(need.Types, all[part.Metric].Types...)
			need.Fields = append(need.Fields, all[part.Metric].Fields...)
		}
		all[m.Name] = need.sorted()
	}
	return all
}

func (m *Metric) needs() Need {
	need := Need{Types: []string{cmp.Or(m.source.event, event.OrderCreated).String()}}
	if m.source.each && m.source.event.HasOrder() {
		need.Fields = append(need.Fields, "items")
	}

	fields := m.fieldsOf(m.counted())
	if m.Session != nil {
		fields = append(fields, m.source.field(m.Session.By))
	}
	for _, f := range fields {
		name := f.Needs()
		if name == field.BaseTotal {
			name = "total"
		}
		if _, isType := event.ParseType(name); isType && name != f.Name {
			need.Types = append(need.Types, name)
		} else if event.IsField(name) {
			need.Fields = append(need.Fields, name)
		}
	}
	return need.sorted()
}

func (n Need) sorted() Need {
	slices.Sort(n.Types)
	slices.Sort(n.Fields)
	return Need{slices.Compact(n.Types), slices.Compact(n.Fields)}
}
