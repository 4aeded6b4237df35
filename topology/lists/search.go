package lists

import (
	"cmp"
	"slices"
	"time"
)

// Counts returns the number of active entries of each list that has any.
func (t *Table) Counts(at time.Time) map[string]int {
	counts := map[string]int{}
	for e := range t.All() {
		if e.Active(at) {
			counts[e.List]++
		}
	}
	return counts
}

// newestFirst is the order of pages.
func newestFirst(a, b Entry) int {
	if a.Added != b.Added {
		return cmp.Compare(b.Added, a.Added)
	}
	return cmp.Compare(a.Entity, b.Entity)
}

// Page returns up to limit matching entries, newest first, and the number of all matches. If after isn't nil, the
// page starts behind that entry, which needn't exist any longer.
func (t *Table) Page(matches func(Entry) bool, after *Entry, limit int) (page []Entry, total int) {
	full := false
	trim := func() {
		slices.SortFunc(page, newestFirst)
		page = page[:min(limit, len(page))]
	}
	for e := range t.All() {
		if !matches(e) {
			continue
		}
		total++
		if after != nil && newestFirst(*after, e) >= 0 || full && newestFirst(page[limit-1], e) < 0 {
			continue
		}
		if page = append(page, e); len(page) == 2*limit {
			trim()
			full = true
		}
	}
	trim()
	return page, total
}
