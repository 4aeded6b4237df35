package join

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/govalues/decimal"

	"weir/topology/event"
)

const (
	sortBytes       = 16 << 20 // what each sorter holds in memory
	maxRowsPerOrder = 50_000
	madeUpID        = "row-" // starts the id of an order that has none in its file
)

// Options are the settings of a run.
type Options struct {
	// ImportedAt is written to each event as snapshot.imported_at, and later times are refused. It may be zero.
	ImportedAt time.Time
	// TempDir is the folder for sorting. The default is the system's.
	TempDir string
	// Progress is called now and then with the number of rows read so far. It may be nil.
	Progress func(rows int64)

	sortBytes int // for tests
}

// Result holds the events of a run in temporary files, until it is closed.
type Result struct {
	Tally Tally

	events, orders *sorter
	importedAt     time.Time
	rounding       map[string]decimal.Decimal // in minor units, by currency
	key, value     []byte                     // buffers
}

// Run reads the tables and joins their rows. It fails if a mapping is invalid or doesn't fit its table; bad rows are
// only counted. The caller must close the result.
func Run(ctx context.Context, inputs []Input, options Options) (*Result, error) {
	newSorter := func() *sorter { return &sorter{dir: options.TempDir, limit: cmp.Or(options.sortBytes, sortBytes)} }
	c := &collector{codec: codec{numbers: map[string]int{}}, sorted: newSorter(), progress: func(int64) {}}
	defer c.sorted.close()
	for turn := range c.waiting {
		c.waiting[turn] = newSorter()
		c.waiting[turn].limit /= 2
		defer c.waiting[turn].close()
	}
	if options.Progress != nil {
		c.progress = options.Progress
	}
	sources, err := c.prepare(inputs, options.ImportedAt)
	if err != nil {
		return nil, err
	}
	if err := c.collect(ctx, sources); err != nil {
		return nil, err
	}
	r := &Result{events: newSorter(), orders: newSorter(), importedAt: options.ImportedAt,
		rounding: map[string]decimal.Decimal{}}
	r.orders.limit /= 8
	if err := r.joinAll(ctx, c); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	for _, s := range sources {
		s.account.addTo(&r.Tally)
	}
	for i := range r.Tally.Money {
		r.Tally.Money[i].Rounding = round(r.rounding[r.Tally.Money[i].Currency])
	}
	slices.SortFunc(r.Tally.Money, func(a, b Money) int { return strings.Compare(a.Currency, b.Currency) })
	return r, nil
}

// joinAll joins the rows that have the same key, one key at a time.
func (r *Result) joinAll(ctx context.Context, c *collector) error {
	var key string
	var rows []*row
	isTooLong := false
	customer := func(id string) *row { return c.lookUp(Customers, id) }
	flush := func() {
		if isTooLong {
			dropAll(rows, tooManyRows.about(strings.TrimPrefix(key, unnamed)))
		} else {
			for id, rows := range ordersIn(key, withoutIgnored(rows)) {
				r.add(joinOrder(id, rows, customer))
			}
		}
		for _, row := range rows {
			row.in.table.note(row)
			row.in.table.settle(row.number, row.verdict)
		}
		rows = rows[:0]
	}
	for rec, err := range c.sorted.sorted(ctx) {
		if err := cmp.Or(err, r.events.err, r.orders.err); err != nil {
			return err
		}
		if string(rec.key) != key {
			flush()
			key, isTooLong = string(rec.key), false
		} else if len(rows) == maxRowsPerOrder {
			isTooLong = true
			flush()
		}
		rows = append(rows, c.unpack(string(rec.value)))
	}
	flush()
	return cmp.Or(r.events.finish(), r.orders.finish())
}

// ordersIn yields the orders of the rows that share a key, with their ids. That is one order, unless the rows have no
// id and are merely alike, or the exports of two shops have the same order_key for different ids.
func ordersIn(key string, rows []*row) iter.Seq2[string, []*row] {
	return func(yield func(string, []*row) bool) {
		ids := make(map[*row]string, len(rows))
		if hash, ok := strings.CutPrefix(key, unnamed); ok {
			numbers, inTable := map[[2]any]int{}, counter{}
			for _, r := range rows {
				line := [2]any{r.in.table, r.number}
				if numbers[line] == 0 {
					numbers[line] = inTable.next(r.in.table, "").number
				}
				if ids[r] = madeUpID + hash; numbers[line] > 1 {
					ids[r] += "-" + strconv.Itoa(numbers[line])
				}
			}
		} else {
			ownID := func(rows []*row) (id string) {
				for _, r := range rows {
					if r.has("order_key") && r.has("order_id") && (id == "" || r.text("order_id") < id) {
						id = r.text("order_id")
					}
				}
				return id
			}
			usual := cmp.Or(ownID(rows), key)
			for _, rows := range groupBy(rows, func(r *row) *table { return r.in.table }) {
				id := cmp.Or(ownID(rows), usual)
				for _, r := range rows {
					ids[r] = id
				}
			}
		}
		for _, rows := range groupBy(rows, func(r *row) string { return ids[r] }) {
			if !yield(ids[rows[0]], rows) {
				return
			}
		}
	}
}

