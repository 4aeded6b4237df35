package scan

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"weir/views/internal/facts"
	"weir/views/query"
)

// Database is a source that runs ClickHouse's SQL, so that only results cross the network. It isn't a snapshot: each
// statement sees at least the rows that Extent describes, and may see later changes.
type Database interface {
	facts.Source
	// Rows returns a query for a table's current rows, with the read's columns as c0, c1 and so on, and OrderColumn. It
	// may leave out orders that have no row in the read's period.
	Rows(facts.Read) string
	// Select runs a query whose parameters are arrays of strings, and passes its result to read in the format RowBinary.
	Select(ctx context.Context, sql string, params map[string][]string, read func(io.Reader) error) error
}

// OrderColumn has the same value in all rows of an order, and only in those.
const OrderColumn = "order_key"

// The errors of Database.Select after which a query may be repeated in another form.
var (
	ErrMemory = invalid("from", "the query needs more memory than ClickHouse may use for it; "+
		"use a shorter range, a longer window, a filter, or fewer fields")
	ErrThrown = errors.New("the condition of throwIf was true")
)

var errChanging = &query.NotReadyError{Table: "facts", Why: "orders of new days or currencies keep arriving"}

// maxTries limits how often a query is repeated with more exchange rates, or with estimated quantiles.
const maxTries = 5

// runIn lets the database aggregate, sort and limit the groups.
func (p *plan) runIn(ctx context.Context, db Database) (facts.Result, error) {
	var rates *rateTable
	if p.converter != nil {
		rates = &rateTable{converter: p.converter}
	}
	for range maxTries {
		a := &aggregation{statement: newStatement(p.frame, db), sketches: p.result.Approximate}
		a.rates = rates
		c, err := p.readGroups(ctx, a)
		switch {
		case errors.Is(err, ErrMemory) && !a.sketches && p.uses(facts.Quantile):
			p.result.Approximate = true
		case err != nil:
			return facts.Result{}, err
		case c.notLookedUp > 0:
			rates.extend(c.currencies, c.from, c.to)
		default:
			if out := p.result.Converted; out != nil {
				for _, code := range c.currencies {
					p.converter.noteMissing(code)
				}
				out.Count, out.Of, out.Missing = c.rows-c.leftOut, c.rows, p.converter.missing
			}
			p.result.Groups = p.ranking.groups()
			return p.result, nil
		}
	}
	return facts.Result{}, errChanging
}

// readGroups adds the groups that the database returns to the plan's ranking.
func (p *plan) readGroups(ctx context.Context, a *aggregation) (c conversion, err error) {
	sql, err := a.groups(p)
	if err != nil {
		return c, err
	}
	g := ranked{values: make([]float64, len(p.values))}
	p.result.Total = 0
	p.ranking.reset()
	err = a.eachRow(ctx, sql, func(r *rowReader) error {
		g.key = g.key[:0]
		for _, key := range p.keys {
			if key.text != nil {
				g.key = appendText(g.key, r.bytes())
			} else {
				g.key = appendNumber(g.key, r.integer())
			}
		}
		for i := range g.values {
			g.values[i] = math.Float64frombits(uint64(r.integer()))
		}
		if p.result.Total = int(r.integer()); a.rates != nil {
			c = readConversion(r)
		}
		return p.ranking.add(g)
	})
	return c, err
}

// listIn does what list does, in a database.
func (f *frame) listIn(ctx context.Context, db Database, after facts.Key, n int) (
	keys []facts.Key, total int, err error,
) {
	counter := newStatement(f, db)
	rows, err := counter.selectRows("1")
	if err != nil {
		return nil, 0, err
	}
	perOrder := ""
	if f.read.Table != facts.Orders {
		perOrder = " GROUP BY " + OrderColumn
	}
	count := "SELECT toInt64(count()) FROM (" + rows + perOrder + ")"

	s := newStatement(f, db)
	at, id := s.format("%s", f.stored(facts.CreatedAt)), s.format("%s", f.stored(facts.OrderID))
	s.filters = append(s.filters, filter{sql: sqlOf("%s <= %d AND (%[1]s < %[2]d OR %s < %s)", at, after.CreatedAt, id,
		s.text(after.ID))})
	if rows, err = s.selectRows(at, id); err != nil {
		return nil, 0, err
	}
	if perOrder != "" {
		rows += fmt.Sprintf("%s, %s, %s", perOrder, at, id)
	}
	err = s.eachRow(ctx, fmt.Sprintf("%s ORDER BY %s DESC, %s DESC LIMIT %d", rows, at, id, n), func(r *rowReader) error {
		keys = append(keys, facts.Key{CreatedAt: r.integer(), ID: r.text()})
		return nil
	})
	if err == nil {
		err = counter.eachRow(ctx, count, func(r *rowReader) error {
			total = int(r.integer())
			return nil
		})
	}
	return keys, max(total, len(keys)), err // orders may have been deleted in between
}

