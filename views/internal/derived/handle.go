package derived

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"weir/topology/retry"
	"weir/views/internal/tasks"
	"weir/views/panics"
	"weir/views/query"
)

// View is a pointer to state that is derived from a table. To reset a view, the reader creates another.
type View[R any] interface {
	// Put replaces what the view has of a row. A nil row was deleted. Put may get the same row twice, and must not
	// modify it. After an error, the reader retries.
	Put(key Key, row *R) error
}

// Notified is a View that wants to know when it is complete, and when it has got a batch of changes since.
type Notified interface{ Updated() }

// Priority says how promptly a view is updated. All work counts against the budget, also if it doesn't rest.
type Priority int

const (
	// OnRequest is for views that are used through Handle.Read. If the reader loses track of the changes, it drops
	// them until their next use.
	OnRequest Priority = iota
	// Live is for views that are used through Handle.Peek. Their updates rest only during a backlog.
	Live
	urgent // never rests
)

// slot is a reader's record of one view.
type slot[R any] struct {
	name     string
	priority Priority
	create   func() View[R]
	inUse    sync.Mutex // held while the view is updated or read; taken before Reader.mu

	// Reader.mu guards the rest.
	wanted           bool
	waiters          int
	current, filling View[R] // either may be nil
	stale            bool    // the newer of the two has missed changes
	from             Key     // where filling joined the scan
	pages            int     // that it has got
	wrapped          bool    // the scan has passed the table's end since
	retryAt          time.Time
	pauses           retry.Growing // after panics
}

func (s *slot[R]) isCurrent() bool { return s.current != nil && s.filling == nil && !s.stale }

func (s *slot[R]) failure() error {
	return &query.NotReadyError{Table: "the view of " + s.name, Why: "it failed; the view server's log says why"}
}

// guard calls fn with the view locked. A panic may leave the view half updated, so it is dropped.
func (r *Reader[R]) guard(s *slot[R], fn func()) error {
	s.inUse.Lock()
	defer s.inUse.Unlock()
	err := panics.AsError(func() error { fn(); return nil })
	if err == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	pause := s.pauses.Next()
	s.current, s.filling, s.wanted, s.retryAt = nil, nil, false, time.Now().Add(pause)
	r.log.Error("derived view failed; rebuilding it on request", "view", s.name, "after", pause, "error", err)
	return s.failure()
}

// Handle gives access to a view of type V.
type Handle[R any, V View[R]] struct {
	reader *Reader[R]
	slot   *slot[R]
}

// Follow adds a view to a reader. It costs nothing until it is first used.
func Follow[R any, V View[R]](r *Reader[R], name string, p Priority, create func() V) *Handle[R, V] {
	s := &slot[R]{name: name, priority: p, create: func() View[R] { return create() },
		pauses: retry.Growing{First: time.Second, Longest: 5 * time.Minute}}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.slots = append(r.slots, s)
	return &Handle[R, V]{r, s}
}

// want has the view built, unless it has just failed. The caller holds Reader.mu.
func (h *Handle[R, V]) want() error {
	if s := h.slot; !s.wanted {
		if time.Now().Before(s.retryAt) {
			return s.failure()
		}
		s.wanted = true
		tasks.Wake(h.reader.asked)
	}
	return nil
}

// Sync waits until the view is complete, and has all changes that were noted before the call. If ctx ends first, the
// reader still goes on filling the view.
func (h *Handle[R, V]) Sync(ctx context.Context) error {
	if err := h.reader.Available(); err != nil {
		return err
	}
	return h.await(ctx, h.slot.isCurrent)
}

func (h *Handle[R, V]) await(ctx context.Context, isDone func() bool) error {
	r, s := h.reader, h.slot
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := h.want(); err != nil {
		return err
	}
	s.waiters++
	defer func() { s.waiters-- }()
	tasks.Wake(r.asked)
	for next := r.begun + 1; ctx.Err() == nil; {
		if !s.wanted {
			return s.failure()
		}
		if r.ended >= next && (r.err != nil || isDone()) {
			return r.err
		}
		ended := r.roundEnded
		r.mu.Unlock()
		select {
		case <-ended:
		case <-ctx.Done():
		}
		r.mu.Lock()
	}
	return ctx.Err()
}

// Read calls Sync, and then passes the view to the callback. The reader waits meanwhile, so don't do I/O there.
func (h *Handle[R, V]) Read(ctx context.Context, fn func(V)) (err error) {
	for done := false; !done && err == nil; {
		if err = h.Sync(ctx); err != nil {
			break
		}
		err = h.reader.guard(h.slot, func() {
			if view, complete, _ := h.peek(); complete { // otherwise, the next Sync waits or fails
				fn(view)
				done = true
			}
		})
	}
	return err
}

// Peek returns the view at once and without its lock, so the view must be safe for concurrent use. An outdated view is
// returned until its successor is complete, but the first one while it fills. Before that, the view is nil.
func (h *Handle[R, V]) Peek() (view V, complete bool, err error) {
	view, complete, err = h.peek()
	return view, complete && !h.reader.behind.Load(), err
}

func (h *Handle[R, V]) peek() (view V, complete bool, err error) {
	r, s := h.reader, h.slot
	r.mu.Lock()
	defer r.mu.Unlock()
	view, _ = cmp.Or(s.current, s.filling).(V)
	_, lostTrack := r.Changed.Waiting()
	return view, s.isCurrent() && !lostTrack && r.err == nil, h.want()
}

// Rebuild replaces the view with a new one.
func (h *Handle[R, V]) Rebuild() {
	h.reader.mu.Lock()
	defer h.reader.mu.Unlock()
	h.slot.stale = true
	tasks.Wake(h.reader.asked)
}

// Each passes every row to the callback at least once, without resting. It shares the scan with the views that are
// being filled. The callback runs on the reader's goroutine, but never after Each has returned.
func (r *Reader[R]) Each(ctx context.Context, name string, fn func(id string, row *R)) error {
	v := &visitor[R]{fn}
	h := Follow(r, name, urgent, func() *visitor[R] { return v })
	defer func() {
		h.slot.inUse.Lock()
		defer h.slot.inUse.Unlock()
		r.mu.Lock()
		defer r.mu.Unlock()
		v.fn, r.slots = nil, slices.DeleteFunc(r.slots, func(s *slot[R]) bool { return s == h.slot })
	}()
	return h.await(ctx, func() bool { return h.slot.current != nil })
}

type visitor[R any] struct{ fn func(id string, row *R) }

func (v *visitor[R]) Put(key Key, row *R) error {
	if row != nil && v.fn != nil {
		v.fn(key.ID, row)
	}
	return nil
}