// add stores the events of an order and what weir should count for it, and adds them to the tally.
func (r *Result) add(o *order) {
	if len(o.facts) == 0 {
		return
	}
	t, start := &r.Tally, o.facts[0].at
	for i := range o.facts {
		f := &o.facts[i]
		r.key = binary.BigEndian.AppendUint64(r.key[:0], uint64(f.at))
		r.value = appendText(append(r.value[:0], byte(f.event)), o.id)
		r.value = f.appendJSON(r.value, o.id, r.importedAt)
		r.events.add(r.key, r.value)
		start = min(start, f.at)
		t.Events, t.First, t.Last = t.Events+1, min(cmp.Or(t.First, f.at), f.at), max(t.Last, f.at)
	}
	if o.head != nil {
		t.Orders++
	}
	for _, b := range o.money {
		want := Order{ID: o.id, Placed: o.head != nil, At: start, Currency: b.currency, Captured: b.captured,
			Refunded: b.refunded, HasTotal: o.hasTotal && b.currency == o.currency}
		if want.HasTotal {
			want.Total = toMinor(o.total, o.currency)
			off := plus(decimal.MustNew(want.Total, 0), inMinorUnits(o.total, o.currency).Neg())
			r.rounding[b.currency] = plus(r.rounding[b.currency], off)
		}
		t.addMoney(want)
		r.orders.add(nil, want.pack(r.value[:0]))
	}
}

func (t *Tally) addMoney(o Order) {
	if o.Currency == "" {
		return
	}
	at := slices.IndexFunc(t.Money, func(m Money) bool { return m.Currency == o.Currency })
	if at < 0 {
		at, t.Money = len(t.Money), append(t.Money, Money{Currency: strings.Clone(o.Currency)})
	}
	m := &t.Money[at]
	m.Ordered, m.Captured, m.Refunded = m.Ordered+o.Total, m.Captured+o.Captured, m.Refunded+o.Refunded
	if !o.Placed {
		m.WithoutOrder += o.Captured
	}
}

func (o *Order) pack(dst []byte) []byte {
	dst = appendText(appendText(dst, o.ID), o.Currency)
	for _, n := range [...]int64{int64(compareFlags(o.Placed, false)), int64(compareFlags(o.HasTotal, false)),
		int64(o.At), o.Total, o.Captured, o.Refunded} {
		dst = binary.AppendUvarint(dst, uint64(n))
	}
	return dst
}

// Events returns the events in time order. It can be called again.
func (r *Result) Events(ctx context.Context) iter.Seq2[Event, error] {
	return decoded(r.events.sorted(ctx), func(rec record) Event {
		length, n := binary.Uvarint(rec.value[1:])
		rest := rec.value[1+n:]
		return Event{Type: event.Type(rec.value[0]), At: event.UnixMilli(binary.BigEndian.Uint64(rec.key)),
			OrderID: string(rest[:length]), JSON: bytes.Clone(rest[length:])}
	})
}

// Orders returns what weir should count for each order. Those with the same id follow each other. It can be called
// again.
func (r *Result) Orders(ctx context.Context) iter.Seq2[Order, error] {
	return decoded(r.orders.sorted(ctx), func(rec record) Order {
		u := unpacker(rec.value)
		return Order{ID: u.text(), Currency: u.text(), Placed: u.number() > 0, HasTotal: u.number() > 0,
			At: event.UnixMilli(u.number()), Total: int64(u.number()), Captured: int64(u.number()),
			Refunded: int64(u.number())}
	})
}

func decoded[T any](records iter.Seq2[record, error], decode func(record) T) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for rec, err := range records {
			var value T
			if err == nil {
				value = decode(rec)
			}
			if !yield(value, err) {
				return
			}
		}
	}
}

// Close releases the temporary files.
func (r *Result) Close() error { return errors.Join(r.events.close(), r.orders.close()) }
