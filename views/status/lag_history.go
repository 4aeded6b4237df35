package status

import (
	"slices"
	"time"
)

const lagHistoryLength = 3 * time.Hour

// LagHistory returns the highest lag of each recent minute, oldest first.
func (s *Source) LagHistory() []LagPoint {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.lags)
}

// recordLag adds a status to the history of the lag.
func (s *Source) recordLag(status *Status, now time.Time) {
	point := LagPoint{Start: now.UTC().Truncate(time.Minute)}
	for _, g := range status.Groups {
		point.Records += g.LagRecords
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.lags); n > 0 && !s.lags[n-1].Start.Before(point.Start) {
		s.lags[n-1].Records = max(s.lags[n-1].Records, point.Records)
		return
	}
	s.lags = slices.DeleteFunc(append(s.lags, point), func(p LagPoint) bool {
		return point.Start.Sub(p.Start) >= lagHistoryLength
	})
}
