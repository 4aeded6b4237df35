package views

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"weir/topology/retry"
	rows "weir/topology/table"
	"weir/views/find"
	"weir/views/links"
	"weir/views/orderlist"
	"weir/views/query"
)

// OrderList keeps the indexes of the orders table. It costs nothing until somebody first asks for a list or for links.
type OrderList struct {
	orders  *Orders
	changed changedCases
	index   atomic.Pointer[orderIndexes]
	behind  atomic.Bool // the table is being read again, or couldn't be read
	feeds   sync.Map    // the open *LinkFeed

	start  sync.Once
	wanted chan struct{} // closed by the first request
	usable chan struct{} // closed once the first index is complete, or has taken firstWait
}

// orderIndexes are built together, from one pass over the table.
type orderIndexes struct {
	list  *orderlist.Index
	links links.Index
	names find.Names
}

func newOrderIndexes() *orderIndexes { return &orderIndexes{list: orderlist.New()} }

func (x *orderIndexes) put(id string, row *rows.Order) (touched []links.Key) {
	x.list.Put(id, row)
	touched = x.links.Put(id, row)
	x.names.Add(row, &x.links)
	return touched
}

const (
	// firstWait is how long the first requests wait for a complete index, before they get a partial answer.
	firstWait = time.Second
	// indexEvery is the pause between updates. An order with several events in that time is read only once.
	indexEvery = 100 * time.Millisecond
	// During a backlog of at least backlogRecords, indexing rests backlogRest times as long as it works.
	backlogRecords, backlogRest = 10_000, 9
)

func newOrderList(o *Orders) *OrderList {
	l := &OrderList{orders: o, wanted: make(chan struct{}), usable: make(chan struct{})}
	l.changed = changedCases{all: true, wake: make(chan struct{}, 1)}
	l.behind.Store(true)
	o.toIndex = &l.changed
	return l
}

// List passes one page of matching orders to the callback: see orderlist.Index.
func (l *OrderList) List(ctx context.Context, f *orderlist.Filter, after *orderlist.Key, limit int,
	each func(id string, o *rows.Order),
) (orderlist.Result, error) {
	x, partial, err := l.indexes(ctx)
	if err != nil {
		return orderlist.Result{}, err
	}
	source := &readableOrders{orders: l.orders}
	r, err := x.list.List(ctx, f, after, limit, source, each)
	r.Total, r.Partial = r.Total+source.skipped, partial || source.skipped > 0
	return r, err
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
	if ok, _ := l.orders.recovered(); !ok {
		return nil, true, l.orders.incomplete()
	}
	l.start.Do(func() {
		l.index.Store(newOrderIndexes())
		close(l.wanted)
	})
	select {
	case <-l.usable:
	case <-ctx.Done():
		return nil, true, ctx.Err()
	}
	partial = l.changed.overflowed() || l.behind.Load() // before the load, so that an outdated index never looks complete
	return l.index.Load(), partial, nil
}

// follow builds the index once it is wanted, and keeps it up to date until ctx ends.
func (l *OrderList) follow(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case <-l.wanted:
	}
	release := sync.OnceFunc(func() { close(l.usable) })
	defer release()
	time.AfterFunc(firstWait, release)
	for first := true; ; first = false {
		pause := indexEvery
		if err := l.renew(ctx, first); err != nil {
			var starting *query.NotReadyError
			if !errors.As(err, &starting) && ctx.Err() == nil {
				l.orders.log.Warn("cannot index orders; retrying", "error", err)
			}
			pause = retryEvery
		}
		release()
		retry.Pause(ctx, pause)
		select {
		case <-ctx.Done():
			return nil
		case <-l.changed.wake:
		}
	}
}

// renew indexes the rows that have changed, or all rows if too many have. A new index replaces the old one only when it
// is complete, but the first one is searched while it fills. After an error, the unfinished work stays noted.
func (l *OrderList) renew(ctx context.Context, first bool) error {
	if l.changed.overflowed() { // before the mark is taken, so that no request sees neither
		l.behind.Store(true)
	}
	keys, all := l.changed.take()
	index, pace := l.index.Load(), l.pacer(ctx)
	reread := func(id string) error {
		row, _, err := l.orders.Get(id)
		if errors.Is(err, errUndecodable) {
			l.orders.NoteDamaged(id, err)
		} else if err != nil {
			return err
		}
		if touched := index.put(id, row); !all {
			l.eachFeed(func(f *LinkFeed) { f.note(id, touched) })
		}
		return ctx.Err()
	}
	if all {
		l.behind.Store(true)
		if !first {
			index = newOrderIndexes()
		}
		err := l.orders.Each(ctx, func(id string, row *rows.Order) {
			if pace(); row.Created {
				index.put(id, row)
			} else { // another partition may have a row that knows the order
				keys = append(keys, id)
			}
		})
		if err != nil {
			l.changed.everything()
			return err
		}
	}
	for i, id := range keys {
		pace()
		if err := reread(id); err != nil {
			l.behind.Store(true)
			l.changed.noteAll(keys[i:], all)
			return err
		}
	}
	l.index.Store(index)
	if all {
		l.eachFeed(func(f *LinkFeed) { f.orders.keepAll() })
	}
	l.behind.Store(false)
	l.eachFeed(func(f *LinkFeed) { f.orders.signal() })
	return nil
}

// pacer returns a function to call for each row. During a backlog it pauses now and then, to leave the CPU to the
// groups.
func (l *OrderList) pacer(ctx context.Context) func() {
	done, since := 0, time.Now()
	return func() {
		if done++; done%pageRows != 0 {
			return
		}
		worked := time.Since(since)
		if p := l.orders.Progress(); p.Waiting+p.LagRecords >= backlogRecords {
			l.behind.Store(true)
			retry.Pause(ctx, min(backlogRest*worked, time.Second))
		}
		since = time.Now()
	}
}
