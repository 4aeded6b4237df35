package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"weir/topology/event"
	"weir/topology/window"
)

// Periods are a training period and a later test period. Each includes its start, but not its end.
type Periods struct {
	TrainFrom time.Time `json:"train_from"`
	TrainTo   time.Time `json:"train_to"`
	TestFrom  time.Time `json:"test_from"`
	TestTo    time.Time `json:"test_to"`
}

// Split is a table's rows by period. Pending orders are in neither.
type Split struct {
	Periods
	// Training and Test are ascending indexes in Table.Rows. Training has only orders whose outcome was known when the
	// test period began.
	Training, Test []int
	Notes          []string // sentences for the user
}

const (
	day = 24 * time.Hour
	// testShare is the share of frauds that a default split keeps for the test.
	testShare = 1.0 / 3
	// settledShare is the share of labels that a default split's gap waits for.
	settledShare = 0.95
)

// Split divides the rows. It chooses the times that are zero: the test period ends where most orders are still pending
// and has a third of the frauds, and the gap before it is as long as labels take to arrive.
func (t *Table) Split(p Periods) (*Split, error) {
	if len(t.Rows) == 0 {
		return nil, errors.New("there are no orders to learn from")
	}
	gap := t.labelDelay()
	if p.TrainFrom.IsZero() {
		p.TrainFrom = t.Rows[0].At.Time().Truncate(day)
	}
	if p.TestTo.IsZero() {
		p.TestTo = t.settledUntil(cmp.Or(p.TestFrom, p.TrainTo, p.TrainFrom))
	}
	chosen := p.TrainTo.IsZero() && p.TestFrom.IsZero()
	switch {
	case chosen:
		p.TestFrom = t.testStart(p.TrainFrom, p.TestTo, gap)
	case p.TestFrom.IsZero():
		p.TestFrom = p.TrainTo.Add(gap)
	}
	if p.TrainTo.IsZero() {
		p.TrainTo = p.TestFrom.Add(-gap)
	}
	s := &Split{}
	if chosen && !p.TrainFrom.Before(p.TrainTo) {
		p.TrainTo = p.TrainFrom
		s.Notes = append(s.Notes, fmt.Sprintf("The history is too short: labels take %s to arrive, and that much "+
			"time must lie between a training period and a test period.", window.FormatSpan(gap)))
	} else if err := p.Check(); err != nil {
		return nil, err
	}
	s.Periods = p
	t.assign(s)
	return s, nil
}

// Check returns an error unless the times that are set are in order.
func (p Periods) Check() error {
	names := [...]string{"start of the training period", "end of the training period", "start of the test period",
		"end of the test period"}
	times := [...]time.Time{p.TrainFrom, p.TrainTo, p.TestFrom, p.TestTo}
	for k, later := range times {
		for i, earlier := range times[:k] {
			mayTouch := i == 1 && k == 2
			if !later.IsZero() && (earlier.After(later) || earlier.Equal(later) && !mayTouch) {
				return fmt.Errorf("the %s (%s) must be before the %s (%s)", names[i], showTime(earlier), names[k],
					showTime(later))
			}
		}
	}
	return nil
}

func showTime(t time.Time) string {
	return strings.TrimSuffix(t.UTC().Format(time.RFC3339), "T00:00:00Z")
}

// Summary describes the table and its split in a few lines.
func (t *Table) Summary(s *Split) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d orders with %d features\n", len(t.Rows), len(t.Columns))
	period := func(name string, from, to time.Time, rows []int) {
		frauds := 0
		for _, i := range rows {
			if t.Rows[i].Fraud {
				frauds++
			}
		}
		fmt.Fprintf(&b, "%-9s %s to %s: %d orders, %d of them fraud\n", name, showTime(from), showTime(to), len(rows), frauds)
	}
	period("training", s.TrainFrom, s.TrainTo, s.Training)
	period("test", s.TestFrom, s.TestTo, s.Test)
	for _, note := range slices.Concat(t.Notes, s.Notes) {
		b.WriteString(note + "\n")
	}
	return b.String()
}

