package scan

import (
	"cmp"
	"context"
	"slices"
	"time"

	"weir/views/facts"
)

// frame reads the rows of a table that pass a query's conditions. It reads only the columns that were bound before the
// scan, and computes a column only for the rows that are still selected when it is first needed.
type frame struct {
	src       facts.Source
	read      facts.Read
	zone      *time.Location
	columns   map[string]*column
	filters   []filter
	tests     int          // conditions so far, including those of aggregates
	nodes     int          // of all expressions so far
	customers *customers   // nil unless the query needs first orders
	limit     int          // bytes of state
	years     facts.Period // what the calendars in SQL cover

	owners      *owners // shared with the frames that serve this one
	needsOwners bool

	block  *facts.Block
	blocks int     // how many were read, which identifies the current one
	size   int     // one more than the block's last row
	rows   []int32 // the selected rows
}

// column is a stored or computed column of a frame. Computed columns have integers, whatever their kind.
type column struct {
	facts.Column
	text    func() *facts.Vector // nil unless it is stored as strings
	numbers func() []int64       // indexed by row
	names   *naming              // for computed text
	sql     expression           // nil in columns that only the embedded engine reads

	computed  []int64       // for the current block
	rewritten *facts.Vector // likewise, for the columns that are computed as strings
	loaded    facts.Vector  // likewise, for a rowReader
}

// widened is a source whose extra columns count as ordinary ones.
type widened struct {
	facts.Source
	schema *facts.Schema
}

func (w widened) Schema() *facts.Schema { return w.schema }

func newFrame(src facts.Source, q facts.Query, limit int) (*frame, error) {
	own := &owners{src: src, isIgnored: q.GuestsApart}
	if q.Extra {
		src = widened{src, src.Schema().WithExtra()}
	}
	f := &frame{src: src, zone: cmp.Or(q.Zone, time.UTC), columns: map[string]*column{}, limit: limit, owners: own,
		read: facts.Read{Table: q.Table, Time: cmp.Or(q.Time, DefaultTime(q.Table)), Period: q.Period}}
	var times []string
	for _, c := range src.Schema().Columns[q.Table] {
		if c.Kind == facts.Time {
			times = append(times, c.Name)
		}
	}
	if !slices.Contains(times, f.read.Time) {
		return nil, unknown("time", "time field", f.read.Time, times)
	}
	if q.Period != (facts.Period{}) || f.read.Time != DefaultTime(q.Table) {
		f.filters = []filter{f.during(q.Period)}
	}
	filters, err := f.conditions("where", q.Where)
	f.filters = append(f.filters, filters...)
	return f, err
}

// helper returns a frame for another query that this frame's query needs. Both see the same owners.
func (f *frame) helper(q facts.Query) (*frame, error) {
	other, err := newFrame(f.src, q, 0)
	if err != nil {
		return nil, err
	}
	other.owners = f.owners
	return other, nil
}

// time binds the column that the query's period and windows apply to.
func (f *frame) time() *column { return f.stored(f.read.Time) }

// during keeps the rows whose time is known, and in a period.
func (f *frame) during(p facts.Period) filter {
	return between(f.time(), cmp.Or(p.From, lowest), cmp.Or(p.To, highest)-1)
}

// stored binds a column that the table is known to have.
func (f *frame) stored(name string) *column {
	if f.columns[name] == nil {
		schema, i := f.src.Schema(), len(f.read.Columns)
		c := &column{Column: schema.Columns[f.read.Table][schema.Index(f.read.Table, name)]}
		c.sql = func(s *statement) string { return s.db.Column(f.read.Table, name) }
		if c.Kind.IsText() {
			c.text = func() *facts.Vector { return &f.block.Vectors[i] }
		} else {
			c.numbers = func() []int64 { return f.block.Vectors[i].Numbers }
		}
		f.columns[name], f.read.Columns = c, append(f.read.Columns, name)
	}
	return f.columns[name]
}

// computed binds a column that fill computes for the selected rows, at most once per block. Callers with the same key
// share it.
func (f *frame) computed(key string, def facts.Column, sql expression, fill func(out []int64)) *column {
	if f.columns[key] == nil {
		c, filled := &column{Column: def, sql: sql}, 0
		f.columns[key], c.numbers = c, func() []int64 {
			if filled != f.blocks {
				filled, c.computed = f.blocks, resize(c.computed, f.size)
				fill(c.computed)
			}
			return c.computed
		}
	}
	return f.columns[key]
}

const orderNumberKey = "order number"

// orderNumbers binds a column with a positive number that is the same for all rows of an order, and only for those.
func (f *frame) orderNumbers() *column {
	position, n := f.stored(facts.Position), int64(0)
	return f.computed(orderNumberKey, facts.Column{}, nil, func(out []int64) {
		for i, p := range position.numbers()[:len(out)] {
			n += int64(bit(p == 0))
			out[i] = n
		}
	})
}

// scan calls each for every block with matching rows. If the customers' first orders don't fit in memory, it reads the
// table once for each share of the customers.
func (f *frame) scan(ctx context.Context, each func() error) error {
	if err := f.loadOwners(ctx); err != nil {
		return err
	}
	c := f.customers
	if c == nil {
		return f.scanOnce(ctx, f.filters, each)
	}
	for from := 0; from < shards; from = c.share.to {
		if err := c.load(ctx, from); err != nil {
			return err
		}
		if err := f.scanOnce(ctx, append(slices.Clip(f.filters), filter{keep: c.inShare}), each); err != nil {
			return err
		}
	}
	return nil
}

func (f *frame) scanOnce(ctx context.Context, filters []filter, each func() error) error {
	return f.src.Scan(ctx, f.read, func(b *facts.Block) error {
		if err := ctx.Err(); err != nil || !f.enter(b, filters) {
			return err
		}
		return each()
	})
}

// enter makes a block the current one, selects its rows that pass the filters, and reports whether there are any.
func (f *frame) enter(b *facts.Block, filters []filter) bool {
	if len(b.Rows) == 0 {
		return false
	}
	f.blocks++
	f.block, f.size, f.rows = b, int(b.Rows[len(b.Rows)-1])+1, append(f.rows[:0], b.Rows...)
	for _, test := range filters {
		if f.rows = test.keep(f.rows); len(f.rows) == 0 {
			return false
		}
	}
	return true
}

// resize returns a slice of length n with arbitrary contents, reusing s if it can.
func resize[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }

// extend appends zero values until s has length n.
func extend[T any](s []T, n int) []T { return append(s, make([]T, n-len(s))...) }

// bit lets a loop count without a branch, which would be mispredicted for about every other row.
func bit(b bool) int {
	if b {
		return 1
	}
	return 0
}
