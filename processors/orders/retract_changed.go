package orders

import (
	"slices"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// Some of what metrics read can change with any later event. A payment may arrive after the dispatch that reads
// paid_at. And the lines that a parcel or refund covers depend on the parcel's other events, and on other parcels,
// refunds and edits. If a metric reads such things, a step therefore copies the order before it changes, and compares
// afterwards.

// mayChange reports whether an event was counted, and a metric reads something of it that may change.
func (in *Input) mayChange(e *table.Entry) bool {
	t := event.Type(e.Type)
	return e.Counted && (slices.Contains(in.Covered, t) || in.Changing[t] != nil)
}

func (in *Input) stagesMayChange(o *table.Order) bool { return o.Stages != 0 && in.Changing[0] != nil }

// noteChanging copies the row's orders that have such events or stages. Call it before they change.
func noteChanging(row *table.Order, in *Input, out *Output) {
	if len(in.Covered)+len(in.Changing) == 0 {
		return
	}
	for _, o := range ordersOf(row) {
		if slices.ContainsFunc(o.Entries, in.mayChange) || in.stagesMayChange(o) {
			out.snapshot(o)
		}
	}
}

// retractChanged retracts the events and stages whose fields differ from those at noteChanging.
func retractChanged(o *table.Order, in *Input, out *Output) {
	if len(in.Changing) == 0 {
		return
	}
	differs := func(now metric.Facts) bool {
		before := now
		before.Order = out.snapshot(o)
		return in.Changing.Differ(&before, &now)
	}

	for _, e := range o.Entries {
		t := event.Type(e.Type)
		if e.Counted && in.Changing[t] != nil &&
			differs(metric.Facts{Type: t, At: event.UnixMilli(e.AtMs), Order: o, Entry: e, NoTotal: e.NoTotal}) {
			retract(o, e, out)
		}
	}
	if in.stagesMayChange(o) && differs(metric.Facts{Order: o}) {
		retractStages(o, out)
	}
}

// retractMovedLines retracts the events that cover other lines than they did at noteChanging.
func retractMovedLines(o *table.Order, in *Input, out *Output) {
	for _, t := range in.Covered {
		var before, now table.Coverage
		for _, e := range o.Entries {
			if event.Type(e.Type) != t || !e.Counted || e.Undone {
				continue
			}
			if now == nil {
				before, now = out.snapshot(o).Coverage(t), o.Coverage(t)
			}
			if !slices.EqualFunc(before.Of(e), now.Of(e), table.Line.IsSame) {
				retract(o, e, out)
			}
		}
	}
}
