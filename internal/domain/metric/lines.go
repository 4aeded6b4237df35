package metric

import (
	"slices"

	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// The values of a definition's key each.
const (
	eachItem   = "item"
	eachSeller = "seller"
)

// foldLines adds the facts once for each line or seller that their event is about.
func (a *Accumulator) foldLines(b *bundle, f *Facts, sign int64) {
	if !b.source.sellers && !f.Type.IsPayment() && !f.Type.IsShipment() { // most events, and it allocates nothing
		for _, item := range f.Order.OrderedItems() {
			a.fold(b, f, item, sign)
		}
		return
	}

	var lines []table.Line
	if f.Type.CoversItems() {
		lines = f.Order.Coverage(f.Type).Of(f.Entry)
	} else {
		lines = f.Order.OrderedLines(f.Entry.GetAmountMinor())
	}
	if b.source.sellers {
		lines = bySeller(lines)
	}
	ofLine := *f
	for _, l := range lines {
		ofLine.LineAmount = l.AmountMinor
		a.fold(b, &ofLine, l.Item, sign)
	}
}

// bySeller returns one line for each seller, with the units and money of all of theirs.
func bySeller(lines []table.Line) (sellers []table.Line) {
	index := map[string]int{}
	for _, l := range lines {
		i, isKnown := index[l.Item.SellerId]
		if !isKnown {
			i = len(sellers)
			index[l.Item.SellerId] = i
			sellers = append(sellers, table.Line{Item: &table.Item{SellerId: l.Item.SellerId, NoPrice: true}})
		}

		sum := &sellers[i]
		sum.AmountMinor += l.AmountMinor
		sum.Item.Quantity += l.Item.Quantity
		if amount, hasPrice := field.ItemAmount(l.Item); hasPrice {
			sum.Item.AmountMinor, sum.Item.NoPrice = sum.Item.AmountMinor+amount, false
		}
	}
	return sellers
}

// ReadsCoverage reports whether the metric counts the lines or sellers of parcels or refunds.
func (m *Metric) ReadsCoverage() bool { return m.source.each && m.source.event.CoversItems() }

// sharesOut reports whether the metric counts only an event's part of each line. Up to format 7, such a metric counted
// the whole order for each event, so it has another hash now.
func (m *Metric) sharesOut() bool { return m.ReadsCoverage() || m.sharesAmount() }

func (m *Metric) sharesAmount() bool {
	return m.source.each && m.source.stream() == field.Payments && m.meaning == "sum(amount)"
}

// Covered returns the types of events whose table.Coverage a metric reads.
func (s *Set) Covered() []event.Type { return s.covered }

// noteCovered adds a metric's type of event to those that Covered returns, if the metric reads its coverage.
func (s *Set) noteCovered(m *Metric) {
	if m.ReadsCoverage() && !slices.Contains(s.covered, m.source.event) {
		s.covered = append(s.covered, m.source.event)
	}
}

// Outdated returns the names of the metrics that an earlier version counted wrongly. They have no complete window until
// they are stored again, which starts their backfill.
func (s *Set) Outdated() (names []string) {
	for _, m := range s.metrics {
		if m.isOutdated {
			names = append(names, m.Name)
		}
	}
	return names
}
