package push

import (
	"sync"

	"github.com/cespare/xxhash/v2"

	"weir/topology/rule"
	"weir/topology/table"
)

// alerted is the set of entities that have fraud alerts. The zero value is empty and safe for concurrent use.
type alerted struct {
	mu   sync.RWMutex
	sums map[uint64]uint64 // by the entity's hash: a checksum of its alerts, without their hits
}

func isFraudAlert(a *table.Alert) bool { return !a.Shadow && a.Typology != rule.Operations }

// put takes an entity's alerts. It reports whether there are any, and whether more than their hits have changed.
func (s *alerted) put(entity string, c *table.Case) (hasAny, hasChanged bool) {
	var sum uint64
	for _, a := range c.GetAlerts() {
		if isFraudAlert(a) {
			sum += xxhash.Sum64String(a.Id+a.Status) + uint64(a.Score)
		}
	}
	key := xxhash.Sum64String(entity)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sums == nil {
		s.sums = map[uint64]uint64{}
	}
	before := s.sums[key]
	if s.sums[key] = sum; sum == 0 {
		delete(s.sums, key)
	}
	return sum != 0, sum != before
}

func (s *alerted) has(entity string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.sums[xxhash.Sum64String(entity)] != 0
}
