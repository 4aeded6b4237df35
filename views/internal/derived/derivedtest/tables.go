// Package derivedtest runs derived views on tables in memory, for tests.
package derivedtest

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"weir/topology/retry"
	"weir/topology/table"
	"weir/views/internal/derived"
)

// Server has the tables of a view server, and their readers.
type Server struct {
	Orders  Table[table.Order, *table.Order]
	Alerts  Table[table.Case, *table.Case]
	Derived *derived.Tables
}

// Start returns empty tables, whose readers run until the test ends.
func Start(t testing.TB) *Server {
	s := new(Server)
	s.Derived = derived.New(&s.Orders, &s.Alerts, new(derived.Budget), slog.New(slog.DiscardHandler))
	s.Orders.changed, s.Orders.rows = &s.Derived.Orders.Changed, map[derived.Key][]byte{}
	s.Alerts.changed, s.Alerts.rows = &s.Derived.Alerts.Changed, map[derived.Key][]byte{}
	go func() { _ = s.Derived.Run(t.Context()) }() // readers retry their errors
	return s
}

// ErrDown is the error of a table that is down.
var ErrDown = errors.New("the table is down")

// Table implements derived.Table. It keeps its rows encoded, as a real one does.
type Table[R any, P interface {
	*R
	MarshalVT() ([]byte, error)
	UnmarshalVT([]byte) error
}] struct {
	Reads atomic.Int64 // of rows
	Delay atomic.Int64 // nanoseconds between reading a page and returning it
	Down  atomic.Bool

	changed *derived.Changed[derived.Key]
	mu      sync.Mutex
	rows    map[derived.Key][]byte
	sorted  []derived.Key // nil after a change
}

// Put stores a row, or deletes it if it is nil.
func (t *Table[R, P]) Put(key derived.Key, row P) {
	data, _ := row.MarshalVT() // it can't fail
	t.mu.Lock()
	defer t.mu.Unlock()
	if !bytes.Equal(t.rows[key], data) {
		if t.rows[key], t.sorted = data, nil; row == nil {
			delete(t.rows, key)
		}
		t.changed.Note(key)
	}
}

// Rebuild makes changes without reporting their keys.
func (t *Table[R, P]) Rebuild(change func()) {
	changed := t.changed
	t.changed = new(derived.Changed[derived.Key])
	change()
	t.changed = changed
	changed.NoteAll()
}

// Keys returns all keys, sorted.
func (t *Table[R, P]) Keys() []derived.Key {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.sorted == nil {
		t.sorted = slices.SortedFunc(maps.Keys(t.rows), derived.Key.Compare)
	}
	return t.sorted
}

// Available implements derived.Table.
func (t *Table[R, P]) Available() error {
	if t.Down.Load() {
		return ErrDown
	}
	return nil
}

// Row implements derived.Table.
func (t *Table[R, P]) Row(key derived.Key) (*R, error) {
	if err := t.Available(); err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.Reads.Add(1); t.rows[key] == nil {
		return nil, nil
	}
	row := new(R)
	return row, P(row).UnmarshalVT(t.rows[key])
}

// Page implements derived.Table.
func (t *Table[R, P]) Page(ctx context.Context, from derived.Key, fn func(derived.Key, *R) error,
) (next derived.Key, err error) {
	const pageRows = 50
	keys := t.Keys()
	i, _ := slices.BinarySearchFunc(keys, from, derived.Key.Compare)
	if keys = keys[i:]; len(keys) > pageRows {
		keys, next = keys[:pageRows], keys[pageRows]
	}
	rows := make([]*R, len(keys))
	for i, key := range keys {
		if rows[i], err = t.Row(key); err != nil {
			return next, err
		}
	}
	retry.Pause(ctx, time.Duration(t.Delay.Load()))
	for i, row := range rows {
		if row != nil && err == nil {
			err = fn(keys[i], row)
		}
	}
	return next, err
}

// Each scans the table, as the oracles do.
func (t *Table[R, P]) Each(_ context.Context, fn func(id string, row *R)) error {
	for _, key := range t.Keys() {
		row, err := t.Row(key)
		if err != nil {
			return err
		}
		if row != nil {
			fn(key.ID, row)
		}
	}
	return nil
}
