package api

import (
	"context"
	"time"

	"weir/topology/event"
	"weir/topology/outcome"
	"weir/topology/table"
)

// setRisk sets an order's risk status, its reasons and its case. If a table can't be read, the order still has the
// status that its row has recorded. It waits for the list of cases only until ctx ends.
func (d *Deps) setRisk(ctx context.Context, o *Order, row *table.Order) {
	o.RiskStatus = outcome.StatusOf(row)
	for _, c := range row.Statuses {
		o.RiskHistory = append(o.RiskHistory,
			RiskChange{outcome.Status(c.Status), event.UnixMilli(c.AtMs).Time(), c.Rules, c.Lists})
	}
	if d.Verdicts == nil || len(row.Entries) == 0 {
		return
	}
	if v, _, err := d.Verdicts.StatusChange(o.OrderID, row, d.now()); err == nil {
		o.RiskStatus, o.RiskReasons = v.RiskStatus, v.Reasons
	}
	// Looking up an ordinary order isn't worth indexing all orders.
	if d.Cases != nil && (len(o.RiskReasons)+len(o.RiskHistory) > 0 || d.Cases.IsBuilt()) {
		if found, _ := d.Cases.Holding(ctx, nil, []string{o.OrderID}); len(found) > 0 {
			o.CaseID = found[0].ID
		}
	}
}

func (d *Deps) now() time.Time {
	if d.Now == nil {
		return time.Now()
	}
	return d.Now()
}
