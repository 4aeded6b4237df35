package outputs

import (
	"encoding/json"
	"slices"

	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/topology/logic"
)

// NoticeKey is the key of a Notice among the deltas.
const NoticeKey = "\x00counted"

// Notice tells every partition of the metrics group which partitions of the orders group have counted their stored
// orders for which outputs. It follows the deltas of those orders. Until all have, values would be too low.
type Notice struct {
	Partitions int32     `json:"partitions"` // of the orders group
	Counted    []Counted `json:"counted"`
}

// Counted says that a partition has counted its stored orders for an output.
type Counted struct {
	ID        string          `json:"id"`
	Name      string          `json:"name"`
	Partition int32           `json:"partition"`
	From      event.UnixMilli `json:"from"`       // see metric.Output.CompleteFrom
	RebuiltMs int64           `json:"rebuilt_ms"` // of the metrics table that it has counted for
}

// Encode returns the record's value. To a version without outputs it is an empty delta, and not a dead letter.
func (n *Notice) Encode() ([]byte, error) {
	text, err := json.Marshal(n)
	if err != nil {
		return nil, err
	}
	return (&table.Cell{OutputNotice: text}).MarshalVT()
}

// ParseNotice reverses Encode.
func ParseNotice(value []byte) (n Notice, err error) {
	var delta table.Cell
	if err := delta.UnmarshalVT(value); err != nil {
		return n, err
	}
	err = json.Unmarshal(delta.OutputNotice, &n)
	return n, err
}

// Note adds a notice to a partition's progress. Notices repeat, and may come before the output's definition.
func (s *Sender) Note(p logic.Partition, n Notice, rebuiltAt event.UnixMilli) error {
	st, err := s.load(p)
	if err != nil {
		return err
	}
	for _, c := range n.Counted {
		if c.RebuiltMs < int64(rebuiltAt) || s.set.HasRemoved(c.ID) {
			continue
		}
		at := st.of(c.ID, c.Name)
		if at.IsComplete || slices.Contains(at.Counted, c.Partition) {
			continue
		}
		at.From, at.Counted = max(at.From, c.From), append(at.Counted, c.Partition)
		if len(at.Counted) >= int(n.Partitions) {
			at.IsComplete, at.Counted = true, nil
			at.startScan()
		}
	}
	return st.store(p)
}
