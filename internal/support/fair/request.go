package fair

import (
	"context"
	"errors"
	"sync"
)

// ErrNoMemory means that a client's share of the memory has no room for an answer.
var ErrNoMemory = errors.New("the server has no memory to spare for this answer; ask for fewer rows, or try again " +
	"when your other requests and subscriptions have ended")

type requestKey struct{}

type request struct {
	client string

	mu    sync.Mutex
	hold  *Hold // nil once the request has ended
	bytes int
}

// Begin returns the context of a client's request. Calling end returns the memory that the request has reserved.
func (b *Budget) Begin(ctx context.Context, client string) (_ context.Context, end func()) {
	r := &request{client: client, hold: b.Passing()}
	return context.WithValue(ctx, requestKey{}, r), func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.hold.Release()
		r.hold = nil
	}
}

// Client returns the client of a request, or "" for the server's own work.
func Client(ctx context.Context) string {
	if r, ok := ctx.Value(requestKey{}).(*request); ok {
		return r.client
	}
	return ""
}

// Reserve charges memory to a request until it ends, or returns ErrNoMemory. It charges nothing for the server's own
// work, or for a job that has outlived its request.
func Reserve(ctx context.Context, bytes int) error {
	r, ok := ctx.Value(requestKey{}).(*request)
	if !ok {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.hold != nil && !r.hold.Resize(r.client, r.bytes+bytes) {
		return ErrNoMemory
	}
	r.bytes += bytes
	return nil
}
