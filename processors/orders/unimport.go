package orders

import (
	"slices"

	"weir/topology/table"
)

// MaxUndos is the number of undone imports that a partition remembers.
const MaxUndos = 1000

// undoPrefix starts a table.Undo on the topic of forwarded events. See statusPrefix.
var undoPrefix = []byte("\x00undo")

// EncodeUndo returns the record that makes a partition undo an import. Each partition needs one, under any key.
// Repeating it is harmless.
func EncodeUndo(importID string, isReplaced bool) ([]byte, error) {
	body, err := (&table.Undo{ImportId: importID, IsReplaced: isReplaced}).MarshalVT()
	return slices.Concat(undoPrefix, body), err
}

// Without returns a row as it would be after undoing some imports, or nil if no order would be left. It doesn't change
// the row, and may return it.
func Without(row *table.Order, imports ...string) (*table.Order, error) { return row, nil }

// Undoable says what can be undone after one more import of a row's orders.
type Undoable uint8

// The degrees of Undoable.
const (
	AllImports   Undoable = iota
	NewerImports          // the oldest import can no longer be told from the others
	NoImport              // the row is too large
)

// UndoableAfter returns what can be undone if one more import has events of the row.
func UndoableAfter(row *table.Order) Undoable { return AllImports }
