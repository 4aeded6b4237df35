package push

import (
	"context"
	"time"

	"weir/topology/compacted"
)

const (
	reachWithin = 3 * time.Second // for each look at the topic or at a store's scopes
	reachFor    = time.Minute
)

// reach has the time from which each working target holds orders.
type reach struct {
	since map[string]time.Time
	at    time.Time
}

// Reach returns a function that names the targets in which weir would hold an order. Any view server may call it. If
// in doubt, it leaves a target out.
func (s *Service) Reach(ctx context.Context) func(orderID string) []string {
	r := s.reach.Load()
	if r == nil || time.Since(r.at) > reachFor || len(r.since) < len(s.cfg.Targets) {
		r = s.readReach(ctx)
		s.reach.Store(r)
	}
	oldest := time.Now().Add(-s.cfg.Within)
	return func(id string) (names []string) {
		if ctx.Err() != nil {
			return nil
		}
		row, err := s.cfg.Source.Order(id)
		if row == nil || err != nil || !mayHold(row, oldest) {
			return nil
		}
		for _, t := range s.cfg.Targets {
			if since, works := r.since[t.Name()]; works && mayHold(row, since) && t.knows(id, row) {
				names = append(names, t.Name())
			}
		}
		return names
	}
}

func (s *Service) readReach(ctx context.Context) *reach {
	r := &reach{since: map[string]time.Time{}, at: time.Now()}
	reading, cancel := context.WithTimeout(ctx, reachWithin)
	defer cancel()
	values, err := compacted.Read(reading, s.cfg.Kafka, s.cfg.Topic.Name)
	if err != nil {
		return r
	}
	for _, t := range s.cfg.Targets {
		var since time.Time
		store, isShopify := t.(*shopify)
		if since.UnmarshalText(values[sinceKey+t.Name()]) == nil && (!isShopify || store.canHold(ctx)) {
			r.since[t.Name()] = since
		}
	}
	return r
}

// canHold reports whether the app has its scopes. It gets a token of its own, because the reconciler may be using s.
func (s *shopify) canHold(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, reachWithin)
	defer cancel()
	_, err := (&shopify{admin: NewShopifyAdmin(s.Endpoint, s.admin.clientID, s.admin.secret)}).Test(ctx)
	return err == nil
}
