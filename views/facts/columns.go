package facts

import (
	"slices"
	"strconv"

	"weir/internal/domain/field"
	"weir/internal/domain/outcome"
	"weir/internal/event"
)

// The values of the column type that aren't event types.
const (
	Sold       = "order.sold"
	Adjusted   = "order.adjusted" // a later change to what was sold
	Unanswered = "payment.unanswered"
)

// FailedTry is the flag of the orders that are never a customer's first.
const FailedTry = "failed_try"

// Mailbox is the extra column with the email hash of an order that has a customer id.
const Mailbox = "_mailbox"

// The columns that a custom field of the same name replaces.
const (
	Deleted     = "deleted"
	OrderNumber = "number"
)

// IsBuiltIn reports whether one of those columns, or store, is weir's own.
func IsBuiltIn(column string) bool { return event.AttributeOf(column) == nil }

// Outstanding returns the name of the column for IsOutstanding. It gives way to a shop's own field, which is older.
func Outstanding() string {
	if !IsBuiltIn("outstanding") {
		return "is_outstanding"
	}
	return "outstanding"
}

// reader returns a column's value in the current row.
type reader func(*row) Cell

// definition is a column and the source of its values.
type definition struct {
	Column
	read reader
}

// NewSchema returns the schema with the custom fields that are currently declared.
func NewSchema() *Schema {
	l := newFieldTable()
	shared := slices.Concat(l.ofOrder(), l.states(), ownColumns())
	s := &Schema{shared: len(shared)}
	for _, t := range Tables {
		for _, d := range shared {
			if t != Orders && d.Name != Position {
				d.read, d.Repeated = nil, true
			}
			s.Columns[t], s.readers[t] = append(s.Columns[t], d.Column), append(s.readers[t], d.read)
		}
		for _, d := range slices.Concat(l.ofTable(t), readable(l.rest(t))) {
			if i := s.Index(t, d.Name); i >= 0 {
				s.Columns[t][i], s.readers[t][i] = d.Column, d.read
			} else {
				s.Columns[t], s.readers[t] = append(s.Columns[t], d.Column), append(s.readers[t], d.read)
			}
		}
	}
	return s
}

// perEvent returns the columns of all tables in which an event can differ from its order.
func (l fieldTable) perEvent() []definition {
	return []definition{
		l.ofStream(field.Payments, Currency, func(r *row) string { return r.Order.Currency }),
		l.ofStream(field.Payments, "method", func(r *row) string { return r.payment.Method }),
		l.ofStream(field.Payments, "card_brand", func(r *row) string { return r.payment.Brand }),
		l.ofStream(field.Shipments, "carrier", func(r *row) string { return r.carrier }),
	}
}

func (l fieldTable) ofOrder() []definition {
	id := text(OrderID, "Order id", func(r *row) string { return r.key.ID }).
		detail("If two orders use the same id, they differ in `created_at`.")
	id.Unique = true
	return readable(append([]definition{
		id,
		integer(CreatedAt, Time, "When the order was placed", func(r *row) int64 { return r.key.CreatedAt }).
			detail("If `created` is false, it is the time of the order's first event."),
		integer(Position, Number, "Index among the order's rows, from 0", func(r *row) int64 { return r.position }),
		l.column(Orders, "region"),
		l.column(Orders, "country"),
		l.column(Orders, "channel"),
		l.column(Orders, "store"),
		l.column(Orders, "coupon"),
		l.column(Orders, "origin"),
		l.column(Orders, "payment_terms"),
		l.column(Orders, "category"),
		text("main_category", "Category of the order, or else of its largest item", (*row).mainCategory),
		l.column(Orders, "customer_id"),
		l.column(Orders, "customer"),
		text("risk_status", "Current risk status", func(r *row) string { return string(outcome.StatusOf(r.Order)) }),
	}, l.perEvent()...))
}

func (l fieldTable) states() []definition {
	return readable([]definition{
		flag("created", "The order itself has arrived, and isn't deleted", func(r *row) bool { return r.isPlaced }).
			detail("Queries leave out other orders unless they mention this column."),
		flag(Deleted, "Deleted in the shop", func(r *row) bool { return r.Order.Created && !r.isPlaced }).unlessCustom().
			detail("Such an order has no items, totals or sales. Queries count it only if they mention this " +
				"column or `created`."),
		l.column(Orders, "paid"),
		flag("sold", "Paid at least in part, or free", func(r *row) bool { return r.soldAt != 0 }).
			detail("Such an order counts as a sale."),
		flag(FailedTry, "Cancelled, declined, blocked or returned to sender, and never paid", (*row).isFailedTry).
			detail("That includes a voided payment."),
		l.column(Orders, "cancelled"),
		l.column(Orders, "dispatched"),
		l.column(Orders, "delivered").from(func(r *row) Cell {
			return Cell{Text: strconv.FormatBool(r.deliveredAt != 0)}
		}),
		l.column(Orders, "refunded"),
		l.column(Orders, "disputed"),
		l.column(Orders, "declined"),
		flag("unshipped", "Paid, and still to be shipped", func(r *row) bool { return IsUnshipped(r.Order) }).
			detail("It needs payment in full, and is false for downloads, pickups, till sales, and cancelled " +
				"or fully refunded orders. If your shop reports no shipments, it stays true for all other " +
				"paid orders."),
		flag(Outstanding(), "Not yet shipped, cancelled, refunded or disputed",
			func(r *row) bool { return IsOutstanding(r.Order) }).
			detail("It is false once the order is fully shipped, fully refunded, cancelled, voided or " +
				"disputed, and for a paid download or till sale. If a field of yours has this name, the " +
				"column is called `is_outstanding`."),
	})
}

