package windowed

import (
	"maps"
	"slices"

	"weir/views/query"
)

// memoryRows is a metrics table in memory.
type memoryRows struct {
	byKey    map[string][]byte
	progress query.Progress
}

// Progress implements query.Metrics.
func (m *memoryRows) Progress() query.Progress { return m.progress }

// Scan implements query.Metrics.
func (m *memoryRows) Scan(start, limit string, fn func(key string, value []byte) error) error {
	for _, key := range slices.Sorted(maps.Keys(m.byKey)) {
		if key < start || key >= limit {
			continue
		}
		if err := fn(key, m.byKey[key]); err != nil {
			return err
		}
	}
	return nil
}
