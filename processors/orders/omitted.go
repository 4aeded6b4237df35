package orders

import (
	"weir/topology/event"
	"weir/topology/spelling"
)

const (
	maxOmitted      = 8 // per event
	maxOmittedBytes = 200
)

// omitted describes the optional fields that were dropped from an event, and why.
func omitted(ev *event.Event) []string {
	if len(ev.Omitted) == 0 {
		return nil
	}
	var all []string
	for _, m := range ev.Omitted[:min(len(ev.Omitted), maxOmitted)] {
		all = append(all, spelling.Shorten(m.Field+": "+m.Detail, maxOmittedBytes))
	}
	return all
}

// countOmitted counts each field of an event that was dropped or looked suspect. Duplicate and rejected events aren't
// counted.
func countOmitted(ev *event.Event, outcome Outcome, count func(name string, n int64)) {
	if outcome != Applied && outcome != Waiting {
		return
	}
	for _, m := range ev.Omitted {
		count(CounterOmitted+m.Field, 1)
	}
	ev.Nobody.Each(func(field string) { count(CounterNobody+field, 1) })
	if ev.LooksGrouped {
		count(CounterGrouped, 1)
	}
}
