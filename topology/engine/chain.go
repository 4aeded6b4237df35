package engine

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"
)

// In a live stream, a transaction costs more than the events in it, and each group on an event's way adds one to the
// latency. So the groups of a process can share a transaction. The first group leads: when it commits, it passes its
// output straight to the later groups, its guests. They process it at once, and their rows and output go into the
// leader's transaction. Passed records are never written to Kafka, so the guests' offsets don't move.
//
//	leader: poll ─► process ─► invite each guest ─► send ─► confirm membership ─► commit ─► announce the outcome
//	guest:                       └─► process, prepare ─► wait ◄──────────────────────────────┘
//
// Passing is only a shortcut. If a guest declines, fails or is slow, its records go through Kafka in the same
// transaction, and it reads them from there. guest.go has the conditions.

// Limits of the output that a leader holds back for its guests. A larger transaction is part of a backlog, where it is
// faster for the groups to work in parallel.
const (
	maxPassedRecords = 10_000
	maxPassedBytes   = 4 << 20
)

// Chain lets groups of one process share the transactions of the first one. Each group must come after the groups whose
// output it reads. Call it before any of them runs. It has no effect unless the first group is exactly-once; all must
// have the same guarantee.
func Chain(groups ...*Runtime) {
	if len(groups) < 2 || groups[0].cfg.Guarantee != ExactlyOnce {
		return
	}
	for i, rt := range groups[1:] {
		to := &guest{rt: rt}
		rt.link.asGuest, groups[0].link.guests = to, append(groups[0].link.guests, to)
		for _, from := range groups[:i+1] {
			for _, topic := range rt.inputs() {
				if slices.Contains(from.spec.MarkTopics, topic) {
					from.link.feed(topic, to)
				}
			}
		}
	}
}

// chainLink is a group's place in a chain. It doesn't change once the group runs.
type chainLink struct {
	guests  []*guest          // in order; only the leader has any
	asGuest *guest            // nil for the leader
	feeds   map[string]*guest // the readers of this group's output, by topic
}

func (l *chainLink) feed(topic string, to *guest) {
	if l.feeds == nil {
		l.feeds = map[string]*guest{}
	}
	l.feeds[topic] = to
	if !slices.Contains(to.topics, topic) {
		to.topics = append(to.topics, topic)
	}
}

// mayHaveWritten makes this group's readers check that they have read their topics before they accept more records.
func (l *chainLink) mayHaveWritten() {
	for _, to := range l.feeds {
		to.mayLag.Store(true)
	}
}

// output is a record that hasn't been given to the Kafka client yet.
type output struct {
	record  *kgo.Record
	promise func(*kgo.Record, error) // may be nil
	reader  *guest                   // nil unless the record can be passed on
}

// outbox holds back a transaction's output. It is safe for concurrent use.
type outbox struct {
	mu      sync.Mutex
	held    []output
	bytes   int
	limited bool // the limits apply; a guest's output must be held whatever its size
	spilled atomic.Bool
}

// add holds a record back, or sends it if the outbox has exceeded its limits. Records keep their order either way.
func (o *outbox) add(out output, send func(output)) {
	if o.spilled.Load() || !o.hold(out, send) {
		send(out)
	}
}

func (o *outbox) hold(out output, send func(output)) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.spilled.Load() { // another partition caused that while this one waited for the lock
		return false
	}
	o.held, o.bytes = append(o.held, out), o.bytes+len(out.record.Key)+len(out.record.Value)
	if o.limited && (len(o.held) > maxPassedRecords || o.bytes > maxPassedBytes) {
		for _, out := range o.held {
			send(out)
		}
		o.held = nil
		o.spilled.Store(true)
	}
	return true
}

// chainSession is the session of a group in a chain.
type chainSession struct {
	*txnSession
	outbox atomic.Pointer[outbox] // always set for a leader; for a guest, only during a visit
}

func (s *chainSession) leads() bool { return s.rt.link.asGuest == nil }

func (s *chainSession) begin() error {
	if s.leads() {
		s.outbox.Store(&outbox{limited: true})
	}
	return s.txnSession.begin()
}

func (s *chainSession) produce(r *kgo.Record, promise func(*kgo.Record, error)) {
	s.rt.cfg.Traces.Stamp(r)
	out := output{r, promise, s.rt.link.feeds[r.Topic]}
	// The leader holds its changelog too, so that one request carries the whole transaction.
	if o := s.outbox.Load(); o != nil && (!s.leads() || out.reader != nil || r.Topic == s.rt.table) {
		o.add(out, s.sendOutput)
		return
	}
	s.sendOutput(out)
}

func (s *chainSession) sendOutput(out output) { s.send(out.record, out.promise) }

func (s *chainSession) commit(ctx context.Context) (committed bool, err error) {
	o := s.outbox.Load()
	if o == nil || o.spilled.Load() {
		defer s.rt.link.mayHaveWritten()
		return s.txnSession.commit(ctx)
	}
	var visits []*visit
	result := unknown // stays so after a panic
	defer func() {
		for _, v := range visits {
			v.outcome <- result
		}
	}()
	pending := o.held
	for _, to := range s.rt.link.guests {
		if v := to.invite(pending); v != nil {
			visits = append(visits, v)
			pending = s.replace(pending, to, v.output)
		}
	}
	for _, out := range pending {
		s.sendOutput(out)
		if out.reader != nil {
			out.reader.mayLag.Store(true) // no invitation comes before this transaction has ended
		}
	}
	committed, err = s.commitIf(ctx, func(ctx context.Context) (bool, error) { return confirmAll(ctx, visits) })
	result = outcomeOf(committed, err)
	return committed, err
}

// replace removes the records that a guest has processed, and appends its output. If any of that output fails, so does
// the leader's transaction.
func (s *chainSession) replace(pending []output, by *guest, with []output) []output {
	pending = slices.DeleteFunc(pending, func(out output) bool { return out.reader == by })
	for _, out := range with {
		if own := out.promise; own != nil {
			out.promise = func(r *kgo.Record, err error) {
				own(r, err)
				s.note(r, err)
			}
		}
		pending = append(pending, out)
	}
	return pending
}

// confirmAll reports whether all guests still own their partitions. It must be called after their changelogs are
// acknowledged. A later owner then finds those records when it restores the table, and waits for their transaction to
// end. This is what fences a guest, since it commits no offsets.
func confirmAll(ctx context.Context, visits []*visit) (bool, error) {
	var all errgroup.Group
	var lost atomic.Bool
	for _, v := range visits {
		all.Go(func() error {
			owns, err := v.confirm(ctx)
			if !owns {
				lost.Store(true)
			}
			return err
		})
	}
	err := all.Wait()
	return !lost.Load(), err
}
