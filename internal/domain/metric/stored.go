package metric

import (
	"weir/internal/domain/table"
	"weir/internal/event"
)

// CountedEvents runs the callback for each event of a stored order that metrics have counted.
func CountedEvents(o *table.Order, add func(*Facts)) {
	var f Facts // one allocation for all events
	for _, e := range o.Entries {
		if !e.Counted && !e.InTotals {
			continue
		}
		f = Facts{Type: event.Type(e.Type), At: event.UnixMilli(e.AtMs), Order: o, Entry: e, NoTotal: e.NoTotal,
			IsWaiting: e.InTotals}
		if o.Counts(e) {
			add(&f)
		}
		if e.Unanswered {
			f.Unanswered, f.NoTotal = true, false
			add(&f)
		}
	}
}
