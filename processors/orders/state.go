package orders

import (
	"slices"

	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/table"
)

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

// contribute counts an event, unless it is undone. Once the order is known, only what tells entities apart stays of the
// event's client.
func contribute(row *table.Order, e *table.Entry, orderID string, in *Input, out *Output) {
	e.Counted, e.NoTotal = true, event.Type(e.Type).Stream() == "orders" && !row.HasCreatedTotal()
	if row.Counts(e) {
		was, wasEntry := out.was(e)
		out.Contributions = append(out.Contributions, Contribution{Sign: 1, Facts: metric.Facts{Type: event.Type(e.Type),
			At: event.UnixMilli(e.AtMs), Order: row, Entry: e, Was: was, WasEntry: wasEntry, NoTotal: e.NoTotal}})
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

// countStages counts the funnel stages that the order has reached since the last event, and takes back those that it has left.
func countStages(row *table.Order, out *Output) { changeStages(row, stages(row), out) }

// changeStages counts in the window of the order's creation.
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

// derive updates everything that follows from an order's entries and facts. Attempts are only marked if they may have
// changed, so that a late refund doesn't make rules judge the payment of a row from before Entry.Attempt.
func derive(row *table.Order, attemptsChanged bool, out *Output) {
	if slices.ContainsFunc(row.Entries, involvesUndoing) {
		upgradeCaptures(row, out)
		applyUndoing(row, out)
	}
	if attemptsChanged {
		markAttempts(row, out)
	}
	dropPayers(row)
	recompute(row)
}

// recompute derives from the entries what an order's events add up to. Entries are sorted by time, so the first of a kind is the
// earliest, and the order's total is what its latest event in the order's currency says.
func recompute(row *table.Order) {
	var captured, refunded, total, dispatched, delivered, cancelled int64
	var pricedBy *table.Entry
	currency := row.Currency
	for _, e := range row.Entries {
		if e.Undone {
			continue
		}
		ours := e.Currency == currency && currency != ""
		switch event.Type(e.Type) {
		case event.OrderCreated, event.OrderUpdated:
			if ours && row.Created && !precedesUpdate(e, pricedBy) {
				total, pricedBy = e.AmountMinor, e
			}
		case event.OrderCancelled:
			first(&cancelled, e)
		case event.PaymentCaptured:
			if ours {
				captured += e.AmountMinor
			}
		case event.PaymentRefunded:
			if ours {
				refunded += e.AmountMinor
			}
		case event.ShipmentDispatched:
			first(&dispatched, e)
		case event.ShipmentDelivered:
			first(&delivered, e)
		}
	}
	row.CapturedMinor, row.RefundedMinor, row.TotalMinor = captured, refunded, total
	row.DispatchedAtMs, row.DeliveredAtMs, row.CancelledAtMs = dispatched, delivered, cancelled
	row.PaidAtMs = 0
	if pricedBy != nil && captured >= total {
		row.PaidAtMs = paidAt(row)
	}
}

// precedesUpdate reports whether e is the order's creation, and the update only sorts before it because its time was
// cut to whole seconds.
func precedesUpdate(e, update *table.Entry) bool {
	return update != nil && event.Type(e.Type) == event.OrderCreated && update.AtMs == e.AtMs-e.AtMs%1000
}

func first(at *int64, e *table.Entry) {
	if *at == 0 {
		*at = e.AtMs
	}
}

// paidAt is the time of the capture that reached the total, which the sum of all captures does. An order that costs nothing is paid
// as it is created. But shop systems also lower the total to 0 when they refund or cancel an order. That neither moves
// the time of payment nor pays the order.
func paidAt(row *table.Order) int64 {
	wasWithdrawn := row.CreatedTotalMinor != 0 && (row.CapturedMinor != 0 || row.CancelledAtMs != 0)
	if row.TotalMinor == 0 && !wasWithdrawn {
		return row.CreatedAtMs
	}
	var sum int64
	for _, e := range row.Entries {
		if isCapture(row, e) {
			if sum += e.AmountMinor; sum >= row.TotalMinor {
				return e.AtMs
			}
		}
	}
	return 0
}

// isCapture reports whether the entry is money captured in the order's currency. Money in another currency is kept, and counted in
// that currency's metrics, but pays nothing here.
func isCapture(row *table.Order, e *table.Entry) bool {
	return event.Type(e.Type) == event.PaymentCaptured && !e.Undone && e.Currency == row.Currency && row.Currency != ""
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
	if row.DeliveredAtMs != 0 && metric.AllDelivered(row, nil) {
		set |= StageDelivered
	}
	return set
}
