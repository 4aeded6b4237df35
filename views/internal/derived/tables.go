package derived

import (
	"context"
	"log/slog"

	"weir/topology/table"
	"weir/views/internal/tasks"
)

// Tables is what the derived views of one view server share.
type Tables struct {
	Orders *Reader[table.Order]
	Alerts *Reader[table.Case]
	Facts  *Handle[table.Order, *Facts]
	Budget *Budget
}

// New returns readers that are idle until one of their views is read. Call Run to start them.
func New(orders Table[table.Order], alerts Table[table.Case], budget *Budget, log *slog.Logger) *Tables {
	t := &Tables{Orders: newReader(orders, budget, log), Alerts: newReader(alerts, budget, log), Budget: budget}
	t.Facts = Follow(t.Orders, "outcomes of orders", OnRequest, newFacts)
	return t
}

// Run keeps the views up to date until ctx ends.
func (t *Tables) Run(ctx context.Context) error {
	return tasks.Together(ctx, t.Orders.run, t.Alerts.run)
}