// streamRows is the size of the blocks that Stream makes.
const streamRows = 4096

// Stream does a Database's Scan. It reads only the orders that have a row in the period that passes the conditions.
// The rows of the orders table come in any order, so that the database needn't sort them.
func Stream(ctx context.Context, db Database, read facts.Read, each func(*facts.Block) error) error {
	q := facts.Query{Table: read.Table, Period: read.Period, Where: read.Where, Extra: true}
	if read.Period != (facts.Period{}) {
		q.Time = read.Time
	}
	f, err := newFrame(db, q, 0)
	if err != nil {
		return err
	}
	builder, err := f.src.Schema().NewBuilder(read.Table, read.Columns)
	if err != nil {
		return err
	}
	s := newStatement(f, db)
	sql, err := s.stream(read)
	if err != nil {
		return err
	}
	var order facts.Fact
	order.Rows[read.Table] = [][]facts.Cell{make([]facts.Cell, len(f.src.Schema().Columns[read.Table]))}
	cells, indexes := order.Rows[read.Table][0], make([]int, len(read.Columns))
	for i, name := range read.Columns {
		indexes[i] = f.src.Schema().Index(read.Table, name)
	}
	columns, block := f.src.Schema().Columns[read.Table], builder.Block()
	err = s.eachRow(ctx, sql, func(r *rowReader) error {
		if position := r.integer(); position == 0 && len(block.Rows) >= streamRows {
			if err := each(block); err != nil {
				return err
			}
			builder.Reset()
		}
		for _, i := range indexes {
			if columns[i].Kind.IsText() {
				cells[i].Text = r.text()
			} else {
				cells[i].Number = r.integer()
			}
		}
		builder.Add(&order)
		return nil
	})
	if err != nil || len(block.Rows) == 0 {
		return err
	}
	return each(block)
}

// stream returns the query for a scan. A row has its position, and then the read's columns.
func (s *statement) stream(read facts.Read) (string, error) {
	columns, end := []string{"toInt64(0)"}, ""
	if read.Table != facts.Orders {
		columns[0] = s.format("%s", s.stored(facts.Position))
		end = fmt.Sprintf(" ORDER BY %s, %s", OrderColumn, columns[0])
		matching, err := s.selectRows(OrderColumn)
		if err != nil {
			return "", err
		}
		s.filters, s.aliases = []filter{{sql: sqlOf("%s GLOBAL IN (%s)", OrderColumn, matching)}}, nil
	} else if read.Enough > 0 {
		end = fmt.Sprint(" LIMIT ", read.Enough)
	}
	for _, name := range read.Columns {
		columns = append(columns, s.format("%s", s.stored(name)))
	}
	sql, err := s.selectRows(columns...)
	return sql + end, err
}

// eachRow runs a query, and calls each for every row of the result.
func (s *statement) eachRow(ctx context.Context, sql string, each func(*rowReader) error) error {
	return s.db.Select(ctx, sql, s.params, func(body io.Reader) error {
		for r := (&rowReader{in: bufio.NewReader(body)}); ; {
			if _, err := r.in.Peek(1); errors.Is(err, io.EOF) {
				return nil
			}
			if err := each(r); r.err != nil {
				return fmt.Errorf("reading the result: %w", r.err)
			} else if err != nil {
				return err
			}
		}
	})
}

// rowReader reads values in the format RowBinary. It keeps the first error.
type rowReader struct {
	in     *bufio.Reader
	buffer []byte
	err    error
}

// maxValueBytes keeps a damaged length from becoming a huge allocation.
const maxValueBytes = 16 << 20

// next returns n bytes, which are valid until the next call.
func (r *rowReader) next(n int) []byte {
	if r.buffer = resize(r.buffer, n); r.err == nil {
		_, r.err = io.ReadFull(r.in, r.buffer)
	}
	return r.buffer
}

func (r *rowReader) integer() int64 { return int64(binary.LittleEndian.Uint64(r.next(8))) }

func (r *rowReader) length() int {
	var n uint64
	if r.err == nil {
		n, r.err = binary.ReadUvarint(r.in)
	}
	if n > maxValueBytes {
		n, r.err = 0, fmt.Errorf("a value has %d bytes", n)
	}
	return int(n)
}

func (r *rowReader) bytes() []byte { return r.next(r.length()) }

func (r *rowReader) text() string { return string(r.bytes()) }
