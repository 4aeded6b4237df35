package views

import (
	"time"

	"weir/internal/figures/derived"
	rows "weir/topology/table"
)

// ChangedOrders is like a Feed, for one reader that takes a quick look at every changed order. It reads each row from
// the partition in which it changed, where it is still in memory, and decodes it without copying.
type ChangedOrders struct {
	orders *Orders
	keys   derived.Changed[derived.Key]
	row    rows.Order
}

// Changed starts collecting the changed orders, until stop is called.
func (o *Orders) Changed() (c *ChangedOrders, stop func()) {
	c = &ChangedOrders{orders: o}
	o.feeds.open.Store(c, nil)
	return c, func() { o.feeds.open.Delete(c) }
}

func (c *ChangedOrders) note(partition int32, ids []string, many bool) {
	if many {
		c.keys.KeepAll()
	}
	for _, id := range ids {
		if !c.keys.Keep(derived.Key{Partition: partition, ID: id}) {
			return
		}
	}
}

// HasAny reports whether there is anything to take.
func (c *ChangedOrders) HasAny() bool {
	some, _ := c.keys.Waiting()
	return some
}

// Take runs the callback for each order that has changed since the last call. The row is reused, so the callback must
// not keep it. Take returns the orders that it couldn't read by the deadline, and whether too many changed to list.
func (c *ChangedOrders) Take(deadline time.Time, fn func(id string, row *rows.Order)) (unread []string, all bool) {
	keys, all := c.keys.Take()
	for _, key := range keys {
		if time.Now().After(deadline) || c.read(key) != nil {
			unread = append(unread, key.ID)
		} else if len(c.row.Entries) > 0 && !c.row.IsAbsent() {
			fn(key.ID, &c.row)
		}
	}
	c.row.ResetVT()
	return unread, all
}

func (c *ChangedOrders) read(key derived.Key) error {
	o := c.orders
	o.mu.RLock()
	defer o.mu.RUnlock()
	if o.goka == nil || o.deps.Copies == nil {
		return o.notReady()
	}
	data, err := o.rowAt(key.Partition, key.ID)
	if err != nil {
		return err
	}
	c.row.ResetVT()
	return c.row.UnmarshalVTUnsafe(data)
}
