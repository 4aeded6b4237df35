// Package cases joins alerts into cases.
package cases

import (
	"weir/topology/table"
	"weir/views/query"
)

// Source reads orders.
type Source interface {
	// Order returns an order's row, or nil if there is none.
	Order(id string) (*table.Order, error)
	// OrdersOf returns the ids of the orders that involve an entity, such as card:f-1, newest first. Ties must be in
	// the same order on every server. It returns at most limit ids.
	OrdersOf(entity string, limit int) ([]string, error)
}

// Options holds the shop's settings.
type Options struct {
	Exchange query.Exchange
	// Trusted reports whether an entity, such as ip:192.0.2.1, is listed as shared by honest shoppers. It may be nil.
	Trusted func(entity string) bool
}

// Joiner keeps cases up to date. It isn't safe for concurrent use.
type Joiner struct{}

// NewJoiner returns a Joiner without alerts.
func NewJoiner(source Source, options Options) *Joiner { return &Joiner{} }

// SetAlerts replaces the alerts of an entity. A nil row removes them.
func (j *Joiner) SetAlerts(entity string, row *table.Case) {}

// Touch reports that an order (order:id) has changed, or that an entity has gained or lost an order.
func (j *Joiner) Touch(entity string) {}

// Reset replaces the options and makes the next Update read all orders again.
func (j *Joiner) Reset(options Options) {}

// Update returns the cases that may have changed since the last call, and the ids that no case has any more.
func (j *Joiner) Update() (changed []*Case, removed []string, err error) { return nil, nil, nil }

// Build returns the cases of all rows of the alerts table, sorted by id.
func Build(rows map[string]*table.Case, source Source, options Options) ([]*Case, error) {
	return nil, nil
}
