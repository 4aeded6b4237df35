package figures

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/views/facts"
	"weir/views/query"
)

// Reader runs the queries of one request on one source, and collects the reasons to doubt their results. Results
// may be shared, so callers must not modify them. In ClickHouse, a later query may see more changes than an earlier
// one, so callers must not rely on two results having the same groups or totals.
type Reader struct {
	Source         facts.Source
	Scan           func(context.Context, facts.Query) (facts.Result, error)
	RebuiltAt      int64       // when the orders table was rebuilt, or 0
	ArchivedBefore int64       // only the archive may have older orders
	StatusesLag    func() bool // may be nil
	Unchecked      Unchecked
	Warnings       []string
	Now            time.Time      // zero: no warnings are weighed
	Weighed        []query.Caveat // see Notes

	checked      []facts.Period  // see checkSales
	checkedLines []facts.Period  // see checkLines
	gaps         map[string]Gap  // by warning
	found        map[string]bool // see hasOrder
}

// StatusesBehind is the warning for an answer that depends on risk statuses while they trail the verdicts.
const StatusesBehind = "Risk statuses are behind, so some orders still have an earlier one."

// Run runs a query and notes its warnings.
func (r *Reader) Run(ctx context.Context, q facts.Query) (facts.Result, error) {
	result, err := r.Scan(ctx, q)
	if err != nil {
		return result, err
	}
	err = r.Check(ctx, q)
	if c := result.Converted; c != nil && len(c.Missing) > 0 {
		r.Warn("%s", noRate(c.Missing))
	}
	if result.Approximate {
		r.Warn("%s", roughQuantiles)
	}
	return result, err
}

// Check notes the warnings that don't depend on a query's result.
func (r *Reader) Check(ctx context.Context, q facts.Query) error {
	extent := r.Source.Extent()
	if extent.Behind {
		r.Warn(notStored)
	} else if extent.Partial {
		r.Warn("weir is still loading the orders, so some are missing.")
	}
	if r.StatusesLag != nil && usesStatuses(q) && r.StatusesLag() {
		r.Warn(StatusesBehind)
	}
	if q.Period.From < extent.KeptSince {
		r.Warn("Orders from before %s may have been deleted, so the range is incomplete.", date(extent.KeptSince, q.Zone))
	}
	if q.Period.From < r.RebuiltAt {
		r.Warn("The orders were rebuilt on %s, so older ones may be missing.", date(r.RebuiltAt, q.Zone))
	}
	r.Warnings = r.Unchecked.Warn(r.Warnings, q.Period)
	r.checkArchived(q)
	return r.checkGaps(ctx, q)
}

func usesStatuses(q facts.Query) bool { return slices.Contains(wordsOf(q), "risk_status") }

// Warn adds a warning, unless the reader already has it.
func (r *Reader) Warn(format string, args ...any) {
	r.Warnings = addOnce(r.Warnings, fmt.Sprintf(format, args...))
}

func addOnce(list []string, more ...string) []string {
	for _, text := range more {
		if !slices.Contains(list, text) {
			list = append(slices.Clip(list), text)
		}
	}
	return list
}

func noRate(currencies []string) string {
	return fmt.Sprintf(lacksRate, strings.Join(currencies, ", "))
}

func date(at int64, zone *time.Location) string {
	if zone == nil {
		zone = time.UTC
	}
	return time.UnixMilli(at).In(zone).Format(time.DateOnly)
}

// covers reports whether the snapshot has all orders from the given time on.
func (r *Reader) covers(from int64) bool {
	return !r.Source.Extent().Partial && from >= r.completeSince()
}

// completeSince returns the time before which orders may have been deleted or lost, or 0.
func (r *Reader) completeSince() int64 { return max(r.Source.Extent().KeptSince, r.RebuiltAt) }

// Parts returns a query's aggregates, and all its conditions, including those of the aggregates.
func Parts(q facts.Query) (aggregates []facts.Aggregate, conditions []facts.Condition) {
	for _, v := range q.Values {
		if aggregates = append(aggregates, v.Aggregate); v.Under != nil {
			aggregates = append(aggregates, *v.Under)
		}
	}
	conditions = slices.Clone(q.Where)
	for _, a := range aggregates {
		conditions = append(conditions, a.Where...)
	}
	return aggregates, conditions
}
