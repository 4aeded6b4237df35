package bench

import (
	"encoding/binary"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
	"weir/topology/event"
	"weir/topology/table"
)

// velocity raises W's alerts for the floor with duties. A customer's orders are in any partition, so they meet in a
// topic. Its records have only what the two rules need. There is no watermark, so memory has all of a customer's
// orders. Only those of the last window are written, which is the least that a restart needs.
type velocity struct {
	byCustomer string                  // the topic
	bundles    [floorPartitions][]byte // sightings on their way there, by customer
	underWay   int
	customers  map[string]*customer
	unwritten  []*customer
	alerts     [len(velocityRules)]int
}

type customer struct {
	id      string
	row     []byte // sightings
	newest  int64  // the latest of their times
	changed bool
}

// A sighting is an order's time and cents, a byte with the rules that have alerted, and its id after its length.
const (
	centsAt, alertedAt, idAt = 8, 16, 17

	bundleBytes    = 128 << 10
	velocityWindow = int64(5 * time.Minute / time.Millisecond)
)

// velocityRules are those of configs/rules-w.yaml.
var velocityRules = [...]struct{ orders, cents int64 }{{orders: 5}, {cents: 2000_00}}

func newVelocity(topic string) velocity {
	return velocity{byCustomer: topic, customers: map[string]*customer{}}
}

// observe sends an order to its customer.
func (v *velocity) observe(e *event.Event, produce func(*kgo.Record)) {
	to := client.Partition([]byte(e.CustomerID), floorPartitions)
	b := binary.LittleEndian.AppendUint64(make([]byte, 0, 64), uint64(e.At))
	b = binary.LittleEndian.AppendUint64(b, uint64(e.AmountMinor))
	b = append(append(b, 0, byte(len(e.OrderID))), e.OrderID...)
	v.bundles[to] = table.AppendBundle(v.bundles[to], e.CustomerID, b)
	if v.underWay++; len(v.bundles[to]) > bundleBytes {
		v.sendBundle(to, produce)
	}
}

func (v *velocity) sendBundle(to int32, produce func(*kgo.Record)) {
	if len(v.bundles[to]) > 0 {
		produce(&kgo.Record{Topic: v.byCustomer, Key: []byte{byte(to)}, Value: v.bundles[to]})
		v.bundles[to] = nil
	}
}

// cutSighting returns the sighting that b begins with, and the rest.
func cutSighting(b []byte) (sighting, rest []byte) {
	n := idAt + 1 + int(b[idAt])
	return b[:n], b[n:]
}

func timeOf(sighting []byte) int64 { return int64(binary.LittleEndian.Uint64(sighting)) }

// receive adds the orders of a bundle to their customers.
func (v *velocity) receive(bundle []byte) error {
	return table.EachOfBundle(bundle, func(id string, order []byte) error {
		c := v.customers[id]
		if c == nil {
			c = &customer{id: id}
			v.customers[c.id] = c
		}
		if !c.changed {
			c.changed, v.unwritten = true, append(v.unwritten, c)
		}
		c.row, c.newest = append(c.row, order...), max(c.newest, timeOf(order))
		v.underWay--
		for rest := c.row; len(rest) > 0; { // orders come in any order, so later ones are judged again
			var other []byte
			if other, rest = cutSighting(rest); isInWindow(timeOf(order), timeOf(other)) {
				v.judge(other, c.row)
			}
		}
		return nil
	})
}

func isInWindow(at, end int64) bool { return at <= end && at >= end-velocityWindow }

// judge counts the alerts of an order that it hasn't had yet.
func (v *velocity) judge(order, row []byte) {
	var orders, cents int64
	for len(row) > 0 {
		var other []byte
		if other, row = cutSighting(row); isInWindow(timeOf(other), timeOf(order)) {
			orders, cents = orders+1, cents+int64(binary.LittleEndian.Uint64(other[centsAt:]))
		}
	}
	for i, least := range velocityRules {
		if orders >= least.orders && cents >= least.cents && order[alertedAt]&(1<<i) == 0 {
			order[alertedAt] |= 1 << i
			v.alerts[i]++
		}
	}
}

// write sends what is left of the bundles, and gives the customers that changed since the last time.
func (v *velocity) write(produce func(*kgo.Record), put func(key, row []byte)) {
	for to := range int32(floorPartitions) {
		v.sendBundle(to, produce)
	}
	for _, c := range v.unwritten {
		put([]byte(c.id), c.lastWindow())
		c.changed = false
	}
	v.unwritten = v.unwritten[:0]
}

// lastWindow is the sightings that a newer order can still have in its window.
func (c *customer) lastWindow() (row []byte) {
	for rest := c.row; len(rest) > 0; {
		var order []byte
		if order, rest = cutSighting(rest); isInWindow(timeOf(order), c.newest) {
			row = append(row, order...)
		}
	}
	return row
}