// assign fills in the rows of both periods.
func (t *Table) assign(s *Split) {
	late, pending := 0, 0
	for i := t.search(s.TrainFrom); i < t.search(s.TrainTo); i++ {
		switch known := t.Rows[i].Known; {
		case known == 0:
		case known.Time().After(s.TestFrom):
			late++
		default:
			s.Training = append(s.Training, i)
		}
	}
	for i := t.search(s.TestFrom); i < t.search(s.TestTo); i++ {
		if t.Rows[i].Known == 0 {
			pending++
		} else {
			s.Test = append(s.Test, i)
		}
	}
	if late > len(s.Training)/10 {
		s.Notes = append(s.Notes, fmt.Sprintf("%d orders of the training period are left out, because their outcome "+
			"wasn't known when the test period began. End the training period earlier.", late))
	}
	if len(s.Test) > 0 && pending > len(s.Test)/4 {
		s.Notes = append(s.Notes, fmt.Sprintf("%d orders of the test period are pending and left out. If most of "+
			"them turn out good, precision will be lower than measured.", pending))
	}
}

// search returns the index of the first row at or after a time.
func (t *Table) search(at time.Time) int {
	ms := event.UnixMilli(at.UnixMilli())
	return sort.Search(len(t.Rows), func(i int) bool { return t.Rows[i].At >= ms })
}

// labelDelay returns the time in which nearly all outcomes become known, rounded up to whole days. Pending orders count
// with the maturity. Otherwise a young shop would learn from the few orders that analysts have looked at.
func (t *Table) labelDelay() time.Duration {
	delays := make([]event.UnixMilli, len(t.Rows))
	for i := range t.Rows {
		r := &t.Rows[i]
		delays[i] = cmp.Or(r.Known, r.At.Add(t.Maturity)) - r.At
	}
	slices.Sort(delays)
	delay := time.Duration(delays[int(settledShare*float64(len(delays)-1))]) * time.Millisecond
	return (delay.Truncate(time.Second) + day - 1).Truncate(day)
}

// settledUntil returns the time after the last order that became good in the ordinary way, by age or with a label that
// took as long as most. Later orders have an outcome only if it came fast, as frauds' often do. If that time isn't
// after the given one, it returns the end of the table.
func (t *Table) settledUntil(after time.Time) time.Time {
	end := t.Rows[len(t.Rows)-1].At.Time().Add(time.Millisecond)
	usual := max(t.labelDelay()-day, 0)
	for _, r := range slices.Backward(t.Rows) {
		if r.Known != 0 && !r.Fraud && r.Known >= r.At.Add(usual) {
			if settled := r.At.Time().Add(time.Millisecond); settled.After(after) {
				end = settled
			}
			break
		}
	}
	return end.Add(time.Second - 1).Truncate(time.Second)
}

// testStart returns the latest hour, or midnight in a longer history, from which the test period has its share of the
// frauds outside the gap. Without frauds, it divides the orders instead.
func (t *Table) testStart(from, to time.Time, gap time.Duration) time.Time {
	rows := t.Rows[t.search(from):max(t.search(from), t.search(to))]
	hasFraud := slices.ContainsFunc(rows, func(r Row) bool { return r.Fraud })
	var times []time.Time
	for i := range rows {
		if rows[i].Fraud || !hasFraud {
			times = append(times, rows[i].At.Time())
		}
	}
	before := func(at time.Time) int {
		return sort.Search(len(times), func(i int) bool { return !times[i].Before(at) })
	}
	step := day
	if to.Sub(from)-gap < 10*day {
		step = time.Hour
	}
	start := to.Add(-time.Millisecond).Truncate(step)
	for ; start.Add(-gap - step).After(from); start = start.Add(-step) {
		test, training := len(times)-before(start), before(start.Add(-gap))
		if float64(test) >= testShare*float64(test+training) {
			break
		}
	}
	return start
}
