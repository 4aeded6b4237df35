package views

import (
	"context"
	"errors"
	"sync"
	"time"

	"weir/topology/client"
	rows "weir/topology/table"
	"weir/views/find"
	"weir/views/internal/derived"
	"weir/views/links"
	"weir/views/orderlist"
	"weir/views/query"
)

// OrderList finds orders by filter and by entity. A server reads them from the store of facts. Only a program that
// opens the views without Deps.FactsDir gets indexes in memory, which are built when it first asks for a list or links.
type OrderList struct {
	orders *Orders
	feeds  sync.Map // the open *LinkFeed

	stored *storedOrders // if set, the following are unused
	index  *derived.Handle[rows.Order, *orderIndexes]
	start  sync.Once
}

// orderIndexes are built together, as one derived view.
type orderIndexes struct {
	list  *orderlist.Index
	links links.Index
	names find.Names

	owner    *OrderList
	isFilled bool
}

func (l *OrderList) newIndexes() *orderIndexes { return &orderIndexes{list: orderlist.New(), owner: l} }

// Put implements derived.View. The indexes have one row for each id: the one that Orders.Get returns.
func (x *orderIndexes) Put(key derived.Key, row *rows.Order) (err error) {
	orders := x.owner.orders
	if !row.GetCreated() || x.isFilled && !orders.isHome(key) { // another partition may have a better row
		if row, _, err = orders.Get(key.ID); err != nil && !errors.Is(err, errUndecodable) {
			return err
		}
	}
	x.list.Put(key.ID, row)
	touched := x.links.Put(key.ID, row)
	x.names.Add(row, &x.links)
	if x.isFilled {
		x.owner.eachFeed(func(f *LinkFeed) { f.note(key.ID, touched) })
	}
	return nil
}

// Updated implements derived.Notified.
func (x *orderIndexes) Updated() {
	x.owner.eachFeed(func(f *LinkFeed) {
		if !x.isFilled {
			f.orders.KeepAll()
		}
		f.orders.Signal()
	})
	x.isFilled = true
}

// isHome reports whether a row is in the partition where Get looks first.
func (o *Orders) isHome(key derived.Key) bool {
	states, _ := o.Partitions()
	return len(states) > 0 && client.Partition([]byte(key.ID), int32(len(states))) == key.Partition
}

// firstWait is how long the first requests wait for a complete index, before they get a partial answer.
const firstWait = time.Second

func newOrderList(o *Orders, f *Facts, reader *derived.Reader[rows.Order]) *OrderList {
	l := &OrderList{orders: o}
	if o.deps.FactsDir != "" {
		l.stored = newStoredOrders(l, f)
	} else {
		l.index = derived.Follow(reader, "orders by field and entity", derived.Live, l.newIndexes)
	}
	return l
}

// List passes one page of matching orders to the callback: see orderlist.Index.
func (l *OrderList) List(ctx context.Context, f *orderlist.Filter, after *orderlist.Key, limit int,
	each func(id string, o *rows.Order),
) (orderlist.Result, error) {
	if err := l.ready(); err != nil {
		return orderlist.Result{}, err
	}
	list, source := l.listFromMemory, &readableOrders{orders: l.orders}
	if l.stored != nil {
		list = l.stored.list
	}
	r, err := list(ctx, f, after, limit, source, each)
	r.Total, r.Partial = r.Total+source.skipped, r.Partial || source.skipped > 0
	return r, err
}

func (l *OrderList) listFromMemory(ctx context.Context, f *orderlist.Filter, after *orderlist.Key, limit int,
	source orderlist.Rows, each func(id string, o *rows.Order),
) (orderlist.Result, error) {
	x, partial, err := l.indexes(ctx)
	if err != nil {
		return orderlist.Result{}, err
	}
	r, err := x.list.List(ctx, f, after, limit, source, each)
	r.Partial = partial
	return r, err
}

// ready returns an error until the orders table can be read.
func (l *OrderList) ready() error {
	if ok, _ := l.orders.recovered(); !ok {
		return l.orders.incomplete()
	}
	return nil
}

// readableOrders skips the orders that can't be read at the moment, so that a list still shows the others.
type readableOrders struct {
	orders  *Orders
	skipped int
}

func (r *readableOrders) Get(id string) (*rows.Order, int32, error) {
	row, partition, err := r.orders.Get(id)
	if errors.As(err, new(*query.NotReadyError)) {
		r.skipped++
		return nil, 0, nil
	}
	return row, partition, err
}

// indexes returns the current indexes, and starts building them if nobody has asked before.
func (l *OrderList) indexes(ctx context.Context) (x *orderIndexes, partial bool, err error) {
	l.start.Do(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), firstWait)
		defer cancel()
		_ = l.index.Sync(ctx) // Peek reports an incomplete index
	})
	x, complete, err := l.index.Peek()
	if x == nil {
		x = l.newIndexes()
	}
	return x, !complete, err
}
