package status

import (
	"slices"
	"testing"
	"time"
)

func TestLagHistoryKeepsEachMinutesPeakForThreeHours(t *testing.T) {
	var s Source
	noon := time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)
	record := func(after time.Duration, lag int64) {
		s.recordLag(&Status{Groups: []GroupStatus{{LagRecords: lag}, {LagRecords: 1}}}, noon.Add(after))
	}
	record(0, 7)
	record(61*time.Second, 40)
	record(63*time.Second, 2)
	record(3*time.Hour, 0)
	want := []LagPoint{{Start: noon.Add(time.Minute), Records: 41}, {Start: noon.Add(3 * time.Hour), Records: 1}}
	if got := s.LagHistory(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
