package compacted

import (
	"encoding/json"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"weir/topology/client"
)

// Map is a map that all processes share through a compacted topic. Reads come from memory, and writes go through the
// Replica. Callers must not modify what a value points to.
type Map[V any] struct {
	*Replica
	// Decode parses a value. The default expects JSON.
	Decode func(key string, value []byte) (V, error)
	// OnChange, if set, is called after a key is stored or deleted.
	OnChange func(key string)

	mu     sync.RWMutex
	values map[string]V
}

// NewMap returns an empty map; call Load or Run to fill it. The argument of names the contents, for messages.
func NewMap[V any](kafka client.Config, spec client.TopicSpec, of string, log *slog.Logger) *Map[V] {
	m := &Map[V]{values: map[string]V{}}
	m.Replica = NewReplica(kafka, spec, of, log, m.apply)
	m.Keys = func() []string { return slices.Collect(maps.Keys(m.All())) }
	m.Decode = func(_ string, value []byte) (v V, err error) {
		err = json.Unmarshal(value, &v)
		return v, err
	}
	return m
}

func (m *Map[V]) apply(key string, value []byte) error {
	if value == nil {
		m.edit(func() { delete(m.values, key) })
	} else if v, err := m.Decode(key, value); err == nil {
		m.edit(func() { m.values[key] = v })
	} else {
		return err
	}
	if m.OnChange != nil {
		m.OnChange(key)
	}
	return nil
}

func (m *Map[V]) edit(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
}

// Get returns the value of a key, and whether the map has it.
func (m *Map[V]) Get(key string) (V, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	v, ok := m.values[key]
	return v, ok
}

// All returns a copy of the map.
func (m *Map[V]) All() map[string]V {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return maps.Clone(m.values)
}
