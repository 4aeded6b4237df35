package orders

import (
	"slices"

	"weir/topology/enrich"
	"weir/topology/event"
	"weir/topology/table"
)

// takeAttributes stores an event's custom fields in its entry. The order's value for each field comes from the latest
// event that has it. If this event changes a value that metrics or rules use, all of the order's events are retracted
// so that they are recounted.
func takeAttributes(row *table.Order, e *table.Entry, in *Input, out *Output) {
	keepRate(row, in.Event)
	if len(in.Event.Attributes) == 0 {
		return
	}
	if in.Attributes && changesAttributes(row, e, in.Event) {
		takeBackAll(row, out)
	}
	e.Attributes = attributesOf(in.Event)
}

func attributesOf(ev *event.Event) []*table.Attribute {
	all := make([]*table.Attribute, len(ev.Attributes))
	for i, a := range ev.Attributes {
		all[i] = &table.Attribute{Name: a.Name, Value: a.Value}
	}
	return all
}

// keepRate drops the base-currency total from an update that repeats the order's total. The update was converted at
// another day's exchange rate, and would otherwise change the amount. Only order events are considered, because
// payments and shipments can arrive in any order relative to them.
func keepRate(row *table.Order, ev *event.Event) {
	isSame := row.Created && ev.AmountMinor == row.TotalMinor && ev.Currency == row.Currency
	isConverted := func(e *table.Entry) bool {
		return event.Type(e.Type).Stream() == "orders" && e.Attribute(enrich.BaseTotal) != ""
	}
	if !isSame || len(ev.Attributes) == 0 || ev.Type.Stream() != "orders" ||
		!slices.ContainsFunc(row.Entries, isConverted) {
		return
	}
	ev.Attributes = slices.DeleteFunc(ev.Attributes, func(a event.AttributeValue) bool {
		// If the base currency has changed since, the amount that is kept must keep its currency too.
		return a.Name == enrich.BaseTotal || a.Name == enrich.BaseCurrency && row.Attribute(a.Name) != ""
	})
}

// changesAttributes reports whether ev would change any of the order's custom field values. e is ev's entry, which has
// no attributes yet.
func changesAttributes(row *table.Order, e *table.Entry, ev *event.Event) bool {
	later := row.Entries[slices.Index(row.Entries, e)+1:]
	return slices.ContainsFunc(ev.Attributes, func(a event.AttributeValue) bool {
		hasField := func(e *table.Entry) bool { return e.Attribute(a.Name) != "" }
		return !slices.ContainsFunc(later, hasField) && row.Attribute(a.Name) != a.Value
	})
}

// attributesMove reports whether an event for a reused id could change the custom fields of several orders. That is
// possible because events may be reassigned from one order to another.
func attributesMove(orders []*table.Order, in *Input) bool {
	return in.Attributes && (len(in.Event.Attributes) > 0 || slices.ContainsFunc(orders, (*table.Order).HasAttributes))
}
