package alerts

import (
	"slices"

	"weir/topology"
)

// withoutRepeats removes the events that were published before a table was rebuilt. The alerts themselves are kept.
func (s *processor) withoutRepeats(in *Input, events []Told) []Told {
	return slices.DeleteFunc(events, func(e Told) bool {
		own, orders := s.rebuilds.Of(topology.GroupAlerts), s.rebuilds.Of(topology.GroupOrders)
		if in.Finding == nil && in.Decision == nil {
			return own > 0 && e.At < own
		}
		// The orders group sends new findings for old events, so only their event time gives them away.
		return own > 0 && in.sentAt < own || orders > 0 && in.Finding != nil && e.At < orders
	})
}
