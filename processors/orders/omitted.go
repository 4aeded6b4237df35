package orders

import (
	"weir/topology/event"
)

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
