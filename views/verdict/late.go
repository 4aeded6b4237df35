package verdict

import (
	"slices"
	"time"

	"weir/topology/outcome"
)

// sampledOrders limits the verdicts that HasLateStatus computes.
const sampledOrders = 8

// HasLateStatus reports whether one of a few of an entity's orders has a verdict that its risk status doesn't show yet.
// It skips orders that can't be read.
func (j *Judge) HasLateStatus(entity string, now time.Time) bool {
	ids, _ := j.Affected(entity)
	return slices.ContainsFunc(ids[max(0, len(ids)-sampledOrders):], func(id string) bool {
		row, err := j.Rows.Order(id)
		if err != nil || len(row.GetEntries()) == 0 {
			return false
		}
		v, change, err := j.StatusOnly(id, row, now)
		return err == nil && change != nil && v.RiskStatus != outcome.StatusOf(row)
	})
}
