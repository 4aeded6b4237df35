package verdict

import (
	"errors"
	"time"

	"weir/topology/assessment"
	"weir/topology/rule"
	"weir/topology/table"
	"weir/views/decide"
)

// Pending replaces approve while the stream may not have judged all of the order's events.
const Pending assessment.Action = "pending"

// Verdict is the body of GET /v1/orders/{id}/verdict.
type Verdict struct {
	OrderID  string              `json:"order_id"`
	At       time.Time           `json:"at" doc:"when weir answered"`
	Action   assessment.Action   `json:"action" enum:"approve,review,block,pending" doc:"pending means ask again"`
	Would    assessment.Action   `json:"would,omitempty" doc:"in observing mode, the action that weir would have chosen"`
	Complete bool                `json:"complete" doc:"the stream has judged all events sent before the request"`
	Score    int64               `json:"score" doc:"the combined score of the reasons, 0 to 100"`
	Reasons  []assessment.Reason `json:"reasons" doc:"the deciding reason first"`
	Shipped  bool                `json:"shipped" doc:"a parcel has left, so it is too late to hold the order"`
}

// Rows reads the view server's copies of the tables. A row that doesn't exist is nil, without an error.
type Rows interface {
	Order(id string) (*table.Order, error)
	Case(entity string) (*table.Case, error)
	// Events returns an entity's newest events, newest first.
	Events(entity string, limit int) ([]*table.Place, error)
}

// Judge works out verdicts. It is safe for concurrent use.
type Judge struct {
	Rows       Rows
	Rules      *rule.Current
	Listed     func(entities []string, ip string, at time.Time) []assessment.Reason // nil if there are no lists
	Thresholds decide.Thresholds
	Observe    bool // every verdict approves, and Would has the real action
}

var errUnfinished = errors.New("verdicts aren't available yet")

// Of returns the verdict on an order as the rows are now, or nil if the order is unknown.
func (j *Judge) Of(orderID string, now time.Time) (*Verdict, error) { return nil, errUnfinished }

// Affected returns the orders whose verdict may have changed with an entity's alerts or list entries.
func (j *Judge) Affected(entity string) ([]string, error) { return nil, errUnfinished }

// Compare judges an answer again by what the stream has found.
func (j *Judge) Compare(r *assessment.Record, judgedUpTo, now time.Time) (*assessment.Comparison, bool) {
	return nil, false
}
