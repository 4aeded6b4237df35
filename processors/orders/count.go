package orders

import (
	"slices"

	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// count is the last phase. It passes an order's new and retracted events to metrics and rules, and judges the order.
// Without order.created, new events wait: see count_waiting.go.
func count(o *table.Order, c *change, in *Input, out *Output) {
	orderID := in.Event.OrderID
	if !o.Created && !c.isShared {
		for _, t := range out.takenBack {
			if t.then.Counted {
				contribute(o, t.entry, orderID, in, out)
			}
		}
		observeDeclines(o, orderID, in, out)
		countStandalone(o, orderID, in, out)
		o.NextDueMs = unplacedDue(o, in)
		return
	}
	countChanged(o, orderID, in, out)
	var before []*table.Finding
	if i := slices.IndexFunc(out.stood, func(s stood) bool { return s.order == o }); i >= 0 {
		before = out.stood[i].findings
	}
	rejudge(o, orderID, in, before, out)
}

// countChanged counts an order's new and retracted events, and its funnel stages. It skips the events that were
// archived as not counted: an upgrade does that if another row counts them.
func countChanged(o *table.Order, orderID string, in *Input, out *Output) {
	for _, e := range o.Entries {
		if !e.Counted && (!wasArchived(e) || out.earlierState(e) != nil) {
			contribute(o, e, orderID, in, out)
		}
	}
	changeStages(o, stages(o), out)
}

// contribute counts an event, unless it is undone. Once the order is known, only what tells entities apart stays of the
// event's client.
func contribute(row *table.Order, e *table.Entry, orderID string, in *Input, out *Output) {
	e.Counted, e.NoTotal = true, event.Type(e.Type).Stream() == "orders" && !row.HasCreatedTotal()
	if row.Counts(e) {
		out.Contributions = append(out.Contributions, Contribution{Sign: 1, Facts: metric.Facts{Type: event.Type(e.Type),
			At: event.UnixMilli(e.AtMs), Order: row, Entry: e, NoTotal: e.NoTotal}})
	}
	countAnswer(row, e, out)
	if in.Rules != nil && !e.Observed {
		observe(row, e, orderID, in, out)
	}
	e.Observed = false
	judgedAgain := in.Attributes || in.Rules != nil && in.Rules.ReadsSessions()
	if c := e.Client; c != nil && row.Created && !judgedAgain {
		if c.SessionId, c.UserAgent = "", ""; c.Ip == "" && c.DeviceId == "" {
			e.Client = nil
		}
	}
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

// countAnswer counts a payment attempt as unanswered, in the attempt's window, until another event for the same payment
// arrives. This makes an outage at the payment provider visible, while answered attempts net to zero. It doesn't
// compare timestamps, because the shop and the provider have different clocks.
func countAnswer(row *table.Order, e *table.Entry, out *Output) {
	switch t := event.Type(e.Type); {
	case t == event.PaymentAttempted && e.TimeAssumed: // it only carries the card of an export that has no results
	case t == event.PaymentAttempted:
		for _, other := range row.Entries {
			if answers(other, e) {
				return
			}
		}
		setUnanswered(row, e, true, out)
	case t.IsPayment():
		for _, other := range row.Entries {
			if other.Unanswered && answers(e, other) {
				setUnanswered(row, other, false, out)
			}
		}
	}
}

func answers(e, attempt *table.Entry) bool {
	t := event.Type(e.Type)
	return t.IsPayment() && t != event.PaymentAttempted && e.Reference == attempt.Reference
}

func setUnanswered(row *table.Order, attempt *table.Entry, unanswered bool, out *Output) {
	attempt.Unanswered = unanswered
	sign := int64(-1)
	if unanswered {
		sign = 1
	}
	out.Contributions = append(out.Contributions, Contribution{Sign: sign, Facts: metric.Facts{
		Type: event.PaymentAttempted, At: event.UnixMilli(attempt.AtMs), Order: row, Entry: attempt, Unanswered: true}})
}

// Funnel stages of Order.stages. Values are stored: never renumber.
const (
	StageCreated uint32 = 1 << iota
	StagePaid
	StageDispatched
	StageDelivered
)

var stageNames = [...]string{
	StageCreated: "created", StagePaid: "paid", StageDispatched: "dispatched", StageDelivered: "delivered",
}

// changeStages counts the funnel stages that the order has reached since the last event, and takes back those that it
// has left. Both count in the window of the order's creation.
func changeStages(row *table.Order, now uint32, out *Output) {
	changed := now ^ row.Stages
	for stage := StageCreated; stage <= StageDelivered && changed != 0; stage <<= 1 {
		if changed&stage == 0 {
			continue
		}
		sign := int64(1)
		if now&stage == 0 {
			sign = -1
		}
		out.Contributions = append(out.Contributions, Contribution{Sign: sign,
			Facts: metric.Facts{At: event.UnixMilli(row.CreatedAtMs), Order: row, Stage: stageNames[stage]}})
	}
	row.Stages = now
}

// stages are the funnel stages that the row has reached.
func stages(row *table.Order) (set uint32) {
	if !row.IsPlaced() {
		return 0
	}
	set = StageCreated
	if row.PaidAtMs != 0 {
		set |= StagePaid
	}
	if row.DispatchedAtMs != 0 {
		set |= StageDispatched
	}
	if row.DeliveredAtMs != 0 && field.AllDelivered(row, nil) {
		set |= StageDelivered
	}
	return set
}

// nextDue returns the earliest time at which any of the row's orders must be checked against the rules again, or 0.
func nextDue(row *table.Order) int64 {
	due := row.NextDueMs
	for _, o := range row.Earlier {
		if o.NextDueMs > 0 && (due == 0 || o.NextDueMs < due) {
			due = o.NextDueMs
		}
	}
	return due
}
