package scan

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"weir/views/facts"
)

// errUntrackable means that a query's state doesn't fit in one pass.
var errUntrackable = errors.New("the query needs too much memory to be tracked")

var errOtherOwners = errors.New("a guest's orders have moved to another customer")

// tracker keeps the state of a query's pass. For another version of the facts, it subtracts the rows that are gone, and
// adds the new ones. So an update costs the same however many orders are stored.
type tracker struct {
	*pass
	version facts.Versioned // that the state is about; it may be closed
	period  facts.Period    // likewise
	edges   edges
	result  facts.Result
	isDirty bool // rows were counted since the result was made
}

// newTracker scans the source. The tracker can then follow the periods that are near the query's.
func newTracker(ctx context.Context, e Engine, src facts.Versioned, q facts.Query) (*tracker, error) {
	t := &tracker{version: src, period: q.Period, edges: edges{reach: reach(q.Period)}, isDirty: true}
	q.Period, e.tracks = t.edges.outer(), true
	p, err := newPlan(src, q, e)
	if err != nil {
		return nil, err
	}
	sizes := new(count)
	p.inputs = append(p.inputs, input{start: func() accumulator { return sizes }})
	if t.pass = newPass(p, share{0, shards}); len(p.keys) > 0 {
		t.sizes = sizes
	}
	t.edges.bind(t.frame)
	if err := t.loadOwners(ctx); err != nil {
		return nil, err
	}
	if t.customers != nil {
		if err := t.customers.load(ctx, 0); err != nil || !t.customers.hasAll() {
			return nil, cmp.Or(untrackable(err), errUntrackable)
		}
	}
	if err := t.count(ctx, src, 1); err != nil {
		return nil, untrackable(err)
	}
	return t, t.finish(ctx)
}

// untrackable translates the errors of a pass that runs out of memory.
func untrackable(err error) error {
	if errors.Is(err, errManyGroups) || errors.Is(err, errManyCustomers) {
		return errUntrackable
	}
	return err
}

// update brings the result to another version and period. After an error, the tracker is useless.
func (t *tracker) update(ctx context.Context, e Engine, src facts.Versioned, period facts.Period) error {
	if err := t.checkOwners(ctx, src); err != nil {
		return err
	}
	removed, added := src.Since(t.version)
	if t.version, t.src = src, (widened{src, t.src.Schema()}); t.converter != nil {
		t.converter.Exchange = e.Exchange
	}
	if err := t.count(ctx, removed, -1); err != nil {
		return err
	}
	if err := t.count(ctx, added, 1); err != nil {
		return err
	}
	if err := t.move(ctx, period); err != nil {
		return err
	}
	if t.customers != nil {
		if err := t.updateCustomers(ctx, removed, added); err != nil {
			return err
		}
	}
	return t.finish(ctx)
}

// checkOwners fails if guests have other owners in a version, because any of their orders may then count differently.
func (t *tracker) checkOwners(ctx context.Context, src facts.Versioned) error {
	before := t.owners.found
	t.owners.src, t.owners.found = src, nil
	if err := t.loadOwners(ctx); err != nil || t.owners.found == before {
		return err
	}
	return errOtherOwners
}

// count adds or subtracts all rows of a source.
func (t *tracker) count(ctx context.Context, src facts.Source, sign int64) error {
	return src.Scan(ctx, t.frame.read, func(b *facts.Block) error {
		t.edges.collect(b, sign)
		return t.countBlock(ctx, b, sign)
	})
}

// countBlock adds or subtracts the rows of a block that are in the period, and pass any further filters.
func (t *tracker) countBlock(ctx context.Context, b *facts.Block, sign int64, filters ...filter) error {
	if t.period != (facts.Period{}) {
		filters = append(filters, t.during(t.period))
	}
	if !t.enter(b, append(filters, t.filters...)) {
		return ctx.Err()
	}
	t.isDirty = true
	return t.addBlock(ctx, sign)
}

// move changes the period. It recounts the orders with a row between an old bound and a new one.
func (t *tracker) move(ctx context.Context, to facts.Period) error {
	if to == t.period {
		return nil
	}
	added, removed := t.edges.crossing(t.period, to)
	recount := func(sign int64) error {
		return cmp.Or(t.countBlock(ctx, added, sign), t.countBlock(ctx, removed, -sign))
	}
	if err := recount(-1); err != nil {
		return err
	}
	t.period = to
	return recount(1)
}

