package push

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/internal/figures/derived"
	"weir/internal/fraud/marks"
	"weir/internal/fraud/unjudged"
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
	expireEvery                 = 10 * time.Second // how often they are searched for list entries that have expired
	maxRecorded                 = 100_000          // keys in each of a recording's maps; a scan finds the others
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

	// openLinks is that of finder.open.
	openLinks(ctx context.Context) (func(entity string) ([]string, error), error)

	hasBacklog() bool
	caughtUpAt() time.Time
	// writtenAt returns when the newest row of orders, or of alerts, was written. It is zero if that is unknown.
	writtenAt(alerts bool) time.Time
}

// recording is the state of a Recorder's term.
type recording struct {
	*Recorder
	tables    recordedTables
	isElected bool // otherwise it stores nothing, and only works for the holds
	crowd     *crowd
	finder    *finder

	// News, which each round handles first.
	urgent, suspect   queue // orders to judge
	entities, entries queue // entities whose alerts, or list entries, have changed; see watchLists
	unread            queue // orders to test
	answers           queue // orders that have a new answer
	// Routine work, which rarely changes a status, so it runs only within the budget.
	hits    queue // entities whose alerts only have more hits
	causes  queue // orders that may now hold earlier ones
	routine queue // orders to judge

	watched map[string]time.Time // orders to judge again, and when a list entry of theirs expires, if one does
	judged  *idFilter            // once a scan has ended, a harmless answer can only affect these
	fresh   map[string]bool      // orders judged since the last entity was queued; the queued entities skip them
	pending map[string]unrecorded
	batch   []*kgo.Record
	rules   *rule.Set

	needsScan, isScanning, hasScanned        bool
	hurries                                  bool // the holds wait for the scan, so it doesn't rest
	hasPlainEmails                           bool // an order has an email address for its hash, which links can't find
	cursor                                   derived.Key
	scannedFor                               time.Duration
	scanAt, recheckedAt, warnedAt, expiredAt time.Time
	collectedAt, testedAt                    time.Time
	drainedAt, sendingSince                  time.Time
	scanNewsAt, nextScanNewsAt               time.Time // the oldest news that waits for the running scan, and for the next
}

func newRecording(r *Recorder, tables recordedTables) *recording {
	now := time.Now()
	t := &recording{Recorder: r, tables: tables, needsScan: true, urgent: queue{}, suspect: queue{},
		entities: queue{}, entries: queue{}, unread: queue{}, answers: queue{}, hits: queue{}, routine: queue{},
		watched: map[string]time.Time{}, judged: new(idFilter), pending: map[string]unrecorded{},
		fresh: map[string]bool{}, collectedAt: now, testedAt: now, causes: queue{}, isElected: true, crowd: newCrowd(),
		finder: &finder{open: tables.openLinks, asked: queue{}}}
	t.startCrowd(r.alerted.largeOnes())
	return t
}

func (t *recording) news() []queue {
	return []queue{t.urgent, t.suspect, t.entities, t.entries, t.unread, t.answers, t.crowd.grown, t.crowd.waiting}
}

func (t *recording) hasNews() bool {
	return slices.ContainsFunc(t.news(), func(q queue) bool { return len(q) > 0 })
}

func (t *recording) hasRoutine() bool { return len(t.hits)+len(t.causes)+len(t.routine) > 0 }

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

// handleNews handles as much news as time allows. Each kind gets a share of the time, so that none starves.
func (t *recording) handleNews() error {
	t.testChanged()
	share := shareOf(time.Now().Add(newsFor))
	return errors.Join(drain(t.entities, share(4), t.expandDecided), drain(t.crowd.grown, share(6), t.expandGrown),
		drain(t.entries, share(6), t.expandBy(t.cfg.Judge.AffectedByEntries)),
		drain(t.answers, share(4), t.testAnswers), drain(t.unread, share(3), t.read),
		drain(t.urgent, share(2), t.judgeUnlessCrowd), drain(t.suspect, share(2), t.judgeUnlessCrowd),
		drain(t.crowd.waiting, share(1), t.judge))
}

// handleRoutine is like handleNews, for the other work.
func (t *recording) handleRoutine(ctx context.Context) error {
	share := shareOf(time.Now().Add(routineFor))
	if t.hurries {
		share = shareOf(time.Now().Add(newsFor))
	}
	err := errors.Join(drain(t.hits, share(3), t.expandHits), t.expandCauses(share(3)),
		drain(t.routine, share(1), t.judge))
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
		t.crowd.join(ids)
		t.add(t.suspect, newsAt, slices.DeleteFunc(ids, func(id string) bool { return t.fresh[id] })...)
		return err
	}
}

func (t *recording) expandHits(entity string, newsAt time.Time) error {
	affected, err := t.cfg.Judge.Affected(entity)
	t.add(t.routine, newsAt, affected...)
	return err
}

// expandCauses queues the earlier orders that the causes may hold. It takes many causes at once, because they may share
// a card. The earlier orders of a large alert's entity are a crowd's, so they already have a status or are doubtful.
func (t *recording) expandCauses(deadline time.Time) error {
	const atOnce = 64
	for len(t.causes) > 0 {
		var ids []string
		var newsAt time.Time
		for id, at := range t.causes {
			if ids, newsAt = append(ids, id), cmp.Or(newsAt, at); len(ids) == atOnce {
				break
			}
		}
		earlier, err := t.cfg.Judge.Earlier(ids, func(payer string) bool {
			skips := isLarge(t.alerted.sumOf(payer))
			t.crowd.hasDoubts = t.crowd.hasDoubts || skips
			return skips
		})
		if errors.As(err, new(*query.NotReadyError)) {
			break
		}
		for _, id := range earlier {
			if _, isDoubtful := t.crowd.doubtful[id]; isDoubtful || !t.crowd.members.mayHave(id) {
				t.add(t.routine, newsAt, id)
			}
		}
		for _, id := range ids {
			delete(t.causes, id)
		}
		if err != nil || time.Now().After(deadline) {
			return err
		}
	}
	return nil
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

// warn logs a failure, at most once a minute. The views report an unavailable table themselves.
func (t *recording) warn(err error) {
	isExpected := err == nil || errors.Is(err, context.Canceled) || errors.As(err, new(*query.NotReadyError))
	if !isExpected && time.Since(t.warnedAt) > time.Minute {
		t.warnedAt = time.Now()
		t.cfg.Logger.Warn("cannot record risk statuses; retrying", "error", err)
	}
}
