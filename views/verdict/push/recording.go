package push

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/internal/figures/derived"
	"weir/internal/fraud/marks"
	"weir/internal/fraud/unjudged"
	"weir/processors/orders"
	"weir/topology/assessment"
	risk "weir/topology/outcome"
	"weir/topology/rule"
	"weir/topology/table"
	"weir/views"
	"weir/views/query"
)

const (
	// Time limits per round: for screening changed rows, for urgent verdicts, and for routine work.
	testFor, newsFor, routineFor = time.Second, 200 * time.Millisecond, 40 * time.Millisecond

	resendAfter = 5 * time.Second // if a change hasn't reached its row
	// A scan of all orders waits this many times as long as the last one took, including its verdicts.
	pausePerScan, timePerVerdict = 50, 200 * time.Microsecond
	maxScanPause                 = unjudged.LongBacklog / 3 // so that the pause alone never counts as falling behind
	// Watched orders are judged again for reasons that expire, the less often the more of them there are.
	minRecheck, recheckPerOrder = time.Minute, 2 * time.Second
	// For an entity with this many orders, a new hit only affects those that changed shortly before it, or later.
	largeAlert, recently = 50, 5 * time.Second
	maxRecorded          = 100_000 // keys in each of a recording's maps; a scan finds the others
)

// queue has orders or entities, each with the time of the news that put it there, or zero if there was none.
type queue map[string]time.Time

// idFilter is a set of ids with a fixed size. It may return false positives.
type idFilter [1 << 18]uint64

func (f *idFilter) bit(id string) (word *uint64, mask uint64) {
	hash := xxhash.Sum64String(id)
	return &f[hash/64%uint64(len(f))], 1 << (hash % 64)
}

func (f *idFilter) add(id string) {
	word, mask := f.bit(id)
	*word |= mask
}

func (f *idFilter) mayHave(id string) bool {
	word, mask := f.bit(id)
	return *word&mask != 0
}

// unrecorded is a change that an order's row doesn't have yet.
type unrecorded struct {
	what               string
	afterMs            int64 // the time of the row's last change
	newsAt, since, due time.Time
}

// recordedTables is what a recording needs of a view server's tables.
type recordedTables interface {
	Get(id string) (*table.Order, int32, error)
	TakesStatuses(partition int32) (bool, error)
	Page(ctx context.Context, from derived.Key, fn func(derived.Key, *table.Order) error) (derived.Key, error)
	// HasAny and Take are those of views.ChangedOrders.
	HasAny() bool
	Take(deadline time.Time, fn func(id string, row *table.Order)) (unread []string, all bool)

	hasBacklog() bool
	caughtUpAt() time.Time
	// writtenAt returns when the newest row of orders, or of alerts, was written. It is zero if that is unknown.
	writtenAt(alerts bool) time.Time
}

// recording is the state of a Recorder's term.
type recording struct {
	*Recorder
	tables recordedTables

	// News, which each round handles first.
	urgent, suspect   queue // orders to judge
	entities, entries queue // entities whose alerts, or list entries, have changed; see watchLists
	unread            queue // orders to test
	answers           queue // orders that have a new answer
	// Routine work, which rarely changes a status, so it runs only within the budget.
	hits    queue // entities whose alerts only have more hits
	routine queue // orders to judge

	watched map[string]time.Time // orders to judge again, and when their rows last changed
	judged  *idFilter            // once a scan has ended, a harmless answer can only affect these
	fresh   map[string]bool      // orders judged since the last entity was queued; the queued entities skip them
	pending map[string]unrecorded
	batch   []*kgo.Record
	rules   *rule.Set

	needsScan, isScanning, hasScanned bool
	cursor                            derived.Key
	scannedFor                        time.Duration
	scanAt, recheckedAt, warnedAt     time.Time
	collectedAt, testedAt             time.Time
	drainedAt, sendingSince           time.Time
	scanNewsAt, nextScanNewsAt        time.Time // the oldest news that waits for the running scan, and for the next
}

func newRecording(r *Recorder, tables recordedTables) *recording {
	now := time.Now()
	return &recording{Recorder: r, tables: tables, needsScan: true, urgent: queue{}, suspect: queue{},
		entities: queue{}, entries: queue{}, unread: queue{}, answers: queue{}, hits: queue{}, routine: queue{},
		watched: map[string]time.Time{}, judged: new(idFilter), pending: map[string]unrecorded{},
		fresh: map[string]bool{}, collectedAt: now, testedAt: now}
}

func (t *recording) news() []queue {
	return []queue{t.urgent, t.suspect, t.entities, t.entries, t.unread, t.answers}
}

func (t *recording) hasNews() bool {
	return slices.ContainsFunc(t.news(), func(q queue) bool { return len(q) > 0 })
}

