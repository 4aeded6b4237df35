package engine

import (
	"context"
	"sync"
	"time"
)

// Hurry lets a view server tell the groups in its process that a request is waiting for their results. They then stop
// putting off commits to save work. A nil Hurry has no effect.
type Hurry struct {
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
