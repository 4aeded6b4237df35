package derived

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"weir/views/panics"
	"weir/views/query"
)

// Key identifies a row. If producers partition differently, several partitions have a row with the same id.
type Key struct {
	Partition int32
	ID        string
}

// Compare orders keys as a scan finds them.
func (k Key) Compare(other Key) int {
	return cmp.Or(cmp.Compare(k.Partition, other.Partition), cmp.Compare(k.ID, other.ID))
}

// Table is a local or remote table with rows of type R.
type Table[R any] interface {
	// Page passes some rows to the callback, from a key on. It returns where to go on, or the zero Key at the end.
	Page(ctx context.Context, from Key, fn func(Key, *R) error) (next Key, err error)
	// Row returns nil if the row is missing or corrupt.
	Row(Key) (*R, error)
	// Available returns an error if a part of the table can't be read now, so that changes may go unnoticed.
	Available() error
}

// The pauses between rounds. A row that changes several times in one is read only once.
const (
	livePause      = 100 * time.Millisecond
	onRequestPause = 2 * time.Second
	retryPause     = time.Second
)

// changesPerPage keeps a scan moving in a busy shop: a round reads one more page for so many changes. But it scans for
// little longer than the changes took, because the complete views wait meanwhile.
const changesPerPage = 100

// Reader feeds a table's rows to views. It works in rounds: each reads the changed rows, and then a page for the views
// that are being filled. So a scan doesn't delay the complete views, and never overwrites a row with an older one.
//
// The scan is circular. A view joins it wherever it is, and is complete when the scan gets back there.
type Reader[R any] struct {
	Table[R]
	// Changed must get each changed key, once the table returns the new row.
	Changed Changed[Key]

	budget *Budget
	log    *slog.Logger
	asked  chan struct{} // starts the next round at once
	behind atomic.Bool   // this round is yielding to a backlog
	cursor Key           // of the scan; only run uses it

	mu           sync.Mutex
	slots        []*slot[R]
	begun, ended int           // rounds
	err          error         // of the last round
	roundEnded   chan struct{} // closed and replaced after each round
}

func newReader[R any](t Table[R], budget *Budget, log *slog.Logger) *Reader[R] {
	r := &Reader[R]{Table: t, budget: budget, log: log, asked: make(chan struct{}, 1), roundEnded: make(chan struct{})}
	r.Changed.KeepAll() // collects no keys until a view needs them
	return r
}

// target is a view that gets rows in this round.
type target[R any] struct {
	*slot[R]
	view   View[R]
	isNew  bool // it is being filled
	broken bool // it has panicked
}

func (r *Reader[R]) run(ctx context.Context) error {
	for pacer := r.budget.Pacer(); ctx.Err() == nil; {
		var pause time.Duration
		var isIdle, returned bool
		err := panics.AsError(func() (err error) {
			keys, targets := r.begin()
			pause, err = r.round(ctx, keys, targets, pacer)
			isIdle, returned = len(targets) == 0, true
			return err
		})
		if !returned { // the keys that it took are lost
			r.Changed.KeepAll()
		}
		if isNews := r.end(err); isNews && ctx.Err() == nil && !errors.As(err, new(*query.NotReadyError)) {
			r.log.Warn("cannot read a table for its derived views; retrying", "error", err)
		}
		if err != nil {
			pause = retryPause
			r.Changed.Signal()
		}
		if pause > 0 {
			r.budget.Spend(time.Since(pacer.since))
			r.wait(ctx, pause, isIdle)
			pacer = r.budget.Pacer()
		}
	}
	return nil
}

// wait returns when a view is asked for, or when the pause is over and a row has changed.
func (r *Reader[R]) wait(ctx context.Context, pause time.Duration, isIdle bool) {
	var paused <-chan time.Time
	var changed <-chan struct{}
	if !isIdle {
		paused = time.After(pause)
	}
	for {
		select {
		case <-paused:
			changed = r.Changed.Wake()
			continue
		case <-changed:
		case <-r.asked:
		case <-ctx.Done():
		}
		return
	}
}

