package scan

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"weir/internal/lib/fair"
	"weir/views/facts"
	"weir/views/facts/firstpage"
)

const (
	// DefaultCacheMemory is what the trackers of a Cache may take. Plain results get another eighth of that.
	DefaultCacheMemory = 48 << 20
	maxKeyBytes        = 8 << 10

	// keptFor limits the life of whatever may hold an erased id: a query that is no longer asked, a plain result, and a
	// tracker that reads personal data. Other trackers are rebuilt less often, to drop the groups that have emptied.
	keptFor    = time.Minute
	trackedFor = 5 * time.Minute
	// inUseFor is how long a tracker is safe from eviction after a request. Otherwise, with more followed queries than
	// fit, each would evict the next, and none would gain.
	inUseFor = 5 * time.Second
)

// Cache lets repeated queries share their work. It keeps a result for as long as the facts and exchange rates don't
// change. If the query is asked again after a change, and the source is Versioned, it gets a tracker.
//
// A result from ClickHouse may be newer than the extent that it is kept under, but never older. Results are shared, so
// callers must not modify them. The zero value is empty, and safe for concurrent use.
type Cache struct {
	Memory int // bytes; 0 means DefaultCacheMemory

	lists firstpage.Cache[facts.Key]

	mu      sync.Mutex
	entries map[string][]*entry // one for each range that a query is asked about
	owners  *sharedOwners       // nil unless a query has just needed them
	bytes   [2]int              // by class
}

// The classes of entries. Each has its own budget, so that one-off queries can't displace the followed ones.
const plain, tracked = 0, 1

// entry is what a Cache keeps for one query.
type entry struct {
	// These belong to the cache's mutex.
	key          string
	reach        reach
	class, bytes int
	usedAt       time.Time
	timer        *time.Timer // drops the entry
	isDropped    bool

	turn *fair.Slots // a lock for the other fields, which a request can stop waiting for

	isRepeated bool
	result     *facts.Result // nil if it is too large
	extent     facts.Extent  // that the result is about
	period     facts.Period  // likewise
	rates      usedRates
	tracker    *tracker
	// A tracker is rebuilt from renewAt on, and without one, none is built before then.
	renewAt, expiresAt time.Time
}

// queryKey identifies a query, apart from its period. It is written by hand, because formatting the query would take
// longer than updating its tracker.
type queryKey []byte

func keyOf(q facts.Query) queryKey {
	key := make(queryKey, 0, 512).number(int(q.Table)).texts(q.Time, q.Zone.String(), q.Window, q.Having).
		conditions(q.Where)
	key = key.texts(q.By...).texts(q.Sort...).number(q.Limit).number(len(q.Values))
	for _, v := range q.Values {
		if key = key.texts(v.Name).aggregate(&v.Aggregate).number(bit(v.Under != nil)); v.Under != nil {
			key = key.aggregate(v.Under)
		}
	}
	return key.number(bit(q.Convert)).number(bit(q.RatedOnly)).number(bit(q.Extra)).number(bit(q.GuestsApart))
}

func (k queryKey) number(n int) queryKey { return binary.AppendVarint(k, int64(n)) }

func (k queryKey) texts(all ...string) queryKey {
	k = k.number(len(all))
	for _, text := range all {
		k = append(k.number(len(text)), text...)
	}
	return k
}

func (k queryKey) conditions(all []facts.Condition) queryKey {
	k = k.number(len(all))
	for _, c := range all {
		k = k.texts(c.Field, string(c.Operator)).texts(c.Values...)
	}
	return k
}

func (k queryKey) aggregate(a *facts.Aggregate) queryKey {
	k = k.texts(string(a.Function), a.Field).conditions(a.Where)
	return binary.AppendUvarint(k, math.Float64bits(a.Quantile))
}

func (k queryKey) period(p facts.Period) queryKey {
	return binary.AppendVarint(binary.AppendVarint(k, p.From), p.To)
}

func (c *Cache) run(ctx context.Context, e Engine, src facts.Source, q facts.Query) (facts.Result, error) {
	key := keyOf(q).texts(e.Exchange.Base).number(bit(e.Exchange.Rate == nil))
	if _, isVersioned := src.(facts.Versioned); !isVersioned {
		key = key.period(q.Period)
	}
	if len(key) > maxKeyBytes {
		result, _, err := e.scan(ctx, src, q)
		return result, err
	}
	n := c.entryFor(string(key), q.Period)
	release, err := e.await(ctx, n.turn, "") // under one name, so that there is no second slot
	if err != nil {
		return facts.Result{}, err
	}
	defer release()
	defer c.account(n)
	extent := src.Extent()
	if n.rates.differFrom(e.Exchange) {
		n.result, n.tracker, n.rates, n.renewAt = nil, nil, nil, time.Time{}
	}
	if n.result != nil && n.extent == extent && n.period == q.Period {
		return *n.result, nil
	}
	n.result, n.extent, n.period = nil, extent, q.Period
	result, err := n.compute(ctx, e, src, q)
	if err == nil {
		n.result, n.isRepeated = &result, true
	}
	return result, err
}

