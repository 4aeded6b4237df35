package facts

import (
	"slices"

	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/table"
)

// line is a row of the items table. Its money is after discounts and without tax.
type line struct {
	item            *table.Item // as it was ordered; without units if it was added later
	origin          int         // its index among the lines that the order was placed with, or -1
	hasPrice        bool
	units           int64 // sold
	sales, refunded int64
	soldAt          int64
	refundedAt      int64
	added           int64 // the worth of the units that an edit added
	unsettled       int64 // the worth of removed units that no refund names
}

func lineColumns() []definition {
	return []definition{
		integer("product_sales", Money, "What the line earned, after discounts and without tax",
			func(r *row) int64 { return known(r.line.sales, r.line.hasPrice) }),
		integer("units_sold", Number, "Units sold, after edits", func(r *row) int64 { return r.line.units }),
		flag("added_later", "An edit added the line", func(r *row) bool { return r.line.origin < 0 }),
		moment("sold_at", "When the line was sold", func(r *row) int64 { return r.line.soldAt }),
	}
}

// priceLines works out what each of the order's lines has earned and lost. It uses what the events state, and
// splits the rest by share.
func (r *row) priceLines(sale sales, refunds map[*table.Entry]sales, rest sales) {
	o := r.Order
	if len(r.items) == 0 {
		return
	}
	var overpaid int64
	if !sale.counts {
		r.price = o.SaleTotal()
		sale = sales{counts: true, total: r.price}
		refunds, rest = refundsOf(o, sale)
	} else if r.price, overpaid = r.highestPrice(); r.price != sale.total {
		sale = r.saleOf(r.price)
	}
	r.listLines()
	unnamed, isNamed := r.nameRefunds(refunds)
	if o.HasTotal(false) {
		r.fitSales(max(0, sale.net()))
	}
	r.dateAddedLines()
	if rest.returns <= 0 {
		return
	}
	left := rest.returns - r.sum(refundedOf)
	// No line comes back with an overpayment.
	repaid := max(0, min(left, event.Share(rest.returns, overpaid, o.RefundedMinor)))
	left, unnamed = left-repaid, max(0, unnamed-repaid)
	// The total may have fees, and tax or shipping that no breakdown states. A refund's rest is more likely for those,
	// or for the shipping, than for lines that it doesn't name.
	other := max(0, sale.net()-r.sum(salesOf))
	if isNamed {
		absorbed := max(0, min(left-unnamed, other+rest.shipping))
		left, other = left-absorbed, max(0, other-absorbed)
	}
	left -= r.spread(min(left, r.sum(unsettledOf)), 0, unsettledOf, r.addRefund)
	r.spread(min(left, r.sum(keptOf)+other), other, keptOf, r.addRefund)
}

// listLines lists the current lines. If the order was sold for more than it costs now, they are followed by those that
// an edit has deleted, because those may have been paid for.
func (r *row) listLines() {
	o := r.Order
	for i, item := range o.CurrentItems() {
		r.addLine(item, i)
	}
	if len(o.Current) == 0 {
		return
	}
	origins := o.Origins()
	for i, origin := range origins {
		l := &r.lines[i]
		added := l.units
		if l.origin = origin; origin >= 0 {
			added -= r.items[origin].Quantity
		}
		if added > 0 && l.sales > 0 {
			l.added = event.Share(l.sales, added, l.units)
		}
	}
	for i, item := range r.items {
		if r.price > o.TotalMinor && !slices.Contains(origins, i) {
			deleted := item.CloneVT()
			deleted.RemovedQuantity = deleted.Quantity
			r.addLine(deleted, i)
		}
	}
}

func (r *row) addLine(item *table.Item, origin int) {
	amount, hasPrice := metric.ItemAmount(item)
	if amount > 0 {
		amount = max(0, amount-item.DiscountMinor-item.IncludedTaxMinor)
	}
	r.lines = append(r.lines,
		line{item: item, origin: origin, hasPrice: hasPrice, units: item.Quantity, sales: amount, soldAt: r.soldAt})
}

// dateAddedLines moves the lines that were added to the time of their money, as in sales. Lines that replace others
// are worth more than that money, and keep the time of those.
func (r *row) dateAddedLines() {
	var added int64
	for _, l := range r.lines {
		if l.origin < 0 {
			added += l.sales
		}
	}
	if added <= 0 || len(r.bookings) < 2 || added > r.price-r.bookings[0].total {
		return
	}
	for i := range r.lines {
		if l := &r.lines[i]; l.origin < 0 {
			l.soldAt = r.bookings[1].at
		}
	}
}

// unsell takes a part of a line's worth out of its sales, with the units that it stands for.
func unsell(l *line, part int64) {
	if part > 0 {
		l.units, l.sales = l.units-event.Share(l.units, part, l.sales), l.sales-part
	}
}

func salesOf(l *line) int64     { return l.sales }
func refundedOf(l *line) int64  { return l.refunded }
func addedOf(l *line) int64     { return max(0, min(l.added, l.sales)) }
func keptOf(l *line) int64      { return l.sales - l.refunded }
func unsettledOf(l *line) int64 { return max(0, min(l.unsettled, keptOf(l))) }

// addRefund charges a line with money that no refund names.
func (r *row) addRefund(l *line, part int64) {
	if part != 0 {
		l.refunded, l.refundedAt = l.refunded+part, max(l.refundedAt, r.restAt)
	}
}

