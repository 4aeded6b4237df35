package field

import (
	"cmp"

	"weir/internal/domain/table"
	"weir/internal/event"
)

// Facts is an event that counts, with its order.
type Facts struct {
	At    event.UnixMilli // the event's time; with a Stage, the time of the order's creation
	Order *table.Order
	Entry *table.Entry
	Type  event.Type

	// These are for metrics.

	Unanswered bool // the entry is a payment.attempted that no other event answers, so far
	NoTotal    bool // the order's total is unknown, which is not 0
	// IsWaiting marks an event whose order is still expected. It goes only into counts and sums, because a large set of
	// distinct values couldn't give it back when the order arrives.
	IsWaiting  bool
	Stage      string // of the funnel, if the order reaches one: created, paid, dispatched or delivered
	LineAmount int64  // the current line's share of the event's amount

	// These are for rules.

	OrderID   string
	Partition int32 // of the order's topics
	Imported  bool  // the event only fills features: no rule is asked about it
	// AskedCards has the xxhash64 of each card fingerprint that a checkout has asked about for this order.
	AskedCards []uint64
	// AskedAttempts is how often a checkout has asked about a payment for this order, including this time.
	AskedAttempts int
}

// Currency returns the currency in which rules look at an event's money: its own amount's, or else its order's.
func (f *Facts) Currency() string { return cmp.Or(f.Entry.GetCurrency(), f.Order.GetCurrency()) }

// MetricCurrency is the same for metrics, in which only a payment can have another currency than its order.
func (f *Facts) MetricCurrency() string {
	if StreamOf(f.Type) == Payments {
		return f.Currency()
	}
	return f.Order.GetCurrency()
}

// hasOrdersCurrency reports whether metrics can use the order's money beside the event's.
func (f *Facts) hasOrdersCurrency() bool { return f.MetricCurrency() == f.Order.Currency }

// Streams is a set of kinds of events.
type Streams uint8

// The streams.
const (
	Orders Streams = 1 << iota
	Payments
	Shipments
	Accounts
	Inventory
	Funnel // the stages that an order reaches, which have no type

	AnyOrder = Orders | Payments | Shipments // the events that have an order
	Anyone   = AnyOrder | Accounts
	Anything = Anyone | Inventory
)

var streamsByType = func() (streams [256]Streams) {
	named := map[string]Streams{"orders": Orders, "payments": Payments, "shipments": Shipments, "accounts": Accounts,
		"inventory": Inventory}
	for t := range streams {
		streams[t] = named[event.Type(t).Stream()]
	}
	streams[0] = Funnel
	streams[event.OrderLabelledFraud] = Payments // it has the card and client of the order's payment
	return streams
}()

// StreamOf returns the stream whose fields an event has.
func StreamOf(t event.Type) Streams { return streamsByType[t] }
