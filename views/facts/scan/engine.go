package scan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"runtime"
	"time"

	"weir/internal/lib/fair"
	"weir/internal/lib/tasks"
	"weir/views/facts"
	"weir/views/query"
)

// The limits of one query.
const (
	DefaultMemory  = 128 << 20
	DefaultTimeout = 30 * time.Second

	leastMemory   = 32 << 20
	maxBy         = 8
	maxValues     = 64
	maxConditions = 512
	maxPasses     = 64 // over groups, and over distinct values
)

// slots limits how many queries run at once, so that they leave memory and cores for the rest of the process.
var slots = fair.NewSlots(slotsPerClient)

var slotsPerClient = min(max(runtime.GOMAXPROCS(0)/2, 2), 4)

// updateSlots does the same for updates of trackers, which must not wait for long scans.
var updateSlots = fair.NewSlots(slotsPerClient)

// Engine runs queries. The zero value has the default limits and no exchange rates. An error that the asker can fix is
// a *query.ParamError.
type Engine struct {
	Exchange query.Exchange
	Memory   int           // bytes per query
	Timeout  time.Duration // for the scan, and also for the wait before it
	Cache    *Cache        // may be nil

	tracks bool // plans must be able to take rows back
}

// stateLimit returns the memory for groups, sets and results. The rest is for the block being read. On a small server,
// all slots together get about as much as the clients' budget, and a large query takes more passes.
func (e Engine) stateLimit() int {
	_, budget := fair.Memory.Usage()
	return cmp.Or(e.Memory, min(DefaultMemory, max(leastMemory, budget/(slotsPerClient+1)))) / 8 * 5
}

// Run answers a query, and charges the result to the request's client. A source that is a Database does the work
// itself.
func (e Engine) Run(ctx context.Context, src facts.Source, q facts.Query) (result facts.Result, err error) {
	if e.Cache != nil {
		result, err = e.Cache.run(ctx, e, src, q)
	} else {
		result, _, err = e.scan(ctx, src, q)
	}
	if err == nil {
		err = fair.Reserve(ctx, sizeOf(&result))
	}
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

// await waits for a free slot, and takes it. The wait doesn't count as the request's work.
func (e Engine) await(ctx context.Context, slots *fair.Slots, client string) (release func(), err error) {
	limited, cancel := context.WithTimeout(ctx, cmp.Or(e.Timeout, DefaultTimeout))
	defer cancel()
	release, err = slots.Acquire(limited, client, func() func() { return tasks.Waiting(ctx) })
	if err != nil && ctx.Err() == nil {
		return nil, &query.ParamError{Param: "query", Status: http.StatusServiceUnavailable,
			Detail: "the server is busy with other queries; try again shortly"}
	}
	return release, err
}

// admit waits for the client's turn, and runs the work under the deadline.
func (e Engine) admit(parent context.Context, slots *fair.Slots, work func(context.Context) error) error {
	release, err := e.await(parent, slots, fair.Client(parent))
	if err != nil {
		return err
	}
	defer release()
	timeout := cmp.Or(e.Timeout, DefaultTimeout)
	ctx, cancel := context.WithTimeout(parent, timeout)
	defer cancel()
	err = work(ctx)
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
