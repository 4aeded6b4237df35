package orders

import (
	"slices"

	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// Original returns the stored event of which the step takes an event to be a duplicate, or nil if there is none.
func Original(row *table.Order, ev event.Event) *table.Entry {
	if ev.Summary {
		readSummary(&ev)
	}
	id := idOf(&ev)
	redateRefund(row, &ev)
	redateSummary(row, &ev)

	if twin := twinOf(row, &ev); twin != nil {
		return twin.Creation()
	}
	return repeated(row, &ev, id)
}

// CountedFor is like Counted, for one of the order's events. Each contribution belongs to exactly one event, so those
// of all events add up to the order's.
func CountedFor(o *table.Order, e *table.Entry, add func(*metric.Facts)) {
	Counted(o, func(f *metric.Facts) {
		if f.Entry == e || f.Stage != "" && reachedBy(o, f.Stage) == e {
			add(f)
		}
	})
}

// reachedBy returns the event that took an order to a stage of the funnel. That is the creation if no other event did,
// as when an order costs nothing.
func reachedBy(o *table.Order, stage string) *table.Entry {
	var kind event.Type
	var atMs int64
	switch stage {
	case stageNames[StagePaid]:
		kind, atMs = event.PaymentCaptured, o.PaidAtMs
	case stageNames[StageDispatched]:
		kind, atMs = event.ShipmentDispatched, o.DispatchedAtMs
	case stageNames[StageDelivered]:
		kind, atMs = event.ShipmentDelivered, field.DeliveredAt(o)
	}

	for _, e := range slices.Backward(o.Entries) {
		if event.Type(e.Type) == kind && e.AtMs == atMs && !e.Undone {
			return e
		}
	}
	return o.Creation()
}

// StepAlone is like Step, for an event without an order. It takes the event to be new.
func StepAlone(in *Input, out *Output) { stepOrderless(new(table.SeenEvents), in, out) }
