package scan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"runtime"
	"time"

	"weir/internal/figures/facts"
	"weir/views/query"
)

// The limits of one query.
const (
	DefaultMemory  = 128 << 20
	DefaultTimeout = 30 * time.Second

	maxBy         = 8
	maxValues     = 64
	maxConditions = 512
	maxPasses     = 64 // over groups, and over distinct values
)

// slots limits how many queries run at once, so that they leave memory and cores for the rest of the process.
var slots = make(chan struct{}, min(max(runtime.GOMAXPROCS(0)/2, 2), 4))

// updateSlots does the same for updates of trackers, which must not wait for long scans.
var updateSlots = make(chan struct{}, cap(slots))

// Engine runs queries. The zero value has the default limits and no exchange rates. An error that the asker can fix is
// a *query.ParamError.
type Engine struct {
	Exchange query.Exchange
	Memory   int           // bytes per query
	Timeout  time.Duration // for the scan, and also for the wait before it
	Cache    *Cache        // may be nil

	tracks bool // plans must be able to take rows back
}

// stateLimit returns the memory for groups, sets and results. The rest is for the block being read.
func (e Engine) stateLimit() int { return cmp.Or(e.Memory, DefaultMemory) / 8 * 5 }

// Run answers a query. A source that is a Database does the work itself.
func (e Engine) Run(ctx context.Context, src facts.Source, q facts.Query) (facts.Result, error) {
	if e.Cache != nil {
		return e.Cache.run(ctx, e, src, q)
	}
	result, _, err := e.scan(ctx, src, q)
	return result, err
}

// scan answers a query from all its rows.
func (e Engine) scan(ctx context.Context, src facts.Source, q facts.Query) (result facts.Result, _ usedRates, _ error) {
	p, err := newPlan(src, q, e)
	if err != nil {
		return result, nil, err
	}
	err = e.admit(ctx, slots, func(ctx context.Context) error {
		if db, ok := src.(Database); ok {
			return p.withCalendar(ctx, db, func() error {
				result, err = p.runIn(ctx, db)
				return err
			})
		}
		result, err = p.run(ctx)
		return err
	})
	return result, p.converter.used(), err
}

// await waits for a free slot, and takes it.
func (e Engine) await(ctx context.Context, slots chan<- struct{}) error {
	select {
	case slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(cmp.Or(e.Timeout, DefaultTimeout)):
		return &query.ParamError{Param: "query", Status: http.StatusServiceUnavailable,
			Detail: "the server is busy with other queries; try again shortly"}
	}
}

// admit waits for a free slot, and runs the work under the deadline.
func (e Engine) admit(parent context.Context, slots chan struct{}, work func(context.Context) error) error {
	if err := e.await(parent, slots); err != nil {
		return err
	}
	defer func() { <-slots }()
	timeout := cmp.Or(e.Timeout, DefaultTimeout)
	ctx, cancel := context.WithTimeout(parent, timeout)
	defer cancel()
	err := work(ctx)
	if errors.Is(err, context.DeadlineExceeded) && parent.Err() == nil {
		return invalid("from", "the query took longer than %s; use a shorter range, or fewer fields and values",
			timeout)
	}
	return err
}

// run aggregates all groups. A pass that runs out of memory is repeated with half as many groups or distinct values,
// and the later passes keep that size.
func (p *plan) run(ctx context.Context) (facts.Result, error) {
	groups, valuePasses := share{0, shards}, 1
	for groups.from < shards {
		err := newPass(p, groups).run(ctx, valuePasses)
		width := groups.to - groups.from
		switch {
		case err == nil:
			groups = share{groups.to, groups.to + width}
		case errors.Is(err, errManyGroups) && width > shards/maxPasses:
			groups.to -= width / 2
		case errors.Is(err, errManyValues) && valuePasses < maxPasses:
			valuePasses *= 2
		default:
			return facts.Result{}, err
		}
	}
	p.result.Groups, p.result.Total = p.ranking.groups(), p.ranking.total
	return p.result, nil
}

// The ways to run out of memory.
var (
	errManyGroups = invalid("by", "the query has too many groups to fit in memory; "+
		"use a shorter range, a longer window, a filter, or fewer fields")
	errManyValues = invalid("value", "the query has too many distinct values to fit in memory; "+
		"use a shorter range or a filter")
	errManyCustomers = invalid("to", "there are too many customers to find their first orders; "+
		"use an earlier end, or query the Parquet sink's files")
)

func invalid(param, format string, args ...any) error {
	return &query.ParamError{Param: param, Detail: fmt.Sprintf(format, args...), Status: http.StatusUnprocessableEntity}
}
