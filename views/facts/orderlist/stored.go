package orderlist

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/views/facts"
	"weir/views/facts/firstpage"
)

// List does what Index.List does, by scanning a table of orders that has the columns.
func (c *Columns) List(ctx context.Context, source facts.Source, f *Filter, after *Key, limit int, rows Rows,
	each func(id string, o *table.Order),
) (Result, error) {
	keys, total, err := c.page(ctx, source, f, after, limit+1)
	if err != nil {
		return Result{}, err
	}
	return f.readPage(ctx, keys, total, limit, rows, each)
}

// page is like scan, but keeps the first page of a plain list, and then reads only the orders that have changed.
func (c *Columns) page(ctx context.Context, source facts.Source, f *Filter, after *Key, limit int) ([]Key, int, error) {
	scan := func(source facts.Source, n int) ([]Key, int, error) { return c.scan(ctx, source, f, after, n) }
	if after != nil || f.ranking != nil {
		return scan(source, limit)
	}
	named := *f
	named.fields = nil // they are the same in all filters
	return c.pages.Get(source, firstpage.List[Key]{Name: fmt.Sprintf("%d %#v", limit, named), Length: limit,
		Compare: Key.compare, Scan: scan})
}

// scan counts the orders that pass the filter, and returns up to limit of them that follow the key, if there is one.
func (c *Columns) scan(ctx context.Context, source facts.Source, f *Filter, after *Key, limit int) (
	keys []Key, total int, err error,
) {
	if db, ok := source.(database); ok {
		return c.query(ctx, db, f, after, limit)
	}
	s, ranking := c.newBlockFilter(f), cmp.Or(f.ranking, new(Ranking))
	var totals, currencies int
	if f.ranking != nil {
		totals, currencies = s.need("total"), s.need(facts.Currency)
	}
	ranking.Start(after, limit)
	read := facts.Read{Table: facts.Orders, Columns: s.columns, Time: facts.CreatedAt,
		Period: facts.Period{From: max(f.created.from, 0), To: f.created.to}}
	err = source.Scan(ctx, read, func(b *facts.Block) error {
		s.start(b)
		for i := range b.Rows {
			row := b.Rows[len(b.Rows)-1-i]
			if ranking.Ascending { // the sooner the page is found, the fewer keys are copied
				row = b.Rows[i]
			}
			if !s.passes(row) {
				continue
			}
			// This is Ranking.Add, but it doesn't touch what most orders don't need.
			ranking.orders++
			created, group, value := s.number(createdVector, row), "", int64(0)
			if f.ranking != nil {
				group, value = ranking.addTotal(created, s.number(totals, row), s.text(currencies, row))
			}
			if created >= ranking.oldest {
				position := uint8(s.number(bitsVector, row) >> positionShift)
				ranking.offer(s.text(idVector, row), Key{Created: created, Position: position, Group: group, Total: value})
			}
		}
		return ctx.Err()
	})
	return ranking.Keys(), ranking.orders, err
}

// blockFilter is a filter, prepared for one scan of stored orders.
type blockFilter struct {
	*Filter
	columns                []string
	ages, times, customers int // indexes of the columns that only some filters need
	numbers                int
	clauses                [][]blockClause
	tests                  []*blockTest // of all clauses
	part, numberPart       []byte
	vectors                []facts.Vector
}

// The indexes of the columns that every scan reads.
const idVector, createdVector, bitsVector = 0, 1, 2

type blockClause struct {
	byScope [field.OfItem + 1][]*blockTest
	during  period
}

// blockTest is a metric.Test on a column. It tests each entry of a block's dictionary at most once.
type blockTest struct {
	vector         int
	values         []string // as the column has them
	negate, isList bool
	ranges         [][2]int32 // by code: the entry's part of passing, or zeros if it hasn't been tested
	passing        []int32    // positions in lists; the first is unused
}

func (c *Columns) newBlockFilter(f *Filter) *blockFilter {
	s := &blockFilter{Filter: f, columns: []string{facts.OrderID, facts.CreatedAt, bitsColumn}, part: []byte(f.partOfID)}
	if f.outcomes != nil {
		s.ages = s.need(ageColumn)
	}
	if part := f.partOfNumber(); part != "" && facts.IsBuiltIn(facts.OrderNumber) {
		s.numberPart, s.numbers = []byte(part), s.need(facts.OrderNumber)
	}
	if f.customer != "" {
		s.customers = s.need("customer_id")
	}
	for _, either := range f.all {
		clauses := make([]blockClause, len(either))
		for i, cl := range either {
			if clauses[i].during = cl.during; cl.during != always {
				s.times = s.need(timesColumn)
			}
			for _, t := range cl.tests {
				clauses[i].byScope[t.Scope] = append(clauses[i].byScope[t.Scope], s.addTest(c, t))
			}
		}
		s.clauses = append(s.clauses, clauses)
	}
	return s
}

func (s *blockFilter) addTest(c *Columns, t metric.Test) *blockTest {
	name, isList := c.columnOf(t.Name, t.Scope)
	test := &blockTest{vector: s.need(name), negate: t.Negate, isList: isList}
	for _, v := range t.Values {
		if isList {
			v = listValue(v)
		}
		test.values = append(test.values, v)
	}
	s.tests = append(s.tests, test)
	return test
}

// need makes the scan read a column, and returns its index.
func (s *blockFilter) need(column string) int {
	if !slices.Contains(s.columns, column) {
		s.columns = append(s.columns, column)
	}
	return slices.Index(s.columns, column)
}

func (s *blockFilter) start(b *facts.Block) {
	s.vectors = b.Vectors
	for _, t := range s.tests {
		t.ranges = append(t.ranges[:0], make([][2]int32, b.Vectors[t.vector].Entries())...)
		t.passing = append(t.passing[:0], 0)
	}
}

func (s *blockFilter) number(vector int, row int32) int64 { return s.vectors[vector].Numbers[row] }

func (s *blockFilter) text(vector int, row int32) []byte {
	v := &s.vectors[vector]
	return v.Entry(v.Codes[row])
}

// passes decides from a stored row what Filter.matches decides from the order.
func (s *blockFilter) passes(row int32) bool {
	created, stored := s.number(createdVector, row), s.number(bitsVector, row)
	bits := uint32(stored)
	if stored == facts.Missing || !s.created.has(created) || bits&s.states != s.states || !s.hasStatus(bits) ||
		s.searches() && !s.isFound(row) {
		return false
	}
	if s.outcomes != nil {
		var agesFrom uint32
		if age := s.number(s.ages, row); age != facts.Missing {
			agesFrom = uint32(created/1000 + age)
		}
		if !slices.Contains(s.outcomes, outcomeOf(bits, agesFrom, &s.maturity)) {
			return false
		}
	}
	for _, either := range s.clauses {
		if !s.meetsAny(either, row) {
			return false
		}
	}
	return true
}

func (s *blockFilter) isFound(row int32) bool {
	return len(s.part) > 0 && bytes.Contains(s.text(idVector, row), s.part) ||
		len(s.numberPart) > 0 && bytes.Contains(s.text(s.numbers, row), s.numberPart) ||
		s.customer != "" && string(s.text(s.customers, row)) == s.customer
}

func (s *blockFilter) meetsAny(either []blockClause, row int32) bool {
	for i := range either {
		if c := &either[i]; s.hasOne(c.byScope[field.OfOrder], row, always) &&
			s.hasOne(c.byScope[field.OfItem], row, always) && s.hasOne(c.byScope[field.OfEvent], row, c.during) {
			return true
		}
	}
	return false
}

// hasOne reports whether the same item or event passes all the tests.
func (s *blockFilter) hasOne(tests []*blockTest, row int32, during period) bool {
	if len(tests) == 0 {
		return true
	}
	for _, position := range tests[0].positions(s.vectors, row) {
		fails := func(t *blockTest) bool { return !slices.Contains(t.positions(s.vectors, row), position) }
		if !slices.ContainsFunc(tests[1:], fails) && (during == always || during.has(s.eventTime(row, position))) {
			return true
		}
	}
	return false
}

// eventTime returns when one of an order's events happened, rounded down to a second.
func (s *blockFilter) eventTime(row, position int32) int64 {
	list := s.text(s.times, row)
	for ; position > 0; list = list[1:] {
		if list[0] == separator[0] {
			position--
		}
	}
	var seconds int
	if end := bytes.IndexByte(list, separator[0]); end > 0 {
		seconds, _ = strconv.Atoi(string(list[:end])) // Cells wrote it
	}
	return 1000 * (s.number(createdVector, row)/1000 + int64(seconds))
}

// positions returns which values of a row's list pass the test. A plain value counts as a list of one.
func (t *blockTest) positions(vectors []facts.Vector, row int32) []int32 {
	v := &vectors[t.vector]
	r := &t.ranges[v.Codes[row]]
	if r[0] == 0 {
		r[0] = int32(len(t.passing))
		t.testEntry(v.Entry(v.Codes[row]))
		r[1] = int32(len(t.passing))
	}
	return t.passing[r[0]:r[1]]
}

func (t *blockTest) testEntry(entry []byte) {
	test := func(position int32, value []byte) {
		if slices.ContainsFunc(t.values, func(v string) bool { return v == string(value) }) != t.negate {
			t.passing = append(t.passing, position)
		}
	}
	switch {
	case t.isList:
		for position := int32(0); len(entry) > 0; position++ {
			end := bytes.IndexByte(entry, separator[0])
			test(position, entry[:end])
			entry = entry[end+1:]
		}
	case len(entry) == 0 || len(entry) > metric.MaxLabelBytes: // a label spells these differently
		test(0, []byte(metric.Is("", field.OfOrder, string(entry)).Values[0]))
	default:
		test(0, entry)
	}
}
