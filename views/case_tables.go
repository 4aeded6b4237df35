package views

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"

	rows "weir/topology/table"
	"weir/views/links"
	"weir/views/query"
	"weir/views/queue"
)

// CaseTables returns the tables that cases are made from.
func (v *Views) CaseTables() queue.Tables { return caseTables{v.Alerts, v.List, new(atomic.Bool)} }

// caseTables treats a corrupt row as missing, so that it can't block all cases. The indexes of both tables log it.
type caseTables struct {
	alerts *Alerts
	list   *OrderList
	behind *atomic.Bool // the store didn't catch up in time for the last changes that were taken
}

func (t caseTables) Watch() (take func() queue.Changes, stop func()) {
	alerts, stopAlerts := t.alerts.Feed()
	orders, stopOrders := t.list.Feed()
	take = func() (c queue.Changes) {
		c.Alerts, c.AllAlerts = alerts.Take()
		o := orders.Take()
		c.Orders, c.Entities, c.AllOrders = o.Orders, o.Entities, o.All
		return c
	}
	if t.list.stored == nil {
		return take, func() { stopAlerts(); stopOrders() }
	}
	table, stopTable := t.list.orders.Feed()
	return t.inStep(take, table), func() { stopAlerts(); stopOrders(); stopTable() }
}

// inStep adapts take to the store, which reads the changelog at its own pace. Each call wakes the store, and waits only
// for what the call before asked of it, so links are at most one update old. The store can also be ahead of the table,
// so an order is reported again when its row arrives.
func (t caseTables) inStep(take func() queue.Changes, table *Feed) func() queue.Changes {
	asked := t.list.stored.hurry()
	return func() queue.Changes {
		_, isFilled := t.list.stored.links()
		t.behind.Store(!isFilled || !t.list.stored.reaches(context.Background(), asked))
		asked = t.list.stored.hurry()
		c := take()
		if isFilled { // AllOrders would tell the queue that the links are complete
			ids, all := table.Take()
			c.Orders, c.AllOrders = append(c.Orders, ids...), c.AllOrders || all
		}
		return c
	}
}

func (t caseTables) EachAlerts(ctx context.Context, fn func(entity string, row *rows.Case)) error {
	if ok, _ := t.alerts.recovered(); !ok {
		return t.alerts.incomplete()
	}
	return t.alerts.scan(firstKey, lastKey, func(key string, value []byte) error {
		if row, err := decodeCase(key, value); err == nil {
			fn(strings.Clone(key), row)
		}
		return ctx.Err()
	})
}

func (t caseTables) Alerts(entity string) (*rows.Case, error) {
	row, err := t.alerts.Case(entity)
	if errors.As(err, new(*brokenError)) {
		return nil, nil
	}
	return row, err
}

func (t caseTables) Order(id string) (*rows.Order, error) {
	row, _, err := t.list.orders.Get(id)
	if errors.Is(err, errUndecodable) {
		return nil, nil
	}
	return row, err
}

func (t caseTables) Links(ctx context.Context) (*links.Index, bool, error) {
	if t.alerts.Missing() { // without fraud detection, the index would be built for nothing
		return nil, false, t.alerts.incomplete()
	}
	index, complete, err := t.list.peekLinks(ctx)
	complete = complete && !t.behind.Load()
	if err == nil && !complete { // say so if the index is waiting for an instance
		err = t.list.orders.reachable()
	}
	return index, complete, err
}

func (t caseTables) Progress() query.Progress { return t.alerts.Progress() }
