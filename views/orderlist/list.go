package orderlist

import (
	"cmp"
	"context"
	"math"

	"weir/topology/table"
	"weir/views/internal/facts"
	"weir/views/links"
)

// Rows reads an order's row. It returns nil if there is none.
type Rows interface {
	Get(id string) (row *table.Order, partition int32, err error)
}

// Result describes one page of a list.
type Result struct {
	Total   int  // matches on all pages
	Next    *Key // where the next page starts; nil on the last page
	Partial bool // the index is being built, so orders may be missing
}

// List passes up to limit matching orders to the callback, starting after the key if there is one. They come newest
// first, unless the filter has a ranking. It reads each order from the table and checks it again, so it never shows an
// erased or outdated row.
func (x *Index) List(ctx context.Context, f *Filter, after *Key, limit int, rows Rows,
	each func(id string, o *table.Order),
) (Result, error) {
	if f.ranking == nil {
		keys, total := x.scan(f, after, limit+1)
		return f.readPage(ctx, keys, total, limit, rows, each)
	}
	all, _ := x.scan(f, nil, math.MaxInt/2) // the index has no totals, so every row must be read
	f.ranking.Start(after, limit+1)
	for _, k := range all {
		o, err := f.read(ctx, k, rows)
		if err != nil {
			return Result{}, err
		}
		if o == nil {
			continue
		}
		minor := int64(facts.Missing)
		if o.IsPlaced() && o.HasTotal(false) {
			minor = o.TotalMinor
		}
		f.ranking.Add([]byte(k.ID), k.Position, k.Created, minor, []byte(o.Currency))
	}
	return f.readPage(ctx, f.ranking.Keys(), f.ranking.orders, limit, rows, each)
}

// readPage passes the orders of the first keys to the callback, unless they no longer match.
func (f *Filter) readPage(ctx context.Context, keys []Key, total, limit int, rows Rows,
	each func(id string, o *table.Order),
) (Result, error) {
	r := Result{Total: total}
	if len(keys) > limit {
		keys, r.Next = keys[:limit], &keys[limit-1]
	}
	for _, k := range keys {
		o, err := f.read(ctx, k, rows)
		if err != nil {
			return r, err
		}
		if o != nil {
			each(k.ID, o)
		} else {
			r.Total--
		}
	}
	return r, nil
}

// read returns a key's order, or nil if it is gone or no longer matches.
func (f *Filter) read(ctx context.Context, k Key, rows Rows) (*table.Order, error) {
	o, _, err := rows.Get(k.ID)
	if int(k.Position) < len(o.GetEarlier()) {
		o = o.Earlier[k.Position]
	}
	if err = cmp.Or(ctx.Err(), err); err != nil || o == nil || links.TimeOf(o) != k.Created || !f.matches(k.ID, o) {
		return nil, err
	}
	return o, nil
}
