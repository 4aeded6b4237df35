package status

import (
	"cmp"
	"fmt"
	"time"

	"weir/topology"
)

// warnsOfRebuild is how long the status warns of a rebuilt table. Its meta keeps the time for good.
const warnsOfRebuild = 7 * 24 * time.Hour

// lostInRebuild says what a group's table lacks after a rebuild.
var lostInRebuild = map[string]string{
	topology.GroupOrders:   "orders and labels that the topics no longer had are missing",
	topology.GroupMetrics:  "values before a metric's counted_since are missing or too low",
	topology.GroupEntities: "earlier orders count as not judged; features lack them until `weir rules warm --all`",
	topology.GroupAlerts:   "earlier alerts and decisions may be missing, so verdicts don't approve earlier orders",
	topology.GroupAliases:  "events may not find their order by an earlier payment or shipment id",
}

// rebuildWarnings says what is missing from the tables that were recently rebuilt.
func (s *Source) rebuildWarnings() (warnings []string) {
	for _, t := range s.Views.Tables() {
		p := t.Progress()
		if p.RebuiltAt == 0 || !p.Rebuilding && s.Now().Sub(p.RebuiltAt.Time()) > warnsOfRebuild {
			continue
		}
		lost := cmp.Or(lostInRebuild[t.Group.Name], "earlier rows may be missing")
		if p.Rebuilding {
			lost = "orders are still being recounted; if that doesn't end, restart every `weir process`"
		}
		warnings = append(warnings, fmt.Sprintf("table %s was rebuilt at %s: %s", s.Names.In(t.Group.Table()),
			p.RebuiltAt.Time().Format(time.RFC3339), lost))
	}
	return warnings
}
