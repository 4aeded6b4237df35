package crosscheck

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"weir/topology/sheet/detect"
	"weir/topology/sheet/join"
	"weir/topology/vocabulary"
)

// Limits on what is kept of the tables.
const (
	sampleBytes = 16 << 20 // for all tables together
	sampleRows  = 10_000   // for each table
	maxColumns  = 300      // later ones are only looked at if a mapping reads them
)

// table is a sample of the rows that a table's main mapping takes: its orders, lines or payments.
type table struct {
	isIDOpen bool // the detector asks for the order id, so the mapping's is provisional
	isLog    bool // if so, the sample has one record of each order

	Table
	set     *Tables
	m       join.Mapping
	shape   string // equal for tables with the same header
	columns []*column
	byName  map[string]*column
	rows    [][]string
	orders  [][]int // positions in rows
	total   int     // rows that the mapping takes
	scale   float64 // rows of the table for each one of the sample

	refunds *table // the rows that another mapping reads as refunds, if it dates them as the orders; or nil

	allAmounts []*column // a cache
}

// newTable returns nil if the table has no rows to check.
func newTable(from Table, set *Tables) *table {
	i := slices.IndexFunc(from.Mappings, func(m join.Mapping) bool {
		return slices.Contains([]string{"", join.Orders, join.Lines, join.Payments, join.Refunds}, m.Rows)
	})
	if i < 0 {
		return nil
	}
	t := &table{Table: from, set: set, m: from.Mappings[i], shape: strings.Join(from.Header, "\x00"),
		byName: map[string]*column{}}
	t.m.Rows = cmp.Or(t.m.Rows, join.Orders)
	if from.IsGuess && t.m.Columns["total"] != "" { // the total may still lack a part that is read beside it
		t.m.Columns = maps.Clone(t.m.Columns)
		maps.DeleteFunc(t.m.Columns, func(field, _ string) bool {
			return vocabulary.HasAny([]string{field}, "shipping tax discount")
		})
	}
	read := t.m.Reads(from.Header)
	t.isLog = t.m.IsLog()
	if t.isLog {
		t.m.Columns = maps.Clone(t.m.Columns)
		t.m.Columns["created_at"] = cmp.Or(t.m.Columns["created_at"], t.m.Columns["time"])
	}
	for _, m := range slices.Concat(from.Mappings[:i], from.Mappings[i+1:]) {
		read = append(read, m.Reads(from.Header)...)
	}
	for i, name := range from.Header {
		if isRead := slices.Contains(read, name); isRead || i < maxColumns {
			c := newColumn(t, name, i, isRead)
			t.columns, t.byName[name] = append(t.columns, c), c
		}
	}
	return t
}

func (t *table) column(name string) *column { return t.byName[name] }

// field returns the column that a field comes from, or nil if it has none or is made of several.
func (t *table) field(name string) *column { return t.column(t.m.Columns[name]) }

// sources returns the columns of a source such as "{Date} {Time} | Date", from the first alternative.
func (t *table) sources(field string) (found []*column) {
	if c := t.field(field); c != nil {
		return []*column{c}
	}
	first, _, _ := strings.Cut(t.m.Columns[field], " | ")
	for name := range strings.FieldsFuncSeq(first, func(r rune) bool { return r == '{' || r == '}' }) {
		if c := t.column(name); c != nil {
			found = append(found, c)
		}
	}
	return found
}

// takes reports whether a mapping takes a row. It takes none if that depends on a preset's computed column.
func (t *table) takes(m *join.Mapping, cells []string) bool {
	for name, values := range m.Where {
		if c := t.column(name); c == nil || !join.Matches(values, cells[c.index]) {
			return false
		}
	}
	for name, values := range m.Except {
		if c := t.column(name); c != nil && join.Matches(values, cells[c.index]) {
			return false
		}
	}
	return true
}

// sample narrows the detector's sample to the orders that the checks keep, or else draws them from the file.
func (t *table) sample(ctx context.Context, budget int) error {
	ids := t.sources("order_key")
	if ids == nil {
		ids = t.sources("order_id")
	}
	draw := detect.Draw{Rows: sampleRows, Bytes: budget}
	for _, c := range ids {
		draw.IDs = append(draw.IDs, c.index)
	}
	if len(t.m.Where)+len(t.m.Except) > 0 {
		draw.Takes = func(cells []string) bool { return t.takes(&t.m, cells) }
	}
	s, err := draw.From(ctx, t.Table.Table, t.Sample)
	if err != nil {
		return err
	}
	for _, c := range t.columns {
		c.labels = s.Labels(c.index)
	}
	t.Sample, t.rows, t.total = s, s.Rows, s.Total
	t.scale = float64(t.total) / float64(max(1, len(t.rows)))
	t.orders = t.groups(s.Order)
	if t.isLog {
		t.keepOneRecord()
	}
	return nil
}

// keepOneRecord keeps the first record of each order that has an amount, since the others would look like its lines.
func (t *table) keepOneRecord() {
	at, amount := t.chosen("time"), t.chosen(t.amountField())
	var kept [][]string
	for n, rows := range t.orders {
		first := rows[max(0, slices.IndexFunc(rows, func(i int) bool { return amount.cell(i) != "" }))]
		t.orders[n] = nil
		for _, i := range rows {
			if i == first || at.cell(i) == at.cell(first) && t.field("items.product_id").varies([]int{i, first}) {
				t.orders[n], kept = append(t.orders[n], len(kept)), append(kept, t.rows[i])
			}
		}
	}
	t.rows = kept
	for _, c := range t.columns {
		c.numbers, c.times = nil, nil
	}
	t.allAmounts = nil
}

// sampleRefunds samples the refunds among a guess's orders, if they take their time from the orders' column.
func (t *table) sampleRefunds(ctx context.Context, budget int) error {
	for _, m := range t.Mappings {
		if at := m.Columns["time"]; t.IsGuess && m.Rows == join.Refunds && at != "" && at == t.m.Columns["created_at"] &&
			m.Columns["credited_at"] == "" {
			t.refunds = newTable(Table{t.Table.Table, []join.Mapping{m}, true, nil}, t.set)
			return t.refunds.sample(ctx, budget)
		}
	}
	return nil
}

// groups returns the positions of the rows that have the same key, in the order of the table.
func (t *table) groups(key func(row int) string) (sets [][]int) {
	places := map[string]int{}
	for i := range t.rows {
		k := key(i)
		at, ok := places[k]
		if !ok {
			at, places[k], sets = len(sets), len(sets), append(sets, nil)
		}
		sets[at] = append(sets[at], i)
	}
	return sets
}
