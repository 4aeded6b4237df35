package scan

import (
	"fmt"
	"math/bits"
	"time"

	"weir/internal/event"
	"weir/views/facts"
	"weir/views/query"
)

// windows finds the window around a time.
type windows = func(event.UnixMilli) query.Span

// calendar gives each window a value.
type calendar struct {
	around windows
	value  func(start time.Time) int64
	// cycle is 0 if the value is the window's start. Otherwise, it normally rises by 1 with each window, modulo cycle.
	cycle int64
}

// perWindow binds a column whose value depends only on the window that a time falls in. Calendar arithmetic is slow, so
// it caches windows by slices of time. A slice is shorter than a window, and so overlaps at most two.
func (f *frame) perWindow(key string, times *column, c calendar) *column {
	type known struct{ from, to, value int64 }
	var cache [1024][2]known
	sample := c.around(0)
	shift := uint(bits.Len64(uint64(sample.To-sample.From))-1) % 64
	sql := func(s *statement) string { return s.perWindow(times, c) }
	return f.computed(key+" of "+times.Name, facts.Column{Kind: facts.Time}, sql, func(out []int64) {
		in := times.numbers()
		for _, r := range f.rows {
			at := in[r]
			pair := &cache[uint64(at>>shift)%uint64(len(cache))]
			w := &pair[bit(uint64(at-pair[0].from) >= uint64(pair[0].to-pair[0].from))]
			switch {
			case at >= w.from && at < w.to:
				out[r] = w.value
			case at == facts.Missing:
				out[r] = at
			default:
				s := c.around(event.UnixMilli(at))
				out[r] = c.value(s.From.Time().In(f.zone))
				pair[0], pair[1] = known{int64(s.From), int64(s.To), out[r]}, pair[0]
			}
		}
	})
}

// datePart binds a part of a date that stays the same during a calendar unit.
func (f *frame) datePart(times *column, unit string, cycle int64, part func(time.Time) int) *column {
	around, _ := query.Windows(unit, f.zone) // the unit is a constant
	return f.perWindow(unit, times, calendar{around, func(t time.Time) int64 { return int64(part(t)) }, cycle})
}

func (f *frame) months(times *column) *column {
	return f.datePart(times, "month", highest, monthNumber)
}

func monthNumber(t time.Time) int { return t.Year()*12 + int(t.Month()) - 1 }

var monthNames = &naming{
	format: func(n int64) string { return fmt.Sprintf("%04d-%02d", n/12, n%12+1) },
	parse: func(text string) (int64, bool) {
		t, err := time.Parse("2006-01", text)
		return int64(monthNumber(t)), err == nil
	},
	examples: "2025-12, 2026-01",
	sql: func(_ *statement, n string) string {
		return fmt.Sprintf("printf('%%04d-%%02d', intDiv(greatest(%s, 0), 12), greatest(%[1]s, 0) %% 12 + 1)", n)
	},
}
