package figures

import (
	"net/url"
	"strings"

	"weir/views/query"
)

// SourceOf returns what answers a question that names no source. That is Stream if a streaming metric has the name and
// all fields in by and where, and otherwise Facts. If the facts lack the figure too, it returns Stream, whose refusal
// says why. The choice doesn't depend on any data, so all servers make the same one.
func SourceOf(c *query.Catalogue, name string, by, where []string) string {
	_, err := c.Parse(name, url.Values{"by": by, "where": where, "window": {query.WindowAll}})
	refusal, isRefused := query.IsParam(err)
	if !isRefused || refusal.Param != "name" && refusal.Param != "by" && refusal.Param != "where" {
		return Stream
	}
	if _, exists := Lookup(c.Set(), name); !exists {
		return Stream
	}
	return Facts
}

// WarnOfPeriod returns the stream's answer to a request without a source, or a copy with a warning if its earlier
// period isn't the calendar's. Such requests have always gone back by the length of their range.
func (s Sources) WarnOfPeriod(req Request, a *query.Answer) *query.Answer {
	if req.Params.Get("compare") == "" {
		return a
	}
	q, err := s.parse(req)
	if err != nil || !calendar("day", q.zone).fits(closed(q.period, q.newest, q.zone)) {
		return a
	}
	c := comparison{question: q, period: q.period, last: q.newest}
	by := c.plan()
	from, _ := by.back(q.period.From)
	rolls := q.moves && !strings.Contains(req.Params.Get("from"), "/") // now-24h starts at midnight only by chance
	differs := !rolls && a.EarlierFrom != 0 && int64(a.EarlierFrom) != from
	for _, p := range pointsOf(a) { // periods that start together can still pair their days differently
		start, _ := by.back(p.Start.UnixMilli())
		differs = differs || p.Previous != nil && p.Previous.Start.UnixMilli() != start
	}
	if !differs {
		return a
	}
	own := *a
	own.Warnings = addOnce(a.Warnings, byLength)
	return &own
}
