package questions

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"weir/views/internal/facts"
	"weir/views/internal/facts/scan"
	"weir/views/query"
)

// resultCache keeps small results for as long as the facts don't change. Figures share terms, and reports repeat their
// queries. A result from ClickHouse may be newer than the extent that it is kept under, but never older.
type resultCache struct {
	mu      sync.Mutex
	basis   resultBasis
	results map[string]facts.Result
	groups  int
}

// resultBasis is what all cached results were computed from.
type resultBasis struct {
	extent facts.Extent
	shop   *query.Shop
}

const (
	// resultsFor limits the life of a result, because exchange rates can change while the facts don't, and because an
	// erased id must not stay in memory.
	resultsFor = time.Minute
	// These limit the cache to a few megabytes.
	maxCachedGroups, maxCachedQueryBytes = 20_000, 8 << 10
)

// run returns the query's result on the source. The result is shared, so callers must not modify it.
func (c *resultCache) run(ctx context.Context, e scan.Engine, src facts.Source, shop *query.Shop,
	q facts.Query) (facts.Result, error) {
	key, err := json.Marshal([]any{q, q.Zone.String(), e.Exchange.Base})
	if err != nil || len(key) > maxCachedQueryBytes {
		return e.Run(ctx, src, q)
	}
	c.mu.Lock()
	result, ok := c.results[string(key)]
	ok = ok && c.basis == resultBasis{src.Extent(), shop}
	c.mu.Unlock()
	if ok {
		return result, nil
	}
	if result, err = e.Run(ctx, src, q); err == nil && len(result.Groups) <= maxCachedGroups/4 {
		c.put(resultBasis{src.Extent(), shop}, string(key), result)
	}
	return result, err
}

func (c *resultCache) put(basis resultBasis, key string, result facts.Result) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.results == nil {
		time.AfterFunc(resultsFor, c.clear)
	}
	if c.results == nil || c.basis != basis || len(c.results) >= cacheMaxEntries || c.groups > maxCachedGroups {
		c.basis, c.results, c.groups = basis, map[string]facts.Result{}, 0
	}
	c.results[key] = result
	c.groups += len(result.Groups)
}

func (c *resultCache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.results = nil
}
