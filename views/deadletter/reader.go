package deadletter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
	"weir/topology/event"
	"weir/views/query"
)

// Config is what a reader is opened with.
type Config struct {
	Kafka client.Config
	Admin *kadm.Client
	Topic string // of dead letters
	// Sources are the topics whose records can be replayed. Each has a check of whether its parser would take a record
	// now; topics between groups have nil. With Deliver, alerts is among them.
	Sources map[string]Check
	// CheckWith, if set, returns the check of a source topic for a record with these headers, which a mapping may read.
	CheckWith func(topic string, headers map[string][]byte) Check
	// Deliver sends an alert to a receiver that did not take it; nil: no receivers are known.
	Deliver func(ctx context.Context, receiver string, value []byte) error
	Logger  *slog.Logger     // nil: silent
	Now     func() time.Time // nil: time.Now
	// Redact, if set, removes card numbers from a corrected value before it is written to a source topic.
	Redact func(topic string, value []byte) []byte
}

// Reader keeps the newest letters in memory, for as long as somebody asks: it looks for new ones when it is asked, at most once a
// second, however many ask. It holds no connection meanwhile.
type Reader struct {
	cfg       Config
	turn      chan struct{} // of who may look: one at a time
	replaying chan struct{} // one replay at a time

	mu        sync.Mutex
	index     *index
	positions map[int32]int64 // the next offset to read of each partition
	askedAt   time.Time
	unread    int64 // records that the last look did not come to
	err       error // of the last look
	outdated  bool  // something was written since the last look
}

// Limits of one look at the topic.
const (
	lookEvery  = time.Second
	lookWithin = 5 * time.Second
	dropAfter  = 10 * time.Minute // nobody has asked for this long: begin anew
)

// New makes a reader. It reads nothing before it is asked.
func New(cfg Config) *Reader {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Reader{cfg: cfg, turn: make(chan struct{}, 1), replaying: make(chan struct{}, 1), index: newIndex(), positions: map[int32]int64{}}
}

// Listing is a page with what it does not cover.
type Listing struct {
	Page
	LeftOut int   // older letters that are not looked at: more than the limit of memory
	Unread  int64 // records of the topic that are still to be read: ask again
}

// List gives the letters that match, newest first.
func (r *Reader) List(ctx context.Context, f *Filter, cursor string, limit int) (*Listing, error) {
	if _, err := parseCursor(cursor); err != nil {
		return nil, wrongCursor(err)
	}
	if err := r.look(ctx); err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	p, err := r.index.page(f, cursor, limit)
	if err != nil {
		return nil, wrongCursor(err)
	}
	for i, l := range p.Letters {
		c := *l // the index goes on changing its own
		p.Letters[i] = &c
	}
	return &Listing{*p, r.index.leftOut, r.unread}, nil
}

func wrongCursor(err error) error {
	return &query.ParamError{Param: "cursor", Detail: err.Error(), Status: http.StatusUnprocessableEntity}
}

// ErrNotThere is that there is no such letter, or none any more.
var ErrNotThere = errors.New("dead letter not found; it may have expired from the topic")

// Get reads one letter whole.
func (r *Reader) Get(ctx context.Context, id ID) (*Letter, error) {
	l, _, err := r.read(ctx, id)
	return l, err
}