// compute answers the entry's query in the cheapest way, and keeps a tracker if that is likely to pay off.
func (n *entry) compute(ctx context.Context, e Engine, src facts.Source, q facts.Query) (r facts.Result, err error) {
	versioned, isVersioned := src.(facts.Versioned)
	t, now := n.tracker, time.Now()
	n.tracker = nil // until it is known to be intact
	if t != nil && now.Before(n.renewAt) && t.edges.includes(q.Period) {
		err = e.admit(ctx, updateSlots, func(ctx context.Context) error { return t.update(ctx, e, versioned, q.Period) })
		if err == nil {
			n.tracker = t
			return t.result, nil
		}
	}
	if isVersioned && n.isRepeated && (t != nil || !now.Before(n.renewAt)) {
		err = e.admit(ctx, slots, func(ctx context.Context) (err error) {
			t, err = newTracker(ctx, e, versioned, q)
			return err
		})
		if n.renewAt = time.Now().Add(keptFor * time.Duration(bit(ctx.Err() == nil))); err == nil {
			n.keep(t, now)
			return t.result, nil
		} else if !errors.Is(err, errUntrackable) {
			return r, err
		}
	}
	n.expiresAt = now.Add(keptFor)
	r, n.rates, err = e.scan(ctx, src, q)
	return r, err
}

// keep adopts a new tracker. Its renewal comes at a random time, so that a board's queries don't all stall together.
func (n *entry) keep(t *tracker, now time.Time) {
	life := trackedFor
	for _, c := range t.columns {
		if c.Personal {
			life = keptFor
		}
	}
	n.tracker, n.rates = t, t.converter.used()
	n.renewAt, n.expiresAt = now.Add(life*2/3+rand.N(life/4)), now.Add(life)
}

// entryFor returns the query's entry that has the period within reach and begins closest to it, or a new one.
func (c *Cache) entryFor(key string, p facts.Period) (best *entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.entries[key] {
		if n.reach.includes(p) && (best == nil || n.reach.From+n.reach.To > best.reach.From+best.reach.To) {
			best = n
		}
	}
	if best == nil {
		if c.entries == nil {
			c.entries = map[string][]*entry{}
		}
		n := &entry{key: key, reach: reach(p), turn: fair.NewSlots(1)}
		n.timer = time.AfterFunc(keptFor, func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.drop(n)
		})
		best, c.entries[key] = n, append(c.entries[key], n)
	}
	best.usedAt = time.Now()
	return best
}

// account charges an entry's memory to its class after a request, and gives up what doesn't fit. The caller must have
// the entry's turn.
func (c *Cache) account(n *entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n.isDropped {
		return
	}
	const entryBytes = 1 << 10
	memory, size := cmp.Or(c.Memory, DefaultCacheMemory), entryBytes+len(n.key)+n.rates.bytes()
	c.bytes[n.class], n.bytes, n.usedAt = c.bytes[n.class]-n.bytes, 0, time.Now()
	if t := n.tracker; t != nil {
		all := size + t.memory() + sizeOf(&t.result)
		if all <= memory/2 && c.makeRoom(tracked, memory-all, inUseFor) {
			n.class, n.bytes, n.reach = tracked, all, t.edges.reach
		} else {
			n.tracker, n.renewAt = nil, n.usedAt.Add(keptFor)
		}
	}
	if n.tracker == nil {
		if sizeOf(n.result) > memory/32 {
			n.result = nil
		}
		size += sizeOf(n.result)
		c.makeRoom(plain, memory/8-size, 0)
		n.class, n.bytes, n.reach = plain, size, reach(n.period)
	}
	c.bytes[n.class] += n.bytes
	n.timer.Reset(min(keptFor, time.Until(n.expiresAt)))
}

// makeRoom drops the entries of a class that were used longest ago, until it is within a limit. It spares those that
// were used in the given time, and reports whether it succeeded.
func (c *Cache) makeRoom(class, limit int, spared time.Duration) bool {
	for c.bytes[class] > limit {
		var oldest *entry
		for _, all := range c.entries {
			for _, n := range all {
				if n.class == class && n.bytes > 0 && (oldest == nil || n.usedAt.Before(oldest.usedAt)) {
					oldest = n
				}
			}
		}
		if oldest == nil || time.Since(oldest.usedAt) < spared {
			return false
		}
		c.drop(oldest)
	}
	return true
}

// drop forgets an entry. The requests that have it can still use it.
func (c *Cache) drop(n *entry) {
	if n.isDropped {
		return
	}
	n.timer.Stop()
	n.isDropped, c.bytes[n.class] = true, c.bytes[n.class]-n.bytes
	c.entries[n.key] = slices.DeleteFunc(c.entries[n.key], func(other *entry) bool { return other == n })
	if len(c.entries[n.key]) == 0 {
		delete(c.entries, n.key)
	}
}

// sizeOf returns the memory of a result, which may be nil.
func sizeOf(r *facts.Result) (bytes int) {
	if r == nil {
		return 0
	}
	for _, g := range r.Groups {
		bytes += groupBytes + 8*len(g.Values)
		for _, label := range g.Labels {
			bytes += 24 + len(label)
		}
	}
	return bytes
}
