package normal_test

import (
	"testing"
	"time"

	"weir/topology/table"
	"weir/views/normal"
)

// resumeAfter lets the shop send nothing for a while, as between the end of an export and the live feed.
func (s *shop) resumeAfter(gap time.Duration) {
	end := s.now
	s.plant(streamsStop, gap)
	s.skip(gap)
	s.imports = &table.Imports{ImportedToMs: end.UnixMilli(), OrderedToMs: end.UnixMilli(), LiveMs: s.now.UnixMilli()}
}

func TestTheGapAfterAnImportIsNeitherAnIncidentNorNormal(t *testing.T) {
	s := newEstablishedShop(t, 1)
	s.resumeAfter(9 * day)
	s.watch(2*time.Hour, 10*time.Minute)
	s.want(0)
	if n := s.report.NormalOrders; n == nil || s.report.Orders < 0.7*n.Mid || s.report.Orders > 1.4*n.Mid {
		t.Errorf("%v orders in the past hour, and normally %+v", s.report.Orders, n)
	}
	s.skip(day)
	s.plant(ordersStop, time.Hour)
	s.watch(10*time.Minute, time.Minute)
	s.only()
}

func TestHistoryWithoutTimesOfDayTeachesNoHours(t *testing.T) {
	s := newEstablishedShop(t, 1)
	s.imports = &table.Imports{ImportedToMs: s.now.UnixMilli(), LiveMs: s.now.UnixMilli()}
	s.watch(time.Minute, time.Minute)
	if s.report.State != normal.Learning || s.report.LearningDays != 14 {
		t.Errorf("got %s with %d days to learn, want learning with 14", s.report.State, s.report.LearningDays)
	}
}

func TestAnUndoneImportHidesNoLiveHistory(t *testing.T) {
	s := newEstablishedShop(t, 1)
	s.imports = &table.Imports{LiveMs: s.now.UnixMilli()}
	if s.watch(time.Minute, time.Minute); s.report.State != normal.Normal {
		t.Errorf("the shop is %s", s.report.State)
	}
}
