package push

import (
	"cmp"
	"strings"
	"time"

	"weir/internal/figures/derived"
	"weir/internal/fraud/marks"
	"weir/views"
)

func (t *recording) take(f *views.Feed) []string {
	keys, all := f.Take()
	if all {
		t.requestScan()
	}
	return keys
}

// newsTime returns the earliest time at which a table's changes since the given check may have been written. If the
// copy is behind, that is before the check.
func (t *recording) newsTime(lookedAt time.Time, alerts bool) time.Time {
	if at := t.tables.writtenAt(alerts); !at.IsZero() && at.Before(lookedAt) {
		return at
	}
	return lookedAt
}

// collect turns what has changed into work, and reports whether there is any.
func (t *recording) collect(now time.Time) bool {
	since := t.collectedAt
	t.collectedAt = now
	t.add(t.answers, since, t.take(&t.answered)...)
	t.collectEntries(since)
	t.collectAlerts(since)
	for id, p := range t.pending {
		if !now.Before(p.due) {
			t.add(t.suspect, time.Time{}, id)
		}
	}
	if rules := t.cfg.Judge.Rules.Load(); rules != t.rules {
		t.rules, t.needsScan = rules, true
	}
	t.collectRechecks(now)
	t.hurries = t.hurries && (t.isScanning || len(t.routine) > 0)
	mustScan := t.mustScan.Swap(false)
	if mustScan {
		t.hurries, t.cursor, t.nextScanNewsAt = true, derived.Key{}, cmp.Or(t.scanNewsAt, t.nextScanNewsAt)
	}
	if mustScan || t.needsScan && !t.isScanning && !now.Before(t.scanAt) && !t.tables.hasBacklog() {
		t.needsScan, t.isScanning, t.scannedFor = false, true, 0
		t.scanNewsAt, t.nextScanNewsAt = t.nextScanNewsAt, time.Time{}
	}
	hasChanged := t.tables.HasAny()
	if !hasChanged {
		t.testedAt = now
	}
	return hasChanged || t.isScanning || t.hasNews() || t.hasRoutine()
}

// collectEntries turns changed list entries into work. An entity's row has only the orders that some feature needs, so
// the finder has to name the others, or else a scan.
func (t *recording) collectEntries(since time.Time) {
	for _, entity := range t.take(&t.listed) {
		_, isSpare := marks.SparedOrder(entity)
		if _, isMark := marks.OrderOf(entity); isMark || isSpare { // its label changes the order's row
			continue
		}
		t.add(t.entries, since, entity)
		clear(t.fresh)
		switch kind, value, _ := strings.Cut(entity, ":"); {
		case kind == "order":
			t.add(t.urgent, since, value)
		case kind == "text": // only rules' conditions read it
		case isLinked(entity) && (kind != "email" || !t.hasPlainEmails):
			t.finder.ask(entity, since)
		default:
			t.requestScan()
		}
	}
	for _, found := range t.finder.take() {
		t.crowd.join(found.ids)
		if t.add(t.unread, found.newsAt, found.ids...); !found.isComplete {
			t.needsScan, t.nextScanNewsAt = true, cmp.Or(t.nextScanNewsAt, found.newsAt)
		}
	}
}

// collectRechecks queues the orders whose verdict may have changed without any news.
func (t *recording) collectRechecks(now time.Time) {
	t.add(t.routine, time.Time{}, t.crowd.takeDoubtful(now)...)
	isDue := now.Sub(t.recheckedAt) >= max(minRecheck, time.Duration(len(t.watched))*recheckPerOrder)
	if isDue {
		t.recheckedAt = now
	} else if now.Sub(t.expiredAt) < expireEvery {
		return
	}
	t.expiredAt = now
	for id, expiry := range t.watched {
		if isDue || !expiry.IsZero() && !now.Before(expiry) {
			t.add(t.routine, time.Time{}, id)
			delete(t.watched, id)
		}
	}
}

func (t *recording) collectAlerts(since time.Time) {
	decided, hit, grown := t.take(&t.decided), t.take(&t.hit), t.take(&t.grown)
	matched, _ := t.matched.Take() // only a shortcut: their entities lead to them too
	if len(decided)+len(hit)+len(grown)+len(matched) == 0 {
		return
	}
	since = t.newsTime(since, true)
	if t.add(t.entities, since, decided...); len(decided) > 0 {
		clear(t.fresh)
	}
	t.add(t.hits, since, hit...)
	t.add(t.crowd.grown, since, grown...)
	for _, id := range matched {
		if t.isWatched(id) { // the new hit is probably on another order
			t.add(t.routine, since, id)
		} else {
			t.add(t.urgent, since, id)
		}
	}
}