func (t *recording) hasRoutine() bool { return len(t.hits)+len(t.routine) > 0 }

// requestScan asks for a scan, because this round has news whose orders it can't list.
func (t *recording) requestScan() {
	t.needsScan, t.nextScanNewsAt = true, cmp.Or(t.nextScanNewsAt, t.collectedAt)
}

// hasRoom reports whether a map of the given size can take another key. If not, it asks for a scan.
func (t *recording) hasRoom(size int) bool {
	if size >= maxRecorded {
		t.requestScan()
	}
	return size < maxRecorded
}

func (t *recording) add(to queue, newsAt time.Time, keys ...string) {
	for _, key := range keys {
		if t.hasRoom(len(to)) {
			to[key] = cmp.Or(to[key], newsAt)
		}
	}
}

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
	for _, entity := range t.take(&t.listed) {
		_, isSpare := marks.SparedOrder(entity)
		if _, isMark := marks.OrderOf(entity); isMark || isSpare { // its label changes the order's row
			continue
		}
		t.add(t.entries, since, entity)
		clear(t.fresh)
		if id, ok := strings.CutPrefix(entity, table.OrderEntity("")); ok {
			t.add(t.urgent, since, id)
		} else { // an entity's row has only the orders that some feature needs
			t.requestScan()
		}
	}
	t.collectAlerts(since)
	for id, p := range t.pending {
		if !now.Before(p.due) {
			t.add(t.suspect, time.Time{}, id)
		}
	}
	if rules := t.cfg.Judge.Rules.Load(); rules != t.rules {
		t.rules, t.needsScan = rules, true
	}
	if now.Sub(t.recheckedAt) >= max(minRecheck, time.Duration(len(t.watched))*recheckPerOrder) {
		t.recheckedAt = now
		t.add(t.routine, time.Time{}, slices.Collect(maps.Keys(t.watched))...)
		clear(t.watched)
	}
	if t.needsScan && !t.isScanning && !now.Before(t.scanAt) && !t.tables.hasBacklog() {
		t.needsScan, t.isScanning, t.scannedFor = false, true, 0
		t.scanNewsAt, t.nextScanNewsAt = t.nextScanNewsAt, time.Time{}
	}
	hasChanged := t.tables.HasAny()
	if !hasChanged {
		t.testedAt = now
	}
	return hasChanged || t.isScanning || t.hasNews() || t.hasRoutine()
}

func (t *recording) collectAlerts(since time.Time) {
	decided, hit := t.take(&t.decided), t.take(&t.hit)
	matched, _ := t.matched.Take() // only a shortcut: their entities lead to them too
	if len(decided)+len(hit)+len(matched) == 0 {
		return
	}
	since = t.newsTime(since, true)
	if t.add(t.entities, since, decided...); len(decided) > 0 {
		clear(t.fresh)
	}
	t.add(t.hits, since, hit...)
	for _, id := range matched {
		if t.isWatched(id) { // the new hit is probably on another order
			t.add(t.routine, since, id)
		} else {
			t.add(t.urgent, since, id)
		}
	}
}

func (t *recording) isWatched(id string) bool {
	_, is := t.watched[id]
	return is
}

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
	_, isPending := t.pending[id]
	isWatched := t.isWatched(id)
	if isWatched {
		t.watched[id] = now
	}
	if isPending {
		t.add(t.urgent, newsAt, id)
	} else if isWatched || t.cfg.Judge.MayChangeStatus(id, row, t.alerted.has, now) {
		t.add(t.suspect, newsAt, id)
	}
}

// handleNews handles as much news as time allows. Each kind gets a share of the time, so that none starves.
func (t *recording) handleNews() error {
	t.testChanged()
	share := shareOf(time.Now().Add(newsFor))
	return errors.Join(drain(t.entities, share(4), t.expandBy(t.cfg.Judge.Affected)),
		drain(t.entries, share(6), t.expandBy(t.cfg.Judge.AffectedByEntries)),
		drain(t.answers, share(4), t.testAnswers), drain(t.unread, share(3), t.read),
		drain(t.urgent, share(2), t.judge), drain(t.suspect, share(1), t.judge))
}

// handleRoutine is like handleNews, for the other work.
func (t *recording) handleRoutine(ctx context.Context) error {
	share := shareOf(time.Now().Add(routineFor))
	err := errors.Join(drain(t.hits, share(3), t.expandHits), drain(t.routine, share(1), t.judge))
	if len(t.routine) < maxRecorded/2 {
		err = errors.Join(err, t.scan(ctx, share(1)))
	}
	return err
}

// shareOf returns a function that divides the time that is left, and returns the end of the first part.
func shareOf(deadline time.Time) func(parts time.Duration) time.Time {
	return func(parts time.Duration) time.Time { return time.Now().Add(time.Until(deadline) / parts) }
}

