package crosscheck

import (
	"cmp"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/topology/event"
	"weir/topology/sheet"
	"weir/topology/sheet/detect"
	"weir/topology/vocabulary"
)

// column is a column of the sample. A nil column has only empty cells.
type column struct {
	t       *table
	name    string
	index   int // in the header
	at      int // in the table's columns
	words   []string
	meaning string // see detect.Meaning
	isRead  bool
	labels  map[string]int // rows of the whole table by value; nil if there are too many values

	numbers      []float64 // NaN for a cell that has none; nil until they are needed
	hasFractions bool
	times        []event.UnixMilli // nil until they are needed
}

// namedRate matches the rate in a name such as "Tax 5%", whose cells are amounts.
var namedRate = regexp.MustCompile(`\d+(?:[.,]\d+)?\s*%`)

func newColumn(t *table, name string, index int, isRead bool) *column {
	title := detect.Title(t.Table.Table, index)
	if bare := namedRate.ReplaceAllString(title, " "); detect.Meaning(bare) == "tax" {
		title = bare
	}
	c := &column{t: t, name: name, index: index, at: len(t.columns), words: vocabulary.Translate(title),
		meaning: detect.Meaning(title), isRead: isRead}
	switch {
	case c.says("plus") && c.says("price amount subtotal"):
		c.meaning = "total"
	case slices.Contains([]string{"", "cost", "total", "price"}, c.meaning) && c.says(carriage):
		c.meaning = "shipping"
	}
	return c
}

// commonLabels returns the values of a column that has few, the most common first.
func (c *column) commonLabels() []string {
	return slices.SortedFunc(maps.Keys(c.labels), func(a, b string) int {
		return cmp.Or(c.labels[b]-c.labels[a], strings.Compare(a, b))
	})
}

// hasOnly reports whether all of the words are in the list.
func hasOnly(words []string, list string) bool {
	listed := strings.Fields(list)
	return !slices.ContainsFunc(words, func(word string) bool { return !slices.Contains(listed, word) })
}

// says reports whether the column's name has one of the words.
func (c *column) says(list string) bool { return vocabulary.HasAny(c.words, list) }

func (c *column) cell(row int) string {
	if c == nil {
		return ""
	}
	return c.t.rows[row][c.index]
}

// values returns the first distinct values.
func (c *column) values(limit int) (found []string) {
	seen := map[string]bool{"": true}
	for i := 0; i < len(c.t.rows) && len(found) < limit; i++ {
		if cell := c.cell(i); !seen[cell] {
			seen[cell], found = true, append(found, cell)
		}
	}
	return found
}

// mostly reports whether the column has values, and most of the first ones pass the test.
func (c *column) mostly(test func(cell string) bool) bool {
	values := c.values(30)
	return count(values, test)*2 > len(values)
}

// varies reports whether the rows have different values. Empty cells don't count.
func (c *column) varies(rows []int) bool {
	first := ""
	return slices.ContainsFunc(rows, func(i int) bool {
		first = cmp.Or(first, c.cell(i))
		return c.cell(i) != "" && c.cell(i) != first
	})
}

// parseNumber reads a cell with the mapping's decimal mark, or else with the other one. It returns NaN if neither fits.
func (t *table) parseNumber(cell string) float64 {
	mark := cmp.Or(t.m.DecimalMark, ".")[0]
	if t.IsWorkbook && !t.HasGroupedText && !strings.Contains(cell, ",") && strings.Count(cell, ".") == 1 {
		mark = '.'
	}
	for _, mark := range []byte{mark, '.' + ',' - mark} {
		if digits, _, ok := sheet.ParseNumber(cell, mark); ok {
			n, _ := strconv.ParseFloat(digits, 64)
			return n
		}
	}
	return math.NaN()
}

func (c *column) isNumeric() bool {
	values := c.values(30)
	return count(values, func(cell string) bool { return !math.IsNaN(c.t.parseNumber(cell)) })*3 >= max(1, len(values)*2)
}

// parsed returns the number in each row, or NaN.
func (c *column) parsed() []float64 {
	if c.numbers == nil {
		c.numbers = make([]float64, len(c.t.rows))
		for i := range c.numbers {
			n := c.t.parseNumber(c.cell(i))
			c.numbers[i], c.hasFractions = n, c.hasFractions || !math.IsNaN(n) && n != math.Trunc(n)
		}
	}
	return c.numbers
}

// number returns a row's number, or 0.
func (c *column) number(row int) float64 {
	if c == nil || math.IsNaN(c.parsed()[row]) {
		return 0
	}
	return c.numbers[row]
}

var dateOrders = map[string]event.DateOrder{"day-first": event.DayFirst, "month-first": event.MonthFirst,
	"year-first": event.YearFirst}

// parseTime reads a cell as a time in UTC, or returns 0. The checks allow a day, so the zone doesn't matter.
func (t *table) parseTime(cell, order string) event.UnixMilli {
	if cell == "" {
		return 0
	}
	at, _, _ := t.ParseTime(cell, event.Zone{Location: time.UTC, Order: cmp.Or(dateOrders[order], event.DayFirst)})
	if at <= day { // such as 1970-01-01 for "not set"
		return 0
	}
	return at
}

// midnight matches the time of day that databases add to a date, whatever zone follows it.
var midnight = regexp.MustCompile(`[ T]00:00(:00(\.0+)?)?($|[ Z+-])`)

// hasClock reports whether a row's time has a time of day.
func (c *column) hasClock(row int) bool {
	return c.time(row)%day != 0 && !midnight.MatchString(c.cell(row))
}

// time returns a row's time, or 0.
func (c *column) time(row int) event.UnixMilli {
	if c == nil {
		return 0
	}
	if c.times == nil {
		c.times = make([]event.UnixMilli, len(c.t.rows))
		for i := range c.times {
			c.times[i] = c.t.parseTime(c.cell(i), c.t.m.DateOrder)
		}
	}
	return c.times[row]
}

// isTime reports whether the column has times. Numbers count only if its name says so.
func (c *column) isTime() bool {
	return c.mostly(func(cell string) bool { return c.t.parseTime(cell, c.t.m.DateOrder) != 0 }) &&
		(!c.isNumeric() || c.says("date time timestamp datetime ts at on created day"))
}
