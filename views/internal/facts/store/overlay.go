package store

import (
	"encoding/binary"
	"fmt"

	"weir/views/internal/facts"
)

// appendFact encodes an order for an overlay. Each table has its size in bytes, its number of rows, and then its cells
// column by column. A cell starts with its length, doubled, plus one if all further rows have the same value.
func appendFact(out []byte, schema *facts.Schema, f *facts.Fact) []byte {
	for t, rows := range f.Rows {
		start := len(out)
		out = binary.AppendUvarint(append(out, 0, 0, 0, 0), uint64(len(rows)))
		for c := 0; c < len(schema.Columns[t]) && len(rows) > 0; c++ {
			last, isText := len(rows)-1, schema.Columns[t][c].Kind.IsText()
			if c >= len(rows[0]) { // an extra column without a value
				out = appendCell(out, &facts.Cell{Number: facts.Missing}, isText, 1)
				continue
			}
			for last > 0 && rows[last-1][c] == rows[last][c] {
				last--
			}
			for _, row := range rows[:last] {
				out = appendCell(out, &row[c], isText, 0)
			}
			out = appendCell(out, &rows[last][c], isText, 1)
		}
		binary.LittleEndian.PutUint32(out[start:], uint32(len(out)-start))
	}
	return out
}

func appendCell(out []byte, c *facts.Cell, isText bool, isLast byte) []byte {
	if isText {
		return append(binary.AppendUvarint(out, uint64(len(c.Text))<<1|uint64(isLast)), c.Text...)
	}
	start := len(out)
	if out = append(out, isLast); c.Number != facts.Missing {
		out = binary.AppendVarint(out, c.Number)
		out[start] |= byte(len(out)-start-1) << 1
	}
	return out
}

// cursor is a position in one order's cells.
type cursor struct {
	cells    []byte
	at, rows int
	serial   int64
}

func (c *cursor) next() (cell []byte, isLast bool) {
	head, n := uint64(c.cells[c.at]), 1
	if head >= 0x80 {
		head, n = binary.Uvarint(c.cells[c.at:])
	}
	start := c.at + n
	c.at = start + int(head>>1)
	return c.cells[start:c.at], head&1 == 1
}

type overlayReader struct {
	columns       []facts.Column
	orders        []cursor
	column, total int
	dictionary    *dictionary
}

func readOverlay(g *segment, t facts.Table, columns []facts.Column, d *dictionary) *overlayReader {
	r := &overlayReader{columns: columns, orders: make([]cursor, 0, len(g.overlay)), dictionary: d}
	for i, data := range g.overlay {
		if data == nil {
			continue
		}
		for range t {
			data = data[binary.LittleEndian.Uint32(data):]
		}
		if rows, n := binary.Uvarint(data[4:]); rows > 0 {
			r.orders = append(r.orders, cursor{data, 4 + n, int(rows), g.From + int64(i)})
			r.total += int(rows)
		}
	}
	return r
}

func (r *overlayReader) rows() int { return r.total }
func (r *overlayReader) close()    {}

func (r *overlayReader) read(column int, v *facts.Vector) error {
	if column == len(r.columns) {
		reset(v)
		for _, o := range r.orders {
			v.Numbers = repeat(v.Numbers, o.serial, o.rows)
		}
		return nil
	}
	if column < r.column {
		return fmt.Errorf("column %s was requested twice", r.columns[column].Name)
	}
	r.dictionary.start(v, r.columns[column])
	isText := r.columns[column].Kind.IsText()
	for i := range r.orders {
		o := &r.orders[i]
		for skip := column - r.column; skip > 0; {
			if _, isLast := o.next(); isLast {
				skip--
			}
		}
		for left, times := o.rows, 1; left > 0; left -= times {
			cell, isLast := o.next()
			if isLast {
				times = left
			}
			if isText {
				v.Codes = repeat(v.Codes, r.dictionary.code(cell), times)
			} else if number, n := binary.Varint(cell); n > 0 {
				v.Numbers = repeat(v.Numbers, number, times)
			} else {
				v.Numbers = repeat(v.Numbers, facts.Missing, times)
			}
		}
	}
	r.column = column + 1
	return nil
}

func repeat[T any](s []T, value T, times int) []T {
	for range times {
		s = append(s, value)
	}
	return s
}
