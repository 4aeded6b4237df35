package live

import (
	"cmp"
	"context"
	"sync"
)

// client is the unit that limits apply to: the signed-in user, or else the remote address. isOne is false if the
// address may be a proxy that many people share.
type client struct {
	name  string
	isOne bool
}

func (c *conn) client() client {
	c.mu.Lock()
	defer c.mu.Unlock()
	name := cmp.Or(c.who.ID, c.who.Name, c.address)
	return client{name, c.who.SignedIn() || c.hub.limits.PerAddress < c.hub.limits.Connections}
}

// shares counts how much of a resource each client uses. No other lock may be acquired while holding mu.
type shares struct {
	mu sync.Mutex
	of map[string]int
}

// take increments the client's count, or returns false if the client is at the limit.
func (s *shares) take(by client, limit int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if by.isOne && limit > 0 && s.of[by.name] >= limit {
		return false
	}
	if s.of == nil {
		s.of = map[string]int{}
	}
	s.of[by.name]++
	return true
}

func (s *shares) release(by client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.of[by.name]--; s.of[by.name] <= 0 {
		delete(s.of, by.name)
	}
}

// turns lets each client do one thing at a time. The zero value is ready to use.
type turns struct {
	taken sync.Map // client → a channel that is closed when its turn ends
}

// await waits for the client's turn, and returns the function that ends it. It returns false if ctx ends first.
func (t *turns) await(ctx context.Context, client string) (end func(), ok bool) {
	ended := make(chan struct{})
	for {
		other, isTaken := t.taken.LoadOrStore(client, ended)
		if !isTaken {
			return func() { t.taken.Delete(client); close(ended) }, true
		}
		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
			return nil, false
		}
	}
}
