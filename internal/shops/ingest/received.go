package ingest

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"weir/topology/event/provider"
	"weir/topology/spelling"
	"weir/views/api"
)

const (
	// maxTypes limits the types that are counted one by one. Stripe has about 260.
	maxTypes      = 600
	maxTypeLength = 80
)

// received counts verified webhooks by their type.
type received struct {
	since time.Time
	mu    sync.Mutex
	types []api.ReceivedType // sorted
}

// add counts a webhook, and reports whether it is the first of its type.
func (r *received) add(from string, d provider.Delivery, isAccepted bool) (isFirst bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := api.ReceivedType{Provider: from, Type: spelling.Shorten(cmp.Or(d.Type, "other"), maxTypeLength), Advice: d.Advice}
	byName := func(a, b api.ReceivedType) int {
		return cmp.Or(cmp.Compare(a.Provider, b.Provider), cmp.Compare(a.Type, b.Type))
	}
	i, isKnown := slices.BinarySearchFunc(r.types, t, byName)
	if !isKnown && len(r.types) >= maxTypes {
		t.Type = "other"
		i, isKnown = slices.BinarySearchFunc(r.types, t, byName)
	}
	if !isKnown {
		r.types = slices.Insert(r.types, i, t)
	}
	if isAccepted {
		r.types[i].Accepted++
	} else {
		r.types[i].Ignored++
	}
	return !isKnown
}

// Received returns how many webhooks of each type this process has accepted and ignored, and since when.
func (g *Ingest) Received() ([]api.ReceivedType, time.Time) {
	r := g.webhooks.received
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]api.ReceivedType{}, r.types...), r.since
}