// drain handles and removes keys until the deadline, but at least one. It stops at a key whose table is unavailable.
func drain(keys queue, deadline time.Time, handle func(key string, newsAt time.Time) error) (failure error) {
	for key, newsAt := range keys {
		if err := handle(key, newsAt); errors.As(err, new(*query.NotReadyError)) {
			break
		} else if err != nil {
			failure = err
		}
		if delete(keys, key); time.Now().After(deadline) {
			break
		}
	}
	return failure
}

// expandBy returns a handler that queues the orders that an entity affects.
func (t *recording) expandBy(affected func(entity string) ([]string, error)) func(string, time.Time) error {
	return func(entity string, newsAt time.Time) error {
		ids, err := affected(entity)
		t.add(t.suspect, newsAt, slices.DeleteFunc(ids, func(id string) bool { return t.fresh[id] })...)
		return err
	}
}

func (t *recording) expandHits(entity string, newsAt time.Time) error {
	affected, err := t.cfg.Judge.Affected(entity)
	if len(affected) > largeAlert {
		hitAt := cmp.Or(newsAt, time.Now())
		affected = slices.DeleteFunc(affected, func(id string) bool {
			return t.isWatched(id) && hitAt.Sub(t.watched[id]) > recently
		})
	}
	t.add(t.routine, newsAt, affected...)
	return err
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
			if t.cfg.Judge.MayChangeStatus(key.ID, row, t.alerted.has, began) {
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

// judge adds the change that an order's row lacks to the batch.
func (t *recording) judge(id string, newsAt time.Time) error {
	now, p := time.Now(), t.pending[id]
	delete(t.pending, id)
	t.judged.add(id)
	row, partition, err := t.tables.Get(id)
	if len(row.GetEntries()) == 0 || err != nil {
		return err
	}
	v, c, err := t.cfg.Judge.StatusOnly(id, row, now)
	if err != nil {
		return err
	}
	for _, q := range []queue{t.urgent, t.suspect, t.routine} { // this verdict serves them all
		newsAt = cmp.Or(newsAt, q[id])
		delete(q, id)
	}
	if len(t.entities)+len(t.entries) > 0 && len(t.fresh) < maxRecorded {
		t.fresh[id] = true
	}
	lastMs := risk.ChangeAt(row, risk.Ever).GetAtMs()
	if !p.newsAt.IsZero() && lastMs != p.afterMs {
		t.delays.Observe(now.Sub(p.newsAt).Seconds())
		p.newsAt = time.Time{}
	}
	mayChange := v.RiskStatus == risk.Review || len(v.Reasons) > 0 && mayHold(row, now.Add(-t.cfg.Judge.Within))
	if mayChange && !t.isWatched(id) && len(t.watched) < maxRecorded {
		t.watched[id] = now
	}
	if c == nil || !t.hasRoom(len(t.pending)) {
		return nil
	}
	if what := fmt.Sprint(c.Status, c.CheckedToMs, lastMs); what != p.what {
		p = unrecorded{what: what, afterMs: lastMs, newsAt: cmp.Or(p.newsAt, newsAt), since: now}
		// The change may affect earlier orders. A block entry doesn't, and a confirmed alert has already queued them.
		if c.Status != string(risk.Held) || c.Source != assessment.FromAnalyst && c.Source != assessment.FromList {
			t.add(t.hits, p.newsAt, table.OrderEntity(id))
		}
	}
	// Before a dispatch raises an alert, wait for a release that may be on its way.
	if !now.Before(p.due) && (c.CheckedToMs == 0 || t.tables.caughtUpAt().After(p.since)) {
		p.due = now.Add(min(max(resendAfter, now.Sub(p.since)), maxOrderRetry))
		err = t.enqueue(id, partition, row, c)
	}
	t.pending[id] = p
	return err
}

func (t *recording) enqueue(id string, partition int32, row *table.Order, c *table.StatusChange) error {
	switch takes, err := t.tables.TakesStatuses(partition); {
	case err != nil:
		return err
	case !takes:
		return fmt.Errorf("the processors don't take them yet; upgrade every `weir process`, and check that topic %s "+
			"exists", t.cfg.Topic)
	}
	value, err := orders.EncodeStatus(row.CreatedAtMs, c)
	if err == nil {
		t.batch = append(t.batch, &kgo.Record{Partition: partition, Key: []byte(id), Value: value})
	}
	return err
}

// warn logs a failure, at most once a minute. The views report an unavailable table themselves.
func (t *recording) warn(err error) {
	isExpected := err == nil || errors.Is(err, context.Canceled) || errors.As(err, new(*query.NotReadyError))
	if !isExpected && time.Since(t.warnedAt) > time.Minute {
		t.warnedAt = time.Now()
		t.cfg.Logger.Warn("cannot record risk statuses; retrying", "error", err)
	}
}