// ofTable returns the columns that only one table has, or that it reads in its own way.
func (l fieldTable) ofTable(t Table) []definition {
	switch t {
	case Items:
		return readable(slices.Concat(l.ofItems(), lineColumns(), l.shippingColumns()))
	case Events:
		return readable(slices.Concat(l.perEvent(), l.ofEvents(), salesColumns(), heldColumns()))
	}
	number := text(OrderNumber, "Order number that customers see", func(r *row) string { return r.Order.Number })
	number.Unique = true
	return readable(slices.Concat(l.totals(), salesColumns(), []definition{number.unlessCustom()}, heldColumns()))
}

func (l fieldTable) totals() []definition {
	return []definition{
		l.column(Orders, "total"),
		l.column(Orders, "created_total"),
		integer("quantity", Number, "Units ordered", func(r *row) int64 { return known(r.units, len(r.items) > 0) }),
		l.column(Orders, "captured_amount"),
		l.column(Orders, "refunded_amount"),
		integer("disputed_amount", Money, "Amount disputed", func(r *row) int64 { return r.own(r.disputed) }).
			detail("Disputes in the order's currency count, whatever their outcome."),
		moment("sold_at", "When the order became a sale", func(r *row) int64 { return r.soldAt }),
		l.column(Orders, "paid_at"),
		l.column(Orders, "dispatched_at"),
		l.column(Orders, "delivered_at").from(func(r *row) Cell {
			return Cell{Number: known(r.deliveredAt, r.deliveredAt != 0)}
		}),
		integer("unshipped_value", Money, "The share of the total that is still to be shipped", (*row).unshippedValue),
	}
}

func (l fieldTable) ofItems() []definition {
	return []definition{
		l.column(Items, "category"),
		l.column(Items, "product_id"),
		l.column(Items, "product"),
		l.column(Items, "seller_id"),
		l.column(Items, "has_cost"),
		l.column(Items, "quantity"),
		l.column(Items, "price"),
		l.column(Items, "amount"),
		l.column(Items, "cost"),
		l.column(Items, "margin"),
		integer("refunded_amount", Money, "The refunded part of product_sales",
			func(r *row) int64 { return known(r.line.returned.net, r.line.hasPrice) }).
			detail("It includes exchanges, but not tax."),
		moment("last_refund_at", "When refunded_amount came back", func(r *row) int64 { return r.line.returned.at }),
	}
}

func (l fieldTable) ofEvents() []definition {
	return []definition{
		text("type", "Event type", (*row).eventType).
			detail("It can also be `order.sold` for a sale, `order.adjusted` for a later change to it, or " +
				"`payment.unanswered` for an open attempt."),
		l.column(Events, "at"),
		l.column(Events, "amount"),
		integer("overpaid_amount", Money, "The part of a capture that is beyond the order's total",
			func(r *row) int64 { return known(r.excess, r.excess > 0) }),
		l.column(Events, "since_created"),
		l.column(Events, "decline_code"),
		l.column(Events, "decline_reason"),
		l.column(Events, "dispute_reason"),
		l.column(Events, "dispute_outcome"),
		l.column(Events, "cancel_reason"),
		l.column(Events, "on_time"),
		l.column(Events, "complete"),
		flag("summary", "The capture was reported as a running total",
			func(r *row) bool { return r.Entry.IsCaptureSummary() }).
			detail("It came from a `payment.summary`."),
	}
}

// readable drops the labels that custom fields have replaced.
func readable(all []definition) []definition {
	return slices.DeleteFunc(all, func(d definition) bool { return d.read == nil })
}

func (d definition) detail(text string) definition {
	d.Details = text
	return d
}

// unlessCustom leaves out a column that is newer than custom fields, if the shop has one of that name.
func (d definition) unlessCustom() definition {
	if !IsBuiltIn(d.Name) {
		d.read = nil
	}
	return d
}

func (d definition) asFlag() definition {
	d.Kind = Flag
	return d
}

func text(name, help string, get func(*row) string) definition {
	return definition{Column{Name: name, Help: help, Kind: Text}, func(r *row) Cell { return Cell{Text: get(r)} }}
}

func flag(name, help string, get func(*row) bool) definition {
	return text(name, help, func(r *row) string { return strconv.FormatBool(get(r)) }).asFlag()
}

func integer(name string, kind Kind, help string, get func(*row) int64) definition {
	return definition{Column{Name: name, Help: help, Kind: kind}, func(r *row) Cell { return Cell{Number: get(r)} }}
}

// moment returns the column for a time that is 0 until it is reached.
func moment(name, help string, get func(*row) int64) definition {
	return integer(name, Time, help, func(r *row) int64 { return known(get(r), get(r) != 0) })
}

func known(n int64, isKnown bool) int64 {
	if !isKnown {
		return Missing
	}
	return n
}
