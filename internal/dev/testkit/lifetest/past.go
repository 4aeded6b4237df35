package lifetest

import (
	"maps"
	"strings"
	"time"

	"weir/internal/dev/testkit/business"
)

// past is what weir has reported for the days before one.
type past struct {
	until   string
	figures business.Books
}

// checkPast verifies that no figure has changed for a day that was over at the last check. A correction clears s.past.
func (s *setUp) checkPast() {
	// A payment can wait most of an hour for its order.
	now := &past{time.Now().Add(-time.Hour).In(s.Zone).Format(time.DateOnly), s.figures()}
	if s.past != nil && !s.isFillingGaps {
		if problems := differences(s.past.closed(now.figures), s.past.closed(s.past.figures)); len(problems) > 0 {
			s.Errorf("days before %s have changed:\n%s", s.past.until, strings.Join(problems, "\n"))
		}
		s.kept++
	}
	s.past = now
}

// closed returns the figures of the days that were over.
func (p *past) closed(figures business.Books) business.Books {
	figures = maps.Clone(figures)
	maps.DeleteFunc(figures, func(e business.Entry, _ int64) bool { return e.Day >= p.until })
	return figures
}
