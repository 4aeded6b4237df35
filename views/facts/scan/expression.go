package scan

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"unsafe"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/event"
	"weir/views/facts"
	"weir/views/query"
)

// node is a checked expression on the columns of a frame.
type node = expr.Node[*column]

// maxNodes limits the operators and values in all expressions of a query, because each is evaluated for every row.
const maxNodes = 1000

// check checks an expression, and binds the columns that it reads.
func (f *frame) check(param, source string) (*node, error) {
	checker := expr.Checker[*column]{Zone: f.zone, Bind: func(e *node) error { return f.bind(param, e) },
		Verify: func(e *node) error { return expr.Normalize(e, (*column).constant) }}
	e, err := checker.Parse(source)
	if err != nil {
		return nil, invalid(param, "%v", expr.Located(source, err))
	}

	f.nodes += checker.Nodes
	if f.nodes > maxNodes {
		return nil, invalid(param, "the query's expressions have more than %d operators and values", maxNodes)
	}
	return e, nil
}

// bind binds a field of an expression, which may also have its name in metrics, such as order.first_total.
func (f *frame) bind(param string, e *node) (err error) {
	if e.Binding, err = f.named(param, f.columnFor(e.Str)); err != nil {
		refusal, _ := query.IsParam(err)
		unknown := &expr.Error{At: e.At, Message: refusal.Detail, Name: e.Str}
		if strings.Contains(refusal.Detail, "did you mean") || strings.Contains(refusal.Detail, " instead") {
			unknown.Similar = refusal.Detail
		}
		return unknown
	}
	e.Type = e.Binding.Kind.Type()
	return nil
}

// columnFor returns the column for a name. If only another table has it, named can then say so. But a column of this
// table never stands in for another table's: on items, dispatched_at is the line's, and not order.dispatched_at.
func (f *frame) columnFor(name string) string {
	schema, table := f.src.Schema(), f.read.Table
	if HasField(schema, table, name) {
		return name
	}
	elsewhere := field.ColumnFor(name, ^table.Bit())
	if HasField(schema, table, elsewhere) && elsewhere != facts.CreatedAt {
		elsewhere = ""
	}
	return cmp.Or(field.ColumnFor(name, table.Bit()), elsewhere, name)
}

// constant returns a string that is compared with the column as the column has it.
func (c *column) constant(text string) (string, error) {
	if c.names == nil {
		return field.Constant(field.InputOf(c.Name), text)
	}
	n, ok := c.names.parse(text)
	if !ok {
		return "", fmt.Errorf("invalid value %.64q for %s (examples: %s)", text, c.Name, c.names.examples)
	}
	return c.names.format(n), nil
}

// rowReader evaluates expressions for the rows of a frame's current block.
type rowReader struct {
	expr.Filter[*column, int32]
	loads []func() // each fetches a column of the block
}

func (f *frame) newRowReader() *rowReader {
	r := new(rowReader)
	r.NumberField, r.TextField = r.number, r.text
	r.Exponent = func() func(int32) (int, bool) {
		currency := r.text(f.stored(facts.Currency))
		return func(row int32) (int, bool) { return event.Exponent(currency(row)) }
	}
	return r
}

// load prepares the reader for the current block.
func (r *rowReader) load() {
	for _, load := range r.loads {
		load()
	}
}

func (r *rowReader) number(c *column) expr.NumberFunc[int32] {
	if c.Kind == facts.Flag {
		text := r.text(c)
		return func(row int32) (float64, bool) {
			s := text(row)
			return float64(bit(s == "true")), s != ""
		}
	}

	scale, bound := math.Pow10(c.Decimals), c.bound()
	integer := r.integer(c)
	return func(row int32) (float64, bool) {
		n := integer(row)
		return float64(n) / scale, n > -bound && n < bound
	}
}

// bound returns the magnitude from which an expression takes the column's integers for unknown. Those with decimals
// were made from floats, so they lose nothing.
func (c *column) bound() int64 {
	if c.Decimals > 0 {
		return highest
	}
	return expr.MaxInteger
}

