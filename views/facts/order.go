package facts

import (
	"cmp"
	"math"
	"slices"

	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// Of returns a fact for each order in a row of the orders table, oldest first. The facts share the row's strings.
func (s *Schema) Of(id string, row *table.Order) []Fact {
	if s.cells != nil {
		s.cells = s.cells[:0]
	}
	var all []Fact
	for _, o := range append(slices.Clip(row.GetEarlier()), row) {
		if o.GetCreated() || o.HasEvents() {
			all = append(all, s.OfOrder(id, o))
		}
	}
	return all
}

// KeyOf returns the key of one order.
func KeyOf(id string, o *table.Order) Key {
	if !o.Created && len(o.Entries) > 0 {
		return Key{id, o.Entries[0].AtMs}
	}
	return Key{id, o.CreatedAtMs}
}

// IsUnshipped reports whether the shop still owes a paid order some of its goods.
func IsUnshipped(o *table.Order) bool {
	shipping := cmp.Or(o.Terms.GetShipping(), event.ShippingRequired)
	needsParcel := shipping == event.ShippingRequired && o.Terms.GetOrigin() != event.OriginTill
	isOff := o.CalledOffAtMs() != 0 || o.RefundedMinor > 0 && o.RefundedMinor >= o.CapturedMinor
	return o.PaidAtMs != 0 && needsParcel && !isOff && o.AwaitsParcel()
}

// row is what columns read: an order, and the item or event of the current row.
type row struct {
	metric.Facts
	item     *table.Item
	line     *itemRow
	position int64
	sales    sales
	excess   int64  // the part of a capture that is beyond the total
	booked   string // the type of a booking's row

	key             Key
	isPlaced        bool
	items           []*table.Item // none if the order is deleted
	payment         field.Payment
	carrier         string
	units, disputed int64
	deliveredAt     int64
	ledger
	itemRows []itemRow
	latest   []latestRows // for each of the ledger's lines
	shipping []shipping   // likewise
}

// OfOrder returns the fact of one order, without the earlier orders that had its id.
func (s *Schema) OfOrder(id string, o *table.Order) Fact {
	r := s.row
	if r == nil {
		r = new(row)
	}
	r.summarize(id, o)
	f := Fact{Key: r.key, IsLoose: !o.Created}
	if n := len(o.Entries); n > 0 {
		const prime = 1_000_000_007
		f.LastEvent = (o.Entries[n-1].AtMs*prime+int64(o.Entries[n-1].Type))*prime + o.Entries[n-1].AmountMinor
	}
	f.Rows[Items], f.Rows[Events] = make([][]Cell, 0, len(o.Items)), make([][]Cell, 0, len(o.Entries))
	r.sales = r.rest
	s.add(&f, Orders, r)
	r.listItemRows()
	for i := range r.itemRows {
		r.line, r.item = &r.itemRows[i], r.itemRows[i].item
		s.add(&f, Items, r)
	}
	owed := r.charged.money()
	metric.CountedEvents(o, func(counted *metric.Facts) {
		if counted.Type == event.OrderCreated {
			return
		}
		r.Facts, r.sales, r.excess = *counted, r.refunds[counted.Entry], 0
		if e := counted.Entry; r.charged.counts && isCapture(o, e) {
			r.excess, owed = e.AmountMinor-owed, max(0, owed-e.AmountMinor)
		}
		s.add(&f, Events, r)
	})
	r.booked, r.excess = Sold, 0
	for _, c := range r.changes {
		r.Facts, r.sales = metric.Facts{Order: o, At: event.UnixMilli(c.at)}, c.sales
		s.add(&f, Events, r)
		r.booked = Adjusted
	}
	return f
}

// add appends the current row to a table. The order's own row must come first.
func (s *Schema) add(f *Fact, t Table, r *row) {
	cells := s.newCells(len(s.readers[t]))
	if t != Orders {
		copy(cells, f.Rows[Orders][0][:s.shared])
	}
	r.position = int64(len(f.Rows[t]))
	for i, read := range s.readers[t] {
		if read != nil {
			cells[i] = read(r)
		}
	}
	f.Rows[t] = append(f.Rows[t], cells)
}

// summarize works out what an order's events and items add up to.
func (r *row) summarize(id string, o *table.Order) {
	*r = row{Facts: metric.Facts{Order: o}, key: KeyOf(id, o), deliveredAt: field.DeliveredAt(o), ledger: r.ledger,
		itemRows: r.itemRows[:0], latest: r.latest[:0], shipping: r.shipping[:0]}
	r.replay(o)
	if r.isPlaced = o.IsPlaced(); r.isPlaced || !o.Created {
		r.items = o.Items
	}
	r.payment, r.carrier = field.PaymentOf(o), field.CarrierOf(o)
	for _, e := range o.Entries {
		if !e.Undone && event.Type(e.Type) == event.PaymentDisputed && e.Currency == o.Currency {
			r.disputed += e.AmountMinor
		}
	}
	for _, item := range o.OrderedItems() {
		r.units += item.Quantity
	}
}

// own returns a sum in the order's currency, which is unknown if the order has none.
func (r *row) own(minor int64) int64 { return known(minor, r.Order.Currency != "") }

func (r *row) eventType() string {
	switch {
	case r.Entry == nil:
		return r.booked
	case r.Unanswered:
		return Unanswered
	}
	return r.Type.String()
}

// mainCategory gives orders a category in shops that send categories only with items.
func (r *row) mainCategory() string {
	category, largest := "", int64(math.MinInt64)
	for _, item := range r.Order.Items {
		if amount, _ := field.ItemAmount(item); item.Category != "" && amount > largest {
			category, largest = item.Category, amount
		}
	}
	return cmp.Or(r.Order.Category, category)
}
