package push

import (
	"context"
	"slices"
	"strings"
	"time"

	"weir/internal/figures/derived"
	"weir/topology/table"
)

// testChanged finds the few changed orders that need a verdict.
func (t *recording) testChanged() {
	if !t.tables.HasAny() {
		return
	}
	now, since := time.Now(), t.newsTime(t.testedAt, false)
	t.testedAt = now
	unread, all := t.tables.Take(now.Add(testFor), func(id string, row *table.Order) { t.test(id, row, since, now) })
	t.add(t.unread, since, unread...)
	if all {
		t.requestScan()
	}
}

// test queues an order whose row or answers have changed, if it needs a verdict.
func (t *recording) test(id string, row *table.Order, newsAt, now time.Time) {
	if _, isPending := t.pending[id]; isPending {
		t.add(t.urgent, newsAt, id)
	} else if t.mayChangeStatus(id, row, now) || t.isWatched(id) {
		t.add(t.suspect, newsAt, id)
	}
}

// mayChangeStatus reports whether an order is worth a verdict. It also notes what the row says about later work.
func (t *recording) mayChangeStatus(id string, row *table.Order, now time.Time) bool {
	isPlain := func(e *table.Entry) bool { return strings.Contains(e.EmailHash, "@") }
	t.hasPlainEmails = t.hasPlainEmails || strings.Contains(row.GetEmailHash(), "@") ||
		slices.ContainsFunc(row.GetEntries(), isPlain)
	hasAlerts := false
	return t.cfg.Judge.MayChangeStatus(id, row, func(entity string) bool {
		sum := t.alerted.sumOf(entity)
		if hasAlerts = hasAlerts || sum != 0; isLarge(sum) {
			t.crowd.members.add(id)
		}
		return isLarge(sum) // after a small alert, go on looking for a large one
	}, now) || hasAlerts
}

// testAnswers queues an order for reading, unless its new answer is harmless and it has never been judged.
func (t *recording) testAnswers(id string, newsAt time.Time) error {
	if !t.hasScanned || t.judged.mayHave(id) || t.cfg.Judge.AnswersMayCount(id, time.Now()) {
		t.add(t.unread, newsAt, id)
	}
	return nil
}

func (t *recording) read(id string, newsAt time.Time) error {
	row, _, err := t.tables.Get(id)
	if err == nil {
		t.test(id, row, newsAt, time.Now())
	}
	return err
}

// scan continues through all orders until the deadline.
func (t *recording) scan(ctx context.Context, deadline time.Time) error {
	for t.isScanning {
		began := time.Now()
		next, err := t.tables.Page(ctx, t.cursor, func(key derived.Key, row *table.Order) error {
			if t.mayChangeStatus(key.ID, row, began) {
				t.add(t.routine, t.scanNewsAt, key.ID)
				t.scannedFor += timePerVerdict
			}
			return nil
		})
		if err != nil {
			return err
		}
		t.scannedFor += time.Since(began)
		t.cursor, t.isScanning = next, next != derived.Key{}
		t.scanAt = time.Now().Add(min(pausePerScan*t.scannedFor, maxScanPause))
		if !t.isScanning {
			t.hasScanned, t.scanNewsAt = true, time.Time{}
		} else if time.Now().After(deadline) {
			break
		}
	}
	return nil
}
