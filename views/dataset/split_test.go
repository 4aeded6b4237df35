package dataset

import (
	"strings"
	"testing"
	"time"

	"weir/topology/event"
)

// hourly returns a table with an order every hour, of which every tenth is fraud. Frauds are known after two days and
// other orders after seven, unless the history has ended by then.
func hourly(days time.Duration) *Table {
	t, start := &Table{Maturity: 7 * day}, event.UnixMilli(began.UnixMilli())
	for i := range int(days * 24) {
		r := Row{At: start.Add(time.Duration(i) * time.Hour), Fraud: i%10 == 0}
		if r.Known = r.At.Add(7 * day); r.Fraud {
			r.Known = r.At.Add(2 * day)
		}
		if r.Known > start.Add(days*day) {
			r.Known, r.Fraud = 0, false
		}
		t.Rows = append(t.Rows, r)
	}
	return t
}

func split(t *testing.T, table *Table, p Periods) *Split {
	t.Helper()
	s, err := table.Split(p)
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range s.Training {
		if r := table.Rows[i]; r.Known == 0 || r.Known.Time().After(s.TestFrom) || !r.At.Time().Before(s.TrainTo) {
			t.Fatalf("training has %+v, with the periods %v", r, s.Periods)
		}
	}
	for _, i := range s.Test {
		if r := table.Rows[i]; r.Known == 0 || r.At.Time().Before(s.TestFrom) {
			t.Fatalf("the test has %+v, with the periods %v", r, s.Periods)
		}
	}
	return s
}

func TestDefaultSplitWaitsForLabels(t *testing.T) {
	s := split(t, hourly(44), Periods{})
	if !s.TrainFrom.Equal(began) || s.TestFrom.Sub(s.TrainTo) != 7*day || s.TestTo.Sub(began).Round(day) != 37*day {
		t.Errorf("periods: %v", s.Periods)
	}
	if len(s.Training) != 20*24 || len(s.Test) != 10*24+1 || len(s.Notes) > 0 {
		t.Errorf("%d orders for training and %d for the test; notes: %q", len(s.Training), len(s.Test), s.Notes)
	}
}

func TestChosenPeriodsSeeOnlyKnownLabels(t *testing.T) {
	noGap := began.Add(14 * day)
	s := split(t, hourly(30), Periods{TrainTo: noGap, TestFrom: noGap, TestTo: began.Add(30 * day)})
	notes := strings.Join(s.Notes, " ")
	if !strings.Contains(notes, "wasn't known when the test period began") || !strings.Contains(notes, "pending") {
		t.Errorf("notes: %q", s.Notes)
	}
	if s = split(t, hourly(30), Periods{TrainTo: began.Add(10 * day)}); !s.TestFrom.Equal(began.Add(17 * day)) {
		t.Errorf("periods: %v", s.Periods)
	}
	if _, err := hourly(30).Split(Periods{TrainTo: began.Add(9 * day), TestFrom: began.Add(8 * day)}); err == nil {
		t.Error("a test period that overlaps the training period is accepted")
	}
}

func TestShortHistoryHasNothingToTrainOn(t *testing.T) {
	for _, days := range []time.Duration{1, 5, 8, 13} {
		s := split(t, hourly(days), Periods{})
		if len(s.Training) > 0 || !strings.Contains(strings.Join(s.Notes, " "), "too short") {
			t.Errorf("%d days: %d orders for training; notes: %q", days, len(s.Training), s.Notes)
		}
	}
}