// nameRefunds charges refunds to the lines that they name, or that the order says were refunded. It returns the goods
// in the refunds that have nothing to do with that, and whether any line is named.
func (r *row) nameRefunds(refunds map[*table.Entry]sales) (unnamed int64, isNamed bool) {
	o := r.Order
	if len(refunds) == 0 {
		return 0, false
	}
	left, parts := o.Quantities(), make([]int64, len(r.lines))
	for _, e := range o.Entries {
		refund, counts := refunds[e]
		if !counts {
			continue
		}
		clear(parts)
		sum, most := int64(0), max(0, refund.returns)
		for _, named := range e.Items {
			o.Allot(named, left, func(i int, units int64) {
				part := event.Share(r.lines[i].sales, min(units, r.lines[i].units), r.lines[i].units)
				if named.RefundedMinor != 0 { // exact, whereas the refund's tax may be an estimate
					part, most = event.Share(named.RefundedMinor, units, named.Quantity), e.AmountMinor
				}
				parts[i], sum = parts[i]+part, sum+part
			})
		}
		if sum < refund.returns || r.restAt == 0 {
			r.restAt = e.AtMs
		}
		if sum <= 0 {
			unnamed += refund.returns
			continue
		}
		for i, part := range parts {
			if l := &r.lines[i]; part != 0 {
				l.refunded, l.refundedAt = l.refunded+event.Share(part, min(sum, most), sum), e.AtMs
			}
		}
		isNamed = true
	}
	// The shop may state a refund that its payment provider hasn't made, or that has failed.
	stated := func(l *line) int64 { return max(0, l.item.RefundedMinor-l.refunded) }
	if r.spread(min(r.sum(stated), o.RefundedMinor-r.sum(refundedOf)), 0, stated, r.addRefund) > 0 {
		return 0, true
	}
	return unnamed, isNamed
}

// fitSales lowers the lines' sales to what the order's goods were sold for. If the difference is closer to the worth of
// the removed units than to nothing, those were never paid for. Nor were added units, while the money for a raised
// total is missing. The rest is a discount or tax that names no line.
func (r *row) fitSales(goods int64) {
	for i := range r.lines {
		if l := &r.lines[i]; l.item.RemovedQuantity > 0 && l.units > 0 {
			l.unsettled = max(0, event.Share(l.sales, min(l.item.RemovedQuantity, l.units), l.units)-l.refunded)
		}
	}
	if removed := r.sum(unsettledOf); removed > 0 && 2*(r.sum(salesOf)-goods) >= removed {
		for i := range r.lines {
			unsell(&r.lines[i], r.lines[i].unsettled)
			r.lines[i].unsettled = 0
		}
	}
	if r.Order.TotalMinor > r.price {
		r.spread(min(r.sum(salesOf)-goods, r.sum(addedOf)), 0, addedOf, unsell)
	}
	r.spread(r.sum(salesOf)-goods, 0, salesOf, func(l *line, part int64) { l.sales -= part })
}

func (r *row) sum(of func(*line) int64) (sum int64) {
	for i := range r.lines {
		sum += of(&r.lines[i])
	}
	return sum
}

// spread splits an amount among the lines by their weights, and leaves out the share of a further weight. It carries
// the rounding error from line to line, so that no cent is lost. It returns the sum of the parts.
func (r *row) spread(amount, further int64, weight func(*line) int64, add func(*line, int64)) (given int64) {
	if amount <= 0 {
		return 0
	}
	whole, soFar := r.sum(weight)+further, int64(0)
	for i := 0; i < len(r.lines) && whole > 0; i++ {
		soFar += weight(&r.lines[i])
		part := event.Share(amount, soFar, whole) - given
		add(&r.lines[i], part)
		given += part
	}
	return given
}

// itemRows returns the lines that the order was placed with, followed by those that were added. Metrics count only the
// first, so the others have no quantity or amount.
func (r *row) itemRows() []line {
	for i := range r.lines {
		if l := &r.lines[i]; l.sales >= 0 {
			l.refunded = min(l.refunded, l.sales)
		}
	}
	if len(r.lines) == 0 || len(r.Order.Current) == 0 {
		return r.lines
	}
	rows := make([]line, len(r.items))
	for i, item := range r.items {
		rows[i] = line{item: item, hasPrice: true, soldAt: r.soldAt}
	}
	for _, l := range r.lines {
		if l.origin >= 0 {
			l.item = r.items[l.origin]
			rows[l.origin] = l
			continue
		}
		l.item = l.item.CloneVT()
		l.item.Quantity, l.item.AmountMinor = 0, 0
		rows = append(rows, l)
	}
	return rows
}

// unshippedValue returns the share of the order's total that has yet to leave. That is all of it unless the lines tell.
func (r *row) unshippedValue() int64 {
	o := r.Order
	if !IsUnshipped(o) {
		return known(0, r.isPlaced && o.HasTotal(false))
	}
	owed := o.OwedUnits()
	if owed == nil || slices.ContainsFunc(r.lines, func(l line) bool { return !l.hasPrice }) {
		return o.TotalMinor
	}
	owed = append(owed, make([]int64, max(0, len(r.lines)-len(owed)))...) // nothing of a deleted line
	var part, whole int64
	for i, l := range r.lines {
		if l.sales > 0 && l.units > 0 {
			part, whole = part+event.Share(l.sales, min(owed[i], l.units), l.units), whole+l.sales
		}
	}
	return event.Share(r.price, part, whole)
}
