package backtest

import (
	"container/heap"
	"fmt"
	"strings"

	"weir/topology"
	"weir/topology/event"
	"weir/topology/outcome"
	"weir/topology/sim"
	"weir/topology/table"
	"weir/views/internal/heaps"
)

// feed passes labels that aren't among the events to the rules, each at the time when it became known.
type feed struct {
	due     heaps.Of[dueOrder]
	waiting map[string]bool
}

// dueOrder is an order whose labels must be looked at.
type dueOrder struct {
	id string
	at event.UnixMilli
}

func (d dueOrder) Before(o dueOrder) bool { return d.at < o.at }

// expectLabels schedules an order's labels at one of its events. Most orders are labelled as good, which matters to
// rules only if it corrects a report of fraud.
func (r *run) expectLabels(id string, t event.Type, at event.UnixMilli) {
	if r.ordersOnly || id == "" || r.feed.waiting[id] {
		return
	}
	inTruth := r.Truth != nil && (outcome.CanReportFraud(t) || r.Truth.isFraud(id))
	if inTruth || r.StoredLabels != nil && t == event.OrderCreated && len(r.StoredLabels(id)) > 0 {
		id = strings.Clone(id)
		r.feed.waiting[id] = true
		heap.Push(&r.feed.due, dueOrder{id, at + 1})
	}
}

// feedLabels plays the labels that have become known by the given time.
func (r *run) feedLabels(now event.UnixMilli) error {
	for len(r.feed.due) > 0 && r.feed.due[0].at <= now {
		id := heap.Pop(&r.feed.due).(dueOrder).id
		if err := r.flush(); err != nil { // the row must have all events so far
			return err
		}
		var row table.Order
		if err := row.UnmarshalVT(r.tried.cluster.Row(topology.GroupOrders, id)); err != nil {
			return fmt.Errorf("order %s: %w", id, err)
		}
		next := outcome.Ever
		for _, label := range r.labelsOf(id, &row) {
			switch at := event.UnixMilli(label.AtMs); {
			case len(row.Entries) == 0:
			case at > now:
				next = min(next, at)
			default: // the orders group ignores a label that it already has
				r.replay(labelRecord(id, label, r.last))
			}
		}
		if next == outcome.Ever {
			delete(r.feed.waiting, id)
		} else {
			heap.Push(&r.feed.due, dueOrder{id, next})
		}
	}
	return nil
}

// labelRecord returns a label as a view server would send it.
func labelRecord(id string, label *table.Entry, now event.UnixMilli) sim.Record {
	e := event.Event{ID: label.EventId, Type: event.Type(label.Type), At: event.UnixMilli(label.AtMs), OrderID: id}
	return sim.Record{Topic: topology.Forwarded, Key: id, Value: event.AppendJSON(nil, &e), Timestamp: now}
}
