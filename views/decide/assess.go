package decide

import (
	"time"

	"weir/processors/orders"
	"weir/topology/assessment"
	"weir/topology/event"
	"weir/topology/rule"
	"weir/topology/table"
)

// Rows reads the view server's copies of the tables. A row that doesn't exist is nil, without an error. Assess neither
// changes nor keeps the bytes.
type Rows interface {
	// Order returns a row of the orders table, which the caller may change.
	Order(id string) (*table.Order, error)
	// Entity returns a row of the entities table, and the row entities.SeriesKey of its partition.
	Entity(key string) (row, series []byte, err error)
	// Case returns a row of the alerts table, still encoded.
	Case(entity string) ([]byte, error)
	// Listed returns the reasons from the lists block, challenge, review and allow. Entities are written as kind:id.
	Listed(entities []string, ip string, at time.Time) []assessment.Reason
}

// Settings are the settings that answers depend on.
type Settings struct {
	Orders     orders.Settings
	Thresholds Thresholds
}

// Request is what a checkout asks about.
type Request struct {
	// Events are an order.created, a payment.attempted, or both in this order. They are parsed and enriched, and have
	// the same order id. Their ids may be made up.
	Events []*event.Event
	Now    time.Time
	DryRun bool // the request isn't remembered
}

// Result is the outcome of Assess.
type Result struct {
	Action   assessment.Action
	Score    int64
	Reasons  []assessment.Reason // never nil; the deciding reason first
	Shadow   []assessment.Reason
	Entities []string // the customer, card, IP address and others, as kind:id
	Recent   int      // earlier requests that were counted before their events
	NoOrder  bool     // the request has only a payment, and its order is unknown
	Shared   []byte   // for Recent.Add on other servers; nil in a dry run
}

// Assess answers a request. It is safe for concurrent use, and recent may be nil. If some rows can't be read, it returns
// an error together with the result of everything else.
func Assess(s *Settings, set *rule.Set, rows Rows, recent *Recent, req *Request) (Result, error) {
	return Result{Action: assessment.Approve, Reasons: []assessment.Reason{}}, nil
}
