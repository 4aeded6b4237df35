package store

import (
	"cmp"
	"encoding/binary"
	"slices"

	"weir/views/internal/facts"
)

const spanMs = 32 * 24 * 60 * 60 * 1000

// place identifies one version of an order.
type place struct{ Span, Serial int64 }

func spanOf(createdAt int64) int64 { return max(createdAt, 0) / spanMs }

func (p place) key(prefix string) string {
	key := binary.BigEndian.AppendUint64(append(make([]byte, 0, 17), prefix...), uint64(p.Span))
	return string(binary.BigEndian.AppendUint64(key, uint64(p.Serial)))
}

func placeOf(key []byte) place {
	return place{int64(binary.BigEndian.Uint64(key[1:])), int64(binary.BigEndian.Uint64(key[9:]))}
}

// mark says whether scans see a stored order.
type mark byte

const (
	visible mark = iota
	hidden       // another copy of the order counts instead, as long as that exists
	dead         // replaced or deleted
)

// segment has the orders of a span with serial numbers in [From, To). Once committed, it is never modified.
type segment struct {
	Span, From, To int64
	Number         int64 // in the names of its files; 0 for an overlay
	Orders         int   // in its files, including dead ones
	Files          [len(facts.Tables)]file

	overlay [][]byte // encoded facts by serial number; nil if deleted
	marks   []byte   // two bits for each serial number, up to the last marked one
	dead    int
	version uint64 // of the edit that may modify this copy
}

func (g *segment) isOverlay() bool { return g.Number == 0 }
func (g *segment) key() string     { return place{g.Span, g.From}.key(segmentPrefix) }

func (g *segment) markOf(serial int64) mark {
	if i := uint64(serial - g.From); i/4 < uint64(len(g.marks)) {
		return mark(g.marks[i/4] >> (i % 4 * 2) & 3)
	}
	return visible
}

func (g *segment) setMark(serial int64, m mark) {
	i := int(serial - g.From)
	g.marks = append(g.marks, make([]byte, max(0, i/4+1-len(g.marks)))...)
	g.marks[i/4] = g.marks[i/4]&^(3<<(i%4*2)) | byte(m)<<(i%4*2)
	if m == dead {
		g.dead++
	}
}

// created returns bounds on the creation times of the segment's orders.
func (g *segment) created(schema *facts.Schema) facts.Period {
	if g.isOverlay() {
		return facts.Period{From: g.Span * spanMs, To: (g.Span + 1) * spanMs}
	}
	c := g.Files[facts.Orders].Columns[schema.Index(facts.Orders, facts.CreatedAt)]
	return facts.Period{From: c.Min, To: c.Max + 1}
}

// locate returns the index of the segment that has a place, or where that segment would be inserted.
func locate(segments []*segment, p place) (int, bool) {
	return slices.BinarySearchFunc(segments, p, func(g *segment, p place) int {
		return cmp.Or(cmp.Compare(g.Span, p.Span), cmp.Compare(min(max(p.Serial, g.From), g.To-1), p.Serial))
	})
}

// columnReader reads one table of a segment. Columns must be read in ascending order, apart from the serial numbers,
// which count as the column after the schema's last.
type columnReader interface {
	rows() int
	read(column int, into *facts.Vector) error
	close()
}

func (s *Store) reader(g *segment, t facts.Table, buf *buffers) (columnReader, error) {
	if g.isOverlay() {
		return readOverlay(g, t, s.schema.Columns[t], &buf.dictionary), nil
	}
	return readFile(s.path(g, t), &g.Files[t], buf)
}

// dictionary adds strings to a vector's dictionary.
type dictionary struct {
	into   *facts.Vector
	codes  map[string]int32
	unique bool // values hardly repeat, so looking them up isn't worth it
	last   int32
}

// start empties a vector, and makes it the one that is added to.
func (d *dictionary) start(v *facts.Vector, c facts.Column) {
	reset(v)
	if d.codes == nil || len(d.codes) > 256 { // clearing a large map for each small column is slow
		d.codes = map[string]int32{}
	}
	clear(d.codes)
	d.into, d.unique, d.last = v, c.Unique, -1
}

func (d *dictionary) code(text []byte) int32 {
	v := d.into
	if d.last >= 0 && string(v.Entry(d.last)) == string(text) {
		return d.last
	}
	code, ok := d.codes[string(text)]
	if !ok {
		code, v.Data = int32(v.Entries()), append(v.Data, text...)
		v.Offsets = append(v.Offsets, uint32(len(v.Data)))
		if !d.unique || len(text) == 0 {
			d.codes[string(text)] = code
		}
	}
	d.last = code
	return code
}

func reset(v *facts.Vector) {
	v.Numbers, v.Codes, v.Data, v.Offsets = v.Numbers[:0], v.Codes[:0], v.Data[:0], append(v.Offsets[:0], 0)
}

func resized[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }
