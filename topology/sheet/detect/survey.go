package detect

import (
	"cmp"
	"context"
	"hash/fnv"
	"math"
	"regexp"
	"slices"
	"strings"

	"weir/topology/event/infer"
	"weir/topology/sheet"
)

// Limits on what is kept of the tables.
const (
	sampleBytes = 48 << 20 // for all tables together
	sampleRows  = 20_000   // for each table
	maxValues   = 100      // distinct values of a column
	maxValue    = 100      // bytes; a longer cell is neither a status, a time nor an amount
	sketchSize  = 512      // hashes of a column
	maxDates    = 4000     // distinct dates of a column
	patience    = 200      // values after which a column that mostly isn't times or amounts is no longer tried as such
)

// table is what is known of a table, and what has been decided about it.
type table struct {
	*Reading
	words   words // of its name
	columns []*column
	sample  [][]string // the rows of Sample: whole orders, once the order id is known
	budget  int        // bytes for the sample

	kind   string             // one of join's kinds of rows, or "" if the table isn't mapped
	fields map[string]*column // the columns of ids, times and other plain fields
	given  map[string]string  // the user's sources, by field
	orders [][][]string       // the sample's orders that have several rows
	money  amounts
	log    *log   // nil unless the rows are the records of one
	prices *table // the products that have the prices of this table's lines

	accepted []string // see Answers.Accept

	isForeign bool // it is left out because it holds no sales
	questions []Question
}

// column holds facts about all cells of a column.
type column struct {
	name    string
	title   string
	index   int
	words   words
	filled  int64
	first   string           // the first value
	values  map[string]int64 // counts of the first distinct values
	hashes  []uint64         // the smallest hashes of the distinct values, sorted
	rounded string           // a value such as 5.01E+15, which a spreadsheet has made of a long number
	clocks  int64            // values that are only a time of day
	times   readings
	numbers readings

	isNoTime, isCode bool // further values needn't be tried as times, or as numbers
	hasIDs           bool // the rows have order ids, so reading the column as a status changes no id

	dates      map[string]date   // a cache
	withClock  int64             // times that have a time of day
	days       map[[2]int64]bool // dates that depend on the order, as day numbers in each order
	fixed      int64             // times that need no order, such as 2024-11-13
	fixedLate  int64             // those of them after the 12th
	fractions  int64             // numbers that have a decimal mark or a thousands separator
	currencies map[string]bool   // the symbols and codes beside the numbers
}

// readings counts how a column's values read in two notations, such as day-first and month-first.
type readings struct {
	read, failed int64
	bad          string   // the first value that reads in neither
	only         [2]int64 // values that read in just one
	proof        [2]string
	open         string // the first value that reads in both, with different results
}

// add records a value, given whether it reads in each notation and whether the results are the same.
func (r *readings) add(value string, first, second, same bool) {
	switch {
	case !first && !second:
		r.failed++
		r.bad = cmp.Or(r.bad, value)
		return
	case first != second:
		i := 0
		if second {
			i = 1
		}
		r.only[i]++
		r.proof[i] = cmp.Or(r.proof[i], value)
	case !same:
		r.open = cmp.Or(r.open, value)
	}
	r.read++
}

// likelier returns the notation that more values need: 0 or 1.
func (r *readings) likelier() int {
	return max(0, cmp.Compare(r.only[1], r.only[0]))
}

func (r *readings) isHopeless() bool { return r.failed > patience && r.failed > r.read }

// isUsual reports whether most values read. The others are join's to report.
func (r *readings) isUsual() bool { return r.read > r.failed }

// survey reads all rows of a table, and keeps the first ones as the sample.
func survey(ctx context.Context, r *Reading, budget int) (*table, error) {
	t := &table{Reading: r, budget: budget, words: wordsOf(baseName(r.Table.Name)), fields: map[string]*column{}}
	for i, name := range r.Table.Header {
		title := Title(r.Table, i)
		t.columns = append(t.columns, &column{name: name, title: title, index: i, words: wordsOf(title),
			dates: map[string]date{}, days: map[[2]int64]bool{}, currencies: map[string]bool{}})
	}
	s, room := new(Sample), budget
	err := s.read(ctx, r.Table, func(cells []string) {
		if room > 0 && len(s.Rows) < sampleRows {
			s.Rows, s.numbers = append(s.Rows, copyOf(cells)), append(s.numbers, s.Total)
		}
		for i, cell := range cells {
			t.columns[i].add(cell)
			room -= len(cutOff(cell)) + 16
		}
	})
	for i, c := range t.columns {
		c.values = s.counts[i].values
	}
	t.Sample, t.sample, t.Rows = s, s.Rows, int64(s.Total)
	return t, err
}

// Title returns the words that describe a column. It leaves out an object that only wraps the record, as payload does
// in payload.order_id, unless another column has the rest for its name.
func Title(t *sheet.Table, column int) string {
	title := t.Title(column)
	for {
		wrapper, rest, ok := strings.Cut(title, ".")
		if !ok || rest == "" || !infer.IsWrapper(wrapper) || slices.Contains(t.Header, rest) {
			return title
		}
		title = rest
	}
}

// baseName returns the name of a table's sheet, or else of its file.
func baseName(name string) string { return name[strings.LastIndexAny(name, `!/\`)+1:] }

// group finds the orders that have several rows. If the sample isn't the whole table, it first draws whole orders.
func (t *table) group(ctx context.Context) error {
	id := t.fields["order_id"]
	if id == nil {
		return nil
	}
	if int64(len(t.sample)) < t.Rows {
		s, err := Draw{IDs: []int{id.index}, Rows: sampleRows, Bytes: t.budget}.From(ctx, t.Table, nil)
		if err != nil {
			return err
		}
		t.Sample, t.sample = s, s.Rows
	}
	t.orders = groups(t.sample, id)
	return nil
}

// groups returns the sets of two or more rows that agree in the columns. A row whose first column is empty is in none.
func groups(rows [][]string, by ...*column) (sets [][][]string) {
	places := map[string]int{}
	for _, row := range rows {
		if by[0].of(row) == "" {
			continue
		}
		key := ""
		for _, c := range by {
			key += c.of(row) + "\x00"
		}
		i, ok := places[key]
		if !ok {
			i, places[key], sets = len(sets), len(sets), append(sets, nil)
		}
		sets[i] = append(sets[i], row)
	}
	return slices.DeleteFunc(sets, func(rows [][]string) bool { return len(rows) < 2 })
}

// share returns the fraction of the items that pass the test, or 0 if there are none.
func share[T any](items []T, test func(T) bool) float64 {
	n := 0
	for _, item := range items {
		if test(item) {
			n++
		}
	}
	return float64(n) / float64(max(1, len(items)))
}

// of returns the column's cell in a row. A column that is nil or not in the table has only empty cells.
func (c *column) of(row []string) string {
	if c == nil || c.index < 0 {
		return ""
	}
	return row[c.index]
}

// varies reports whether the rows have different values in the column. Empty cells don't count.
func (c *column) varies(rows [][]string) bool {
	first := ""
	return slices.ContainsFunc(rows, func(row []string) bool {
		first = cmp.Or(first, c.of(row))
		return c.of(row) != "" && c.of(row) != first
	})
}

var clockTime = regexp.MustCompile(`^\d\d?:\d\d(:\d\d(\.\d+)?)? ?([aApP][mM])?( [A-Z]{2,5})?$`)

func (c *column) add(cell string) {
	if cell == "" {
		return
	}
	c.filled++
	c.addHash(hashOf(cell))
	if cell = cutOff(cell); c.first == "" {
		c.first = strings.Clone(cell)
	}
	if sheet.IsRoundedID(cell) {
		c.rounded = cell
	}
	if c.filled-c.clocks <= patience && clockTime.MatchString(cell) {
		c.clocks++
		return
	}
	if c.filled == patience && c.numbers.isUsual() {
		sort, _ := nameOfMoney(c.words)
		c.isNoTime = !c.words.has(timeNames)
		c.isCode = sort == "" && c.words.has(numberWords)
	}
	if !c.times.isHopeless() && !c.isNoTime {
		c.addTime(cell)
	}
	if c.times.isHopeless() || c.isNoTime {
		c.dates = nil
	}
	if !c.numbers.isHopeless() && !c.isCode {
		c.addNumber(cell)
	}
}

// hashOf returns a well-mixed hash, so that the smallest hashes are a fair sample of consecutive ids too.
func hashOf(text string) uint64 {
	f := fnv.New64a()
	_, _ = f.Write([]byte(strings.TrimSuffix(text, ".0"))) // never fails
	h := f.Sum64()
	h = (h ^ h>>32) * 0x9e3779b97f4a7c15
	return (h ^ h>>29) * 0xbf58476d1ce4e5b9
}

func (c *column) addHash(h uint64) {
	if len(c.hashes) == sketchSize && h >= c.hashes[sketchSize-1] {
		return
	}
	if i, found := slices.BinarySearch(c.hashes, h); !found {
		c.hashes = slices.Insert(c.hashes[:min(len(c.hashes), sketchSize-1)], i, h)
	}
}

// limit returns the hash up to which c.hashes is complete.
func (c *column) limit() uint64 {
	if len(c.hashes) < sketchSize {
		return math.MaxUint64
	}
	return c.hashes[sketchSize-1]
}

// distinct returns the number of distinct values. Above sketchSize, it is an estimate with an error of about 5%.
func (c *column) distinct() float64 {
	return min(float64(c.filled), float64(len(c.hashes))*math.MaxUint64/float64(c.limit()))
}

// overlap estimates how many values two columns share, as a fraction of the column that has fewer.
func (c *column) overlap(other *column) float64 {
	if c == nil || other == nil {
		return 0
	}
	return max(c.shareIn(other), other.shareIn(c))
}

// shareIn estimates which fraction of a column's values another column has too.
func (c *column) shareIn(other *column) float64 {
	n, _ := slices.BinarySearch(c.hashes, other.limit())
	return share(c.hashes[:n], func(h uint64) bool { _, found := slices.BinarySearch(other.hashes, h); return found })
}

// mostly reports whether at least 80% of the counted values pass the test.
func (c *column) mostly(test func(value string) bool) bool {
	all := c.count(func(string) bool { return true })
	return all > 0 && c.count(test)*5 >= all*4
}

// count returns the number of counted values that pass the test.
func (c *column) count(test func(value string) bool) (passed int64) {
	for value, n := range c.values {
		if test(value) {
			passed += n
		}
	}
	return passed
}
