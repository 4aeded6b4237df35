package orders

import (
	"slices"

	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/table"
)

// What an event counts for can change with every later event of its order. A step first retracts the events that are
// about to change, then changes the row, and finally counts and observes all events that aren't counted.

// takenBack is a retracted event, and the state in which it had been counted or observed.
type takenBack struct {
	entry *table.Entry // in the row
	then  *table.Entry
	was   *table.Order
	moved bool // to another order with the same id
}

// snapshot is a copy of an order as it was before the current step.
type snapshot struct{ of, was *table.Order }

// retract takes an event out of the metrics, so that it is counted and observed again. Counts and sums are corrected
// exactly. Distinct counts and quantiles can't remove a value, so they keep the old one. It reports false if neither
// metrics nor rules have seen the event.
func retract(row *table.Order, e *table.Entry, out *Output) bool {
	if !e.Counted && !e.Observed {
		return false
	}
	t := takenBack{entry: e, then: e.CloneVT(), was: out.snapshot(row)}
	out.takenBack = append(out.takenBack, t)
	if e.Counted && t.was.Counts(e) {
		out.Contributions = append(out.Contributions, Contribution{Sign: -1, Facts: metric.Facts{
			Type: event.Type(e.Type), At: event.UnixMilli(e.AtMs), Order: t.was, Entry: t.then, NoTotal: e.NoTotal}})
	}
	if e.Unanswered {
		setUnanswered(t.was, e, false, out)
	}
	e.Counted, e.Observed = false, false
	return true
}

// takeBackAll retracts everything counted for the order, so that it can be recounted after its facts change.
func takeBackAll(row *table.Order, out *Output) {
	for _, e := range row.Entries {
		retract(row, e, out)
	}
	if row.Stages != 0 {
		changeStages(out.snapshot(row), 0, out)
		row.Stages = 0
	}
}

// retractFollowers retracts the refunds, disputes and similar events that may inherit details from a payment, before
// that payment joins or leaves the order.
func retractFollowers(row *table.Order, payment *table.Entry, out *Output) {
	if !isAttempt(payment) && !isOutcome(payment) {
		return
	}
	for _, e := range row.Entries {
		if e.FollowsPayment() && (e.Reference == payment.Reference || e.Reference == "") || e.InheritsBrand(payment) {
			retract(row, e, out)
		}
	}
}

// snapshot returns a copy of an order without the current event. The first call in a step must come before the order's
// facts change.
func (o *Output) snapshot(row *table.Order) *table.Order {
	for _, s := range o.snapshots {
		if s.of == row {
			return s.was
		}
	}
	was := row.CloneVT()
	if i := slices.Index(row.Entries, o.fresh); i >= 0 {
		was.Entries = slices.Delete(was.Entries, i, i+1)
	}
	o.snapshots = append(o.snapshots, snapshot{row, was})
	return was
}

// earlierState returns how e was retracted in this step, or nil if it wasn't.
func (o *Output) earlierState(e *table.Entry) *takenBack {
	if i := slices.IndexFunc(o.takenBack, func(t takenBack) bool { return t.entry == e }); i >= 0 {
		return &o.takenBack[i]
	}
	return nil
}

// replacedBy returns the retracted event that stood in for e until now: an outcome for its attempt, or a provisional or
// presumed event for the real one. It returns nil unless e is the current event.
func (o *Output) replacedBy(e *table.Entry) *takenBack {
	if e != o.fresh {
		return nil
	}
	for i, t := range o.takenBack {
		lostAttempt := t.then.Attempt && !t.entry.Attempt && (e.Attempt || isAttempt(e))
		gaveWay := e.Type == t.then.Type && (t.then.IsProvisional() || t.then.Presumed) && !t.then.Undone && t.entry.Undone
		if lostAttempt || gaveWay {
			return &o.takenBack[i]
		}
	}
	return nil
}

// was returns the order and entry as which metrics have already counted e or its stand-in, or nil if they haven't.
// Quantiles and top lists still have that value, and must not get it twice.
func (o *Output) was(e *table.Entry) (*table.Order, *table.Entry) {
	t := o.earlierState(e)
	if t == nil {
		if t = o.replacedBy(e); t != nil && !t.entry.Undone {
			return nil, nil // implied attempts count only in rules
		}
	}
	if t == nil || t.moved || !t.then.Counted || t.then.Undone || t.then.Type != e.Type {
		return nil, nil
	}
	return t.was, t.then
}
