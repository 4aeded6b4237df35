package sim

import (
	"maps"
	"slices"

	"weir/topology/logic"
)

func (a atCommit) Changes() (all []logic.Changes) {
	for _, p := range a.partitions {
		all = append(all, p)
	}
	return all
}

// Publish never fails in the simulator.
func (a atCommit) Publish(topic, key string, value []byte, _ func(error)) { a.Emit(topic, key, value) }

func (atCommit) IsAtomic() bool { return true }

func (atCommit) Await() (bool, error) { return true, nil }

// Changed implements logic.Changes.
func (p *Partition) Changed() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.dirty)), logic.IsReserved)
}

// Committed implements logic.Changes.
func (p *Partition) Committed(key string) ([]byte, error) { return p.rows.Get(key), nil }
