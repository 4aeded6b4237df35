package engine

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/topology/client"
	"weir/topology/watermark"
)

// MarksKey is the reserved row in which each table partition keeps what it knows of event time, with its exact counts.
// Keys that begin with a zero byte are the engine's; a reader of the table skips them.
const MarksKey = "\x00marks"

// CounterMisplaced counts input records whose key belongs to another partition by murmur2.
const CounterMisplaced = "misplaced_keys"

// Partition is one partition of a group on this instance. Between barriers it belongs to the goroutine that runs the partition's
// callbacks; at the barrier to the engine.
type Partition struct {
	rt    *Runtime
	num   int32
	store *Store

	batches   []batch  // that the last poll brought
	claims    []*claim // sorted by topic
	clock     watermark.Clock
	expired   event.UnixMilli // see Expire
	counters  map[string]int64
	dirty     bool     // the clock or counters differ from the committed marks row
	misplaced int64    // records since the last barrier whose key belongs elsewhere
	record    atRecord // what the group's logic handles now
	batchAt   time.Time
	bundles   bundles
	isolation isolation
	sendsTo   map[string]int32 // partitions of Spec.MarkTopics

	committedMarks *table.Marks
}

func newPartition(rt *Runtime, num int32) *Partition {
	return &Partition{rt: rt, num: num, counters: map[string]int64{}, clock: watermark.New(watermark.Config{
		Group: rt.peerGroup(), Topics: slices.Concat(rt.spec.Sources, rt.folding.surplusOf(num)), Partition: num,
		Upstream: rt.spec.Upstream, IdleAfter: rt.cfg.Idle, Disorder: rt.cfg.Disorder}),
		isolation: isolation{suspects: rt.suspectsOf(num)}}
}

// Number is the partition's number.
func (p *Partition) Number() int32 { return p.num }

// Now is the wall clock; for all records of a batch the time at its begin, since to ask costs as much as to parse a field.
func (p *Partition) Now() time.Time {
	if p.batchAt.IsZero() {
		return time.Now()
	}
	return p.batchAt
}

// Watermark is the event time up to which all sources have been read, as of the last barrier. 0 = not known yet.
func (p *Partition) Watermark() event.UnixMilli { return p.clock.Watermark }

// Observe notes the event time of an input record of a source topic.
func (p *Partition) Observe(topic string, at event.UnixMilli) {
	if p.clock.Observe(topic, at) {
		p.dirty = true
	}
	for _, c := range p.claims {
		if c.source() == topic {
			c.recent.add(at)
			return
		}
	}
}

// Mark takes a watermark record of a group upstream.
func (p *Partition) Mark(value []byte) error {
	if err := p.clock.MarkUpTo(value, p.latestPossible(p.Now())); err != nil {
		return err
	}
	p.dirty = true
	return nil
}

// Expire notes that rows whose last event is up to at may expire from now on. It returns the latest time noted so far: rows that
// expired under a shorter retention stay gone when the retention is raised.
func (p *Partition) Expire(at event.UnixMilli) event.UnixMilli {
	if at > p.expired {
		p.expired, p.dirty = at, true
	}
	return p.expired
}

// Count adds to an exact counter: it commits with the rows, so a crash neither loses nor doubles it.
func (p *Partition) Count(name string, n int64) {
	p.counters[name] += n
	p.dirty = true
}

// Counter is what Count has added up.
func (p *Partition) Counter(name string) int64 { return p.counters[name] }

// Get reads any row of the partition; nil if there is none. The bytes must not be changed.
func (p *Partition) Get(key string) ([]byte, error) {
	if p.store == nil {
		return nil, p.noTable()
	}
	row, err := p.store.Get(key)
	if err != nil {
		p.isolation.storeErr = err
	}
	return row, err
}

// Set writes any row of the partition. The engine keeps value.
func (p *Partition) Set(key string, value []byte) error {
	if p.store == nil {
		return p.noTable()
	}
	if err := checkSize("a row", key, value); err != nil {
		return err
	}
	return p.store.Set(key, value)
}

// Delete removes any row of the partition; its changelog gets a tombstone.
func (p *Partition) Delete(key string) error { return p.Set(key, nil) }

func (p *Partition) noTable() error {
	if p.rt.stock {
		return nil // unmodified goka reaches one row at a time: rows beside it are done without
	}
	return errors.New("this group has no table")
}

// join begins a generation: event time and counts continue from the committed marks row.
func (p *Partition) join(g *generation, now time.Time) error {
	p.claims = p.claims[:0]
	for _, c := range g.claims {
		if c.base().partition == p.num {
			p.claims = append(p.claims, c)
		}
	}
	slices.SortFunc(p.claims, func(a, b *claim) int { return strings.Compare(a.source(), b.source()) })
	p.sendsTo, p.committedMarks = g.markPartitions, &table.Marks{}
	if p.store != nil {
		row, err := p.store.Get(MarksKey)
		if err != nil {
			return err
		}
		if row != nil {
			if err := p.committedMarks.UnmarshalVT(row); err != nil {
				return fmt.Errorf("marks row of partition %d: %w", p.num, err)
			}
		}
	}
	corrected := p.takeBackFuture(now)
	p.restore()
	isOutdated := p.committedMarks.SizeVT() > 0 &&
		(p.committedMarks.TakesStatuses != p.rt.forwarding || p.committedMarks.TakesUndos != p.rt.forwarding)
	p.dirty = corrected || isOutdated
	if p.store != nil {
		p.store.patching.isOn = p.rt.writesPatches()
	}
	p.resumeClock(now)
	p.awaitMissed(now)
	if p.store != nil { // recovery has written all rows, with their deadlines
		p.store.settledTo, p.store.flushingTo, p.store.indexedTo = p.Watermark(), p.Watermark(), p.Watermark()
	}
	return nil
}