// begin takes the changed keys, and starts filling the views that need it.
func (r *Reader[R]) begin() (keys []Key, targets []*target[R]) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.begun++
	keys, all := r.Changed.Take()
	isScanning := false
	for _, s := range r.slots {
		s.stale = s.stale || all
		switch {
		case s.stale && s.priority == OnRequest:
			s.current, s.filling, s.wanted = nil, nil, s.waiters > 0
		case s.stale && s.pages == 0: // a scan that has begun goes on, or none would end during a backlog
			s.filling = nil
		}
		isScanning = isScanning || s.filling != nil
	}
	if !isScanning {
		r.cursor = Key{}
	}
	for _, s := range r.slots {
		if s.wanted && s.filling == nil && (s.current == nil || s.stale) {
			s.filling, s.stale, s.from, s.pages, s.wrapped = s.create(), false, r.cursor, 0, false
		}
		if view := cmp.Or(s.filling, s.current); view != nil {
			targets = append(targets, &target[R]{slot: s, view: view, isNew: s.filling != nil})
		}
	}
	if len(targets) == 0 {
		r.Changed.KeepAll()
		return nil, nil
	}
	return keys, targets
}

// round updates the targets, and returns the pause before the next round. What it can't read is left for that round.
func (r *Reader[R]) round(ctx context.Context, keys []Key, targets []*target[R], pacer *Pacer) (time.Duration, error) {
	began := time.Now()
	for i, key := range keys {
		row, err := r.Row(key)
		if err == nil {
			err = r.put(ctx, targets, key, row, pacer)
		}
		if err != nil {
			r.Changed.Keep(keys[i:]...)
			return 0, err
		}
	}
	pause := onRequestPause
	var filling []*target[R]
	for _, t := range targets {
		if t.isNew {
			filling, pause = append(filling, t), 0
		} else if r.notify(t); t.priority != OnRequest {
			pause = min(pause, livePause)
		}
	}
	until := time.Now().Add(time.Since(began) + livePause)
	for pages := 1 + len(keys)/changesPerPage; pages > 0 && len(filling) > 0; pages-- {
		next, err := r.Page(ctx, r.cursor, func(key Key, row *R) error { return r.put(ctx, filling, key, row, pacer) })
		if err != nil {
			return 0, err
		}
		r.cursor = next
		var left []*target[R]
		for _, t := range filling {
			if r.advance(t) {
				r.notify(t)
			} else {
				left = append(left, t)
			}
		}
		if filling = left; time.Now().After(until) {
			break
		}
	}
	return pause, nil
}

// put passes a row to the targets, and rests as far as the most urgent one allows.
func (r *Reader[R]) put(ctx context.Context, targets []*target[R], key Key, row *R, pacer *Pacer) (err error) {
	priority := OnRequest
	for _, t := range targets {
		if !t.broken {
			t.broken = r.guard(t.slot, func() { err = cmp.Or(err, t.view.Put(key, row)) }) != nil
			priority = max(priority, t.priority)
		}
	}
	switch rest := pacer.due(); {
	case priority == OnRequest:
		pacer.rest(ctx, rest)
	case priority == Live && rest > 0 && r.budget.inBacklog():
		r.behind.Store(true)
		pacer.rest(ctx, rest)
	}
	return cmp.Or(err, ctx.Err())
}

// advance records that a target has got a page. If that completes its view, it puts the view to use and reports true.
func (r *Reader[R]) advance(t *target[R]) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	atEnd := r.cursor == Key{}
	secondEnd := atEnd && t.wrapped
	t.pages, t.wrapped = t.pages+1, t.wrapped || atEnd
	isComplete := t.filling == t.view && (secondEnd || t.wrapped && r.cursor.Compare(t.from) >= 0)
	if isComplete {
		t.current, t.filling = t.view, nil
	}
	return isComplete
}

func (r *Reader[R]) notify(t *target[R]) {
	if v, ok := t.view.(Notified); ok && !t.broken {
		t.broken = r.guard(t.slot, v.Updated) != nil
	}
}

// end wakes those who wait for a round. It reports whether this is the first of a series of failures.
func (r *Reader[R]) end(err error) (isNews bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	isNews = err != nil && (r.err == nil || errors.As(r.err, new(*query.NotReadyError)))
	r.ended, r.err = r.begun, err
	r.behind.Store(false)
	close(r.roundEnded)
	r.roundEnded = make(chan struct{})
	return isNews
}
