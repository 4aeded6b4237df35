package orderlist

import (
	"context"

	"weir/topology/table"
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

// List passes up to limit matching orders to the callback, newest first, starting after the key if there is one. It
// reads each order from the table and checks it again, so it never shows an erased or outdated row.
func (x *Index) List(ctx context.Context, f *Filter, after *Key, limit int, rows Rows,
	each func(id string, o *table.Order),
) (Result, error) {
	keys, total := x.scan(f, after, limit+1)
	return f.readPage(ctx, keys, total, limit, rows, each)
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
		if err := ctx.Err(); err != nil {
			return r, err
		}
		o, _, err := rows.Get(k.ID)
		if err != nil {
			return r, err
		}
		if int(k.Position) < len(o.GetEarlier()) {
			o = o.Earlier[k.Position]
		}
		if o != nil && links.TimeOf(o) == k.Created && f.matches(k.ID, o) {
			each(k.ID, o)
		} else {
			r.Total--
		}
	}
	return r, nil
}