// read returns one letter whole, with its record.
func (r *Reader) read(ctx context.Context, id ID) (found *Letter, record *kgo.Record, err error) {
	if err := r.look(ctx); err != nil { // for its notes
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, lookWithin)
	defer cancel()
	err = r.pick(ctx, []ID{id}, func(rec *kgo.Record) error {
		if l, _ := decode(rec, wholeValue); l != nil {
			l.Replay, l.Correctable = judge(l, r.checksFor(l), rec.Key, rec.Value), isCorrectable(l, r.cfg.Sources)
			found, record = l, rec
		}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	if found == nil {
		return nil, nil, ErrNotThere
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if l := r.index.byID[id]; l != nil {
		found.Replayed, found.Dismissed = l.Replayed, l.Dismissed
	}
	return found, record, nil
}

// markOutdated makes the next request read the topic, however soon it comes.
func (r *Reader) markOutdated() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.outdated = true
}

// look reads what is new on the topic, unless somebody has within the last second.
func (r *Reader) look(ctx context.Context) error {
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	r.mu.Lock()
	since, err, outdated := r.cfg.Now().Sub(r.askedAt), r.err, r.outdated
	r.outdated = false // now, because this look may miss what is written while it runs
	if since > dropAfter {
		r.index, r.positions = newIndex(), map[int32]int64{}
	}
	r.mu.Unlock()
	if since >= 0 && since < lookEvery && !outdated {
		return err // those who waited for a look that failed do not try again one after the other
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lookWithin) // others wait for the same look
	defer cancel()
	unread, err := r.catchUp(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		err = fmt.Errorf("reading the dead letters: %w", client.Diagnose(r.cfg.Kafka, err))
	}
	r.askedAt, r.unread, r.err = r.cfg.Now(), unread, err
	if err == nil {
		r.judgeAgain()
	}
	return err
}

// judgeAgain looks at what the clock may have mended.
func (r *Reader) judgeAgain() {
	for _, l := range r.index.letters {
		if l.value != nil {
			l.Replay = judge(l, r.checksFor(l), l.key, l.value)
		}
	}
}

// offsetsPerLetter sizes how far back a reader starts. It leaves room for commit markers, for the notes of dismissals
// and undos, and for partitions that have more than their share.
const offsetsPerLetter = 16

// catchUp reads to the end of the topic, or as far as time allows: then it tells how many records are left.
func (r *Reader) catchUp(ctx context.Context) (unread int64, err error) {
	starts, ends, err := r.span(ctx)
	if err != nil || len(ends) == 0 {
		return 0, err
	}
	r.mu.Lock()
	r.index.forget(func(id ID) bool {
		anew := r.positions[id.Partition] > ends[id.Partition] // the topic has been deleted meanwhile
		return anew || id.Offset < starts[id.Partition]
	})
	todo := map[int32]client.Span{}
	most := offsetsPerLetter * int64(maxLetters) / int64(len(ends))
	for p, end := range ends {
		from, known := r.positions[p]
		if from > end {
			from = starts[p]
		}
		if least := max(starts[p], end-most); !known || from < least {
			if skipped := least - max(from, starts[p]); skipped > 0 {
				r.index.leftOut += int(skipped+1) / 2 // half of them are commit markers
			}
			from = least
		}
		if from < end {
			todo[p] = client.Span{From: from, To: end}
		}
	}
	r.mu.Unlock()
	if len(todo) == 0 {
		return 0, nil
	}
	err = client.ReadSpans(ctx, r.cfg.Kafka, r.cfg.Topic, todo, func(records []*kgo.Record) error {
		r.take(records)
		return nil
	}, r.reached)
	if errors.Is(err, context.DeadlineExceeded) {
		err = nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for p, s := range todo {
		unread += max(s.To-r.positions[p], 0)
	}
	return unread, err
}

func (r *Reader) reached(partition int32, next int64) {
	r.mu.Lock()
	r.positions[partition] = next
	r.mu.Unlock()
}

func (r *Reader) take(records []*kgo.Record) {
	var letters []*Letter
	var notes []note
	for _, rec := range records {
		l, n := decode(rec, listedValue)
		if n != nil {
			notes = append(notes, *n)
		}
		if l == nil {
			continue
		}
		l.Replay, l.Correctable = judge(l, r.checksFor(l), rec.Key, rec.Value), isCorrectable(l, r.cfg.Sources)
		if l.Reason == event.ReasonFuture && len(rec.Value) <= listedValue && len(rec.Key) <= shownKey {
			l.key, l.value = slices.Clone(rec.Key), slices.Clone(rec.Value)
		}
		letters = append(letters, l)
	}
	r.mu.Lock()
	r.index.add(letters, notes)
	r.mu.Unlock()
}