// restore goes back to the committed marks.
func (p *Partition) restore() {
	m := p.committedMarks
	p.clock.Restore(event.UnixMilli(m.WatermarkMs), m.Sources)
	p.expired, p.counters = event.UnixMilli(m.ExpiredMs), maps.Clone(m.Counters)
	if p.counters == nil {
		p.counters = map[string]int64{}
	}
	p.dirty = m.RebuiltMs < int64(p.rt.rebuiltAt)
}

// resumeClock continues event time as if the instance had run since the marks row was written: how long inputs have been quiet counts on,
// over restarts and from one instance to the next.
func (p *Partition) resumeClock(now time.Time) {
	m := p.committedMarks
	back := time.Duration(0) // a clock that was set back since then: the time between is not known, and taken for none
	if m.WrittenMs > 0 {
		back = max(0, time.UnixMilli(m.WrittenMs).Sub(now))
	}
	since := func(ms int64) time.Time {
		if ms == 0 {
			return now
		}
		return now.Add(time.UnixMilli(ms).Sub(now) - back) // with now's monotonic clock
	}
	for _, c := range p.claims {
		if at := p.kept(c.source()); at != nil {
			c.inputAt = since(at.LastMs)
		}
	}
	p.readClaims()
	p.clock.Resume(now, since(m.WokeMs))
}

// readClaims tells the clock how far the topics have been read.
func (p *Partition) readClaims() {
	for _, c := range p.claims {
		p.clock.Read(c.source(), c.caughtUp(), c.inputAt)
	}
}

func (p *Partition) rollback() {
	if p.store != nil {
		p.store.rollback()
	}
	p.restore()
	p.rewind()
	p.isolation.endTransaction(false)
}

// changed reports whether there is something to commit besides input records.
func (p *Partition) changed() bool {
	return p.dirty || p.store != nil && p.store.dirty.Len() > 0
}

// advance recomputes the watermark at the barrier.
func (p *Partition) advance(now time.Time) {
	if p.misplaced > 0 {
		p.Count(CounterMisplaced, p.misplaced)
		p.misplaced = 0
	}
	p.readClaims()
	if p.clock.Advance(now) {
		p.dirty = true
	}
}

// lag is how many records are known to wait; none while it is not known where reading begins.
func (c *claim) lag() int64 {
	if c.position < 0 {
		return 0
	}
	return max(c.end-c.position, 0)
}

func (c *claim) caughtUp() bool { return c.position < 0 || c.position >= c.end }

// produceMarks writes the marks row if it changed.
func (p *Partition) produceMarks(to session, now time.Time) error {
	if p.store == nil || !p.dirty {
		return nil
	}
	row, err := p.marks(now).MarshalVT()
	if err != nil {
		return err
	}
	p.store.produceRow(to, MarksKey, row)
	return nil
}

func (p *Partition) marks(now time.Time) *table.Marks {
	m := &table.Marks{WatermarkMs: int64(p.Watermark()), ExpiredMs: int64(p.expired), Counters: maps.Clone(p.counters),
		Sources: p.clock.Marks(), WrittenMs: now.UnixMilli(), WokeMs: wallMs(now, p.clock.WokeAt)}
	m.RebuiltMs = max(int64(p.rt.rebuiltAt), p.committedMarks.GetRebuiltMs())
	m.TakesStatuses, m.TakesUndos = p.rt.forwarding, p.rt.forwarding
	m.Format, m.OlderMs = client.Format, p.committedMarks.OlderUntil()
	if p.rt.writesPatches() {
		m.PatchesFromMs = 1 // otherwise 66e49f6 writes no patches for a day after a rollback
	}
	for _, c := range p.claims {
		if c.position >= 0 {
			m.Inputs = append(m.Inputs, &table.Position{Topic: c.source(), TopicId: c.topicID, NextOffset: c.position,
				LastMs: wallMs(now, c.inputAt)})
		}
	}
	for _, at := range p.committedMarks.GetInputs() { // surplus partitions that the group has yet to assign
		if _, n := InputOf(at.Topic, p.num); n != p.rt.folding.into(n) &&
			!slices.ContainsFunc(m.Inputs, func(o *table.Position) bool { return o.Topic == at.Topic }) {
			m.Inputs = append(m.Inputs, at)
		}
	}
	return m
}

// wallMs is an earlier time on the wall clock of now, which may have been set since.
func wallMs(now, earlier time.Time) int64 { return now.UnixMilli() - now.Sub(earlier).Milliseconds() }

func (p *Partition) committed() {
	if p.dirty {
		p.committedMarks = p.marks(time.Now())
		p.dirty = false
	}
	p.settlePositions()
	p.isolation.endTransaction(true)
}
