package query

import (
	"context"
	"slices"
	"sync"
)

// Trail records what one followed request has read, so that it needn't be repeated after a change to something else. A
// request that isn't followed has a nil Trail, and reads all its rows. It is safe for concurrent use.
type Trail struct {
	kept *Kept

	mu               sync.Mutex
	pieces           []*piece
	others           func(context.Context) bool
	isClosed, isLost bool
}

type trailKey struct{}

// Follow returns the context of a followed request, and the trail that it will leave.
func (k *Kept) Follow(ctx context.Context) (context.Context, *Trail) {
	t := &Trail{kept: k}
	return context.WithValue(ctx, trailKey{}, t), t
}

// TrailOf returns a request's trail, or nil if it isn't followed.
func TrailOf(ctx context.Context) *Trail {
	t, _ := ctx.Value(trailKey{}).(*Trail)
	return t
}

// Through returns the source for the request's queries.
func (t *Trail) Through(src Metrics) Metrics {
	if t == nil {
		return src
	}
	return keptRows{Metrics: src, trail: t}
}

func (t *Trail) add(p *piece) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pieces = append(t.pieces, p)
}

// lose notes that the request has read something whose changes the trail can't detect.
func (t *Trail) lose() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.isLost = true
}

// Close declares that the request has read its metrics only through the trail. If it has read anything else, others
// reports whether that is still the same.
func (t *Trail) Close(others func(context.Context) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.isClosed, t.others = true, others
}

// IsUnchanged reports whether the trail was closed, and all that the request has read is known to be the same.
func (t *Trail) IsUnchanged(ctx context.Context) bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	isSame := t.isClosed && !t.isLost && !slices.ContainsFunc(t.pieces, func(p *piece) bool { return p.isOutdated.Load() })
	others := t.others
	t.mu.Unlock()
	return isSame && (others == nil || others(ctx))
}