// updateCustomers recounts the customers whose first order may have changed. Their orders from before both the old and
// the new first one count the same either way, so usually only the newest orders are read.
func (t *tracker) updateCustomers(ctx context.Context, removed, added facts.Source) error {
	c := t.customers
	changed, err := c.findChanged(ctx, removed, added)
	if err != nil || len(changed.hashes) == 0 {
		return err
	}
	read := t.frame.read
	read.Skip = changed.skip
	recount := func(sign int64) error {
		return t.src.Scan(ctx, read, func(b *facts.Block) error {
			return t.countBlock(ctx, b, sign, changed.filter(c.hashes))
		})
	}
	if err := recount(-1); err != nil {
		return err
	}
	if err := c.reload(ctx, changed); err != nil || !c.hasAll() {
		return cmp.Or(err, errUntrackable)
	}
	return recount(1)
}

// finish makes the result if it may have changed, and frees the memory for reading blocks.
func (t *tracker) finish(ctx context.Context) error {
	defer t.release()
	if !t.isDirty {
		return nil
	}
	if err := t.rank(ctx); err != nil {
		return err
	}
	t.result, t.isDirty = t.plan.result, false
	t.result.Groups, t.result.Total = t.ranking.groups(), t.ranking.total
	t.ranking.reset()
	return nil
}

func (t *tracker) release() {
	t.block, t.rows, t.batch, t.subset = nil, nil, nil, nil
	t.grouper.vectors, t.grouper.ofRow, t.grouper.combinations = nil, nil, nil
	for _, c := range t.columns {
		c.computed, c.rewritten, c.loaded = nil, nil, facts.Vector{}
	}
}

// planBytes is the approximate size of a plan that has no groups.
const planBytes = 96 << 10

// memory returns the bytes that the tracker keeps between updates, apart from its result.
func (t *tracker) memory() int {
	size := planBytes + t.grouper.bytes() + t.edges.bytes()
	for _, a := range t.accumulators {
		size += a.bytes()
	}
	if t.customers != nil {
		size += t.customers.bytes()
	}
	return size
}

// changedCustomers are those whose first order may have changed.
type changedCustomers struct {
	hashes map[int64]bool
	since  int64 // none of their first orders was or is earlier
}

func (c changedCustomers) skip(created facts.Period) bool {
	return created.To != 0 && created.To <= c.since
}

func (c changedCustomers) filter(hashes *column) filter {
	return filter{keep: func(rows []int32) []int32 {
		in := hashes.numbers()
		return slices.DeleteFunc(rows, func(r int32) bool { return !c.hashes[in[r]] })
	}}
}

// findChanged compares the candidates for first orders that were removed and added. Most changes leave an order's
// customer, time and id as they were, and so cancel out.
func (c *customers) findChanged(ctx context.Context, removed, added facts.Source) (changedCustomers, error) {
	type candidate struct{ customer, at, id int64 }
	changed, surplus := changedCustomers{map[int64]bool{}, highest}, map[candidate]int{}
	for i, src := range []facts.Source{removed, added} {
		orders, err := c.candidates()
		if err != nil {
			return changed, err
		}
		hashes, ids := orders.hashes(orders.customer()), orders.hashes(orders.stored(facts.OrderID))
		times := orders.time()
		orders.src, orders.filters = src, append(orders.filters, known(hashes))
		if err := orders.scan(ctx, func() error {
			for _, r := range orders.rows {
				surplus[candidate{hashes.numbers()[r], times.numbers()[r], ids.numbers()[r]}] += 2*i - 1
			}
			return nil
		}); err != nil {
			return changed, err
		}
	}
	for order, n := range surplus {
		if first, ok := c.first.get(order.customer); n != 0 && (!ok || order.at <= first>>1) {
			changed.hashes[order.customer], changed.since = true, min(changed.since, order.at)
		}
	}
	return changed, nil
}

// reload finds the first orders of some customers again.
func (c *customers) reload(ctx context.Context, changed changedCustomers) error {
	for hash := range changed.hashes {
		first, _ := c.first.put(hash)
		*first = highest // later than any order, which is the same as having none
		delete(c.ties, hash)
	}
	return c.find(ctx, changed.filter, changed.skip)
}
