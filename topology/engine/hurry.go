package engine

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// Hurry lets a view server tell the groups in its process that a request is waiting for their results, or that somebody
// is watching them. They then put off commits less, or not at all. A nil Hurry has no effect.
type Hurry struct {
	watchedAt atomic.Pointer[time.Time]

	mu    sync.Mutex
	until time.Time
	next  context.Context // cancelled when the next hurry begins; nil if no group has asked since the last one
	begin context.CancelFunc
}

// hurryFor is how long one call of Ask lasts.
const hurryFor = time.Second

// Ask makes the groups commit promptly for the next second.
func (h *Hurry) Ask() {
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	if h.next != nil && !now.Before(h.until) {
		h.begin()
		h.next = nil
	}
	h.until = now.Add(hurryFor)
}

const (
	watchFor    = 2 * time.Second        // how long one call of Watch lasts
	watchedRest = 400 * time.Millisecond // the longest rest between commits meanwhile
)

// Watch shortens the groups' rests, so that a dashboard is live. Call it every second while somebody is subscribed.
func (h *Hurry) Watch() {
	if h != nil {
		h.watchedAt.Store(new(time.Now()))
	}
}

func (h *Hurry) isWatched(now time.Time) bool {
	if h == nil {
		return false
	}
	at := h.watchedAt.Load()
	return at != nil && now.Sub(*at) < watchFor
}

func (h *Hurry) lasts(now time.Time) bool {
	if h == nil {
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return now.Before(h.until)
}

// interruptible returns a context that also ends when a hurry begins.
func (h *Hurry) interruptible(parent context.Context) (context.Context, context.CancelFunc) {
	if h == nil {
		return parent, func() {}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.next == nil {
		h.next, h.begin = context.WithCancel(context.Background())
	}
	ctx, cancel := context.WithCancel(parent)
	stop := context.AfterFunc(h.next, cancel)
	return ctx, func() { stop(); cancel() }
}