func (r *rowReader) integer(c *column) func(int32) int64 {
	r.loads = append(r.loads, func() { c.loaded = facts.Vector{Numbers: c.numbers()} })
	return func(row int32) int64 { return c.loaded.Numbers[row] }
}

// text binds a column of strings. They are only valid while the block is.
func (r *rowReader) text(c *column) func(int32) string {
	if c.names != nil {
		integer := r.integer(c)
		return func(row int32) string {
			if n := integer(row); n != facts.Missing {
				return c.names.format(n)
			}
			return ""
		}
	}

	r.loads = append(r.loads, func() { c.loaded = *c.text() })
	return func(row int32) string {
		entry := c.loaded.Entry(c.loaded.Codes[row])
		return unsafe.String(unsafe.SliceData(entry), len(entry))
	}
}

// holds returns the filter for a condition.
func (f *frame) holds(param, source string) (filter, error) {
	e, err := f.check(param, source)
	if err != nil {
		return filter{}, err
	}
	if err := e.Require(expr.Bool); err != nil {
		return filter{}, invalid(param, "invalid condition %.64q: %v (examples: country:DE, total >= 100 and not paid)",
			source, err)
	}

	reader := f.newRowReader()
	test := reader.Condition(e)
	return filter{sql: func(s *statement) string { return s.rows().condition(e) }, keep: func(rows []int32) []int32 {
		reader.load()
		return slices.DeleteFunc(rows, func(row int32) bool { return test(row) != expr.True })
	}}, nil
}

// expression binds the column that an expression computes.
func (f *frame) expression(param, source string) (*column, error) {
	key := "=" + source
	if c := f.columns[key]; c != nil {
		return c, nil
	}
	e, err := f.check(param, source)
	if err != nil {
		return nil, err
	}
	if e.Op == expr.OpField {
		return e.Binding, nil
	}

	def, reader := facts.Column{Name: key, Kind: facts.KindOf(e.Type)}, f.newRowReader()
	if def.Kind.IsText() {
		f.columns[key] = f.texts(def, e, reader)
		return f.columns[key], nil
	}
	if !e.IsWhole(func(c *column) bool { return c.Decimals == 0 }) {
		def.Decimals = expr.Decimals
	}
	scale := math.Pow10(def.Decimals)
	integer := reader.Integer(e, scale)
	sql := func(s *statement) string { return s.rows().integer(e, scale) }
	return f.computed(key, def, sql, func(out []int64) {
		reader.load()
		for _, row := range f.rows {
			n, isKnown := integer(row)
			out[row] = n
			if !isKnown {
				out[row] = facts.Missing
			}
		}
	}), nil
}

// texts returns the column for an expression that is a string or a condition.
func (f *frame) texts(def facts.Column, e *node, reader *rowReader) *column {
	c := &column{Column: def, sql: func(s *statement) string { return s.rows().label(e) }}
	label, filled := reader.Label(e), 0

	c.text = func() *facts.Vector {
		if filled == f.blocks && c.rewritten != nil {
			return c.rewritten
		}
		reader.load()
		out, codes := &facts.Vector{Codes: make([]int32, f.size), Offsets: []uint32{0}}, map[string]int32{}
		for _, row := range f.rows {
			text := label(row)
			code, isKnown := codes[text]
			if !isKnown {
				code = int32(len(codes))
				codes[text] = code
				out.Data = append(out.Data, text...)
				out.Offsets = append(out.Offsets, uint32(len(out.Data)))
			}
			out.Codes[row] = code
		}
		filled, c.rewritten = f.blocks, out
		return out
	}
	return c
}

// KindOf returns the kind of a table's field or of an expression on it, or "" if it is invalid.
func KindOf(schema *facts.Schema, t facts.Table, text string) facts.Kind {
	if i := schema.Index(t, text); i >= 0 {
		return schema.Columns[t][i].Kind
	}
	f, err := newFrame(widened{schema: schema}, facts.Query{Table: t}, 0)
	if err != nil || text == "" {
		return ""
	}
	c, err := f.field("", text)
	if err != nil {
		return ""
	}
	return c.Kind
}
