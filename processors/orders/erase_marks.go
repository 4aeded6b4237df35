package orders

import (
	"time"

	"weir/topology/erasure"
	"weir/topology/logic"
)

var _ erasure.Keeper = (*processor)(nil)

// KeepsMarksFor implements erasure.Keeper. An erased customer is remembered for as long as orders are kept.
func (g *processor) KeepsMarksFor(p logic.Partition) (time.Duration, error) {
	if g.Archive == nil {
		return g.Settings.Retention, nil
	}
	archive, err := g.archiveSettings(p)
	return max(g.Settings.Retention, archive.Retention), err
}
