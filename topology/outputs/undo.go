package outputs

import (
	"slices"

	"weir/topology/logic"
)

// publishAtLeastOnce sends without a transaction. A stamp must then not be stored before Kafka has its record, or that
// value would never be sent again. Nor can the commit be repeated if Kafka refuses a record, because its events would
// count twice. So the stamps are taken back, and the rows are only marked, as during a pause.
func (s *Sender) publishAtLeastOnce(tx logic.Ending) error {
	var undo []func() error
	var partitions []logic.Changes
	for _, p := range tx.Changes() {
		partitions = append(partitions, undoable{p, &undo})
	}
	if err := s.publish(tx, partitions); err != nil {
		return err
	}
	if areWritten, err := tx.Await(); areWritten || err != nil {
		return err
	}

	for _, step := range slices.Backward(undo) {
		if err := step(); err != nil {
			return err
		}
	}
	s.Assigned() // drops the cached progress, and lets the other outputs catch up with the next commit
	for _, out := range s.outputs {
		out.isOpen = false
	}
	return s.publish(tx, tx.Changes())
}

// undoable is a partition that notes how to take back each change.
type undoable struct {
	logic.Changes
	undo *[]func() error
}

func (u undoable) Set(key string, row []byte) error {
	if err := u.remember(key); err != nil {
		return err
	}
	return u.Changes.Set(key, row)
}

func (u undoable) Delete(key string) error {
	if err := u.remember(key); err != nil {
		return err
	}
	return u.Changes.Delete(key)
}

func (u undoable) remember(key string) error {
	row, err := u.Get(key)
	*u.undo = append(*u.undo, func() error {
		if row == nil {
			return u.Changes.Delete(key)
		}
		return u.Changes.Set(key, row)
	})
	return err
}

func (u undoable) Count(counter string, n int64) {
	u.Changes.Count(counter, n)
	*u.undo = append(*u.undo, func() error {
		u.Changes.Count(counter, -n)
		return nil
	})
}
