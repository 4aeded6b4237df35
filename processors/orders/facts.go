package orders

import (
	"slices"

	"weir/topology/event"
	"weir/topology/table"
)

// learn takes what an event says of the order itself. What was counted while less was known counts anew.
func learn(row *table.Order, ev *event.Event, created bool, out *Output) {
	if !created && (ev.Type != event.OrderUpdated && ev.Type != event.OrderCreated || !tellsMore(row, ev)) {
		return
	}
	takeBackAll(row, out)
	if created {
		row.Created, row.CreatedAtMs = true, int64(ev.At)
	}
	takeFacts(row, ev, created)
}

// textFacts are the texts among an order's facts, with what an event says of them.
func textFacts(row *table.Order, ev *event.Event) [11]struct {
	of   *string
	says string
} {
	return [...]struct {
		of   *string
		says string
	}{
		{&row.CustomerId, ev.CustomerID}, {&row.Currency, ev.Currency}, {&row.Region, ev.Region},
		{&row.Country, ev.Country}, {&row.BillingCountry, ev.BillingCountry}, {&row.ShippingCountry, ev.ShippingCountry},
		{&row.Channel, ev.Channel}, {&row.Category, ev.Category}, {&row.Coupon, ev.Coupon},
		{&row.ShippingAddressHash, ev.ShippingAddressHash}, {&row.EmailHash, ev.EmailHash},
	}
}

// tellsMore reports that an order.updated has facts that nobody knew: some shops announce an order when the checkout
// opens, and say later who buys what.
func tellsMore(row *table.Order, ev *event.Event) bool {
	for _, f := range textFacts(row, ev) {
		if *f.of == "" && f.says != "" {
			return true
		}
	}
	return tellsTotal(row, ev) ||
		row.PromisedAtMs == 0 && ev.PromisedAt != 0 || row.CustomerCreatedAtMs == 0 && ev.CustomerCreatedAt != 0 ||
		len(row.Items) == 0 && len(ev.Items) > 0 || row.Client == nil && ev.Client != event.Client{}
}

// tellsTotal reports that the event has the first total that is not zero.
func tellsTotal(row *table.Order, ev *event.Event) bool {
	return row.CreatedTotalMinor == 0 && ev.AmountMinor != 0 && (row.Currency == "" || row.Currency == ev.Currency)
}

// takeFacts takes the facts that the row lacks. They label everything that is counted of the order, so what is known
// does not change again, but for one case: the word of the creation goes before that of updates which came first.
func takeFacts(row *table.Order, ev *event.Event, created bool) {
	if created && (ev.AmountMinor != 0 || ev.Currency != "" && ev.Currency != row.Currency) {
		row.CreatedTotalMinor = 0
	}
	for _, f := range textFacts(row, ev) {
		if f.says != "" && (created || *f.of == "") {
			*f.of = f.says
		}
	}
	if tellsTotal(row, ev) {
		row.CreatedTotalMinor = ev.AmountMinor
	}
	if ev.PromisedAt != 0 && (created || row.PromisedAtMs == 0) {
		row.PromisedAtMs = int64(ev.PromisedAt)
	}
	if ev.CustomerCreatedAt != 0 && (created || row.CustomerCreatedAtMs == 0) {
		row.CustomerCreatedAtMs = int64(ev.CustomerCreatedAt)
	}
	if ev.Client != (event.Client{}) && (created || row.Client == nil) {
		row.Client = client(&ev.Client)
	}
	if len(ev.Items) == 0 || !created && len(row.Items) > 0 {
		return
	}
	clear(row.Items) // the pool resets only lines up to the length, and decodes the next order into all of them
	row.Items = row.Items[:0]
	for i := range ev.Items {
		item := addItem(row)
		from := &ev.Items[i]
		item.ProductId, item.Category, item.SellerId = from.ProductID, from.Category, from.SellerID
		item.Quantity, item.PriceMinor = from.Quantity, from.PriceMinor
		item.AmountMinor, item.NoPrice = from.AmountMinor, from.NoPrice
		item.CostMinor, item.HasCost = from.CostMinor, from.HasCost
	}
}

func addItem(row *table.Order) *table.Item {
	n := len(row.Items)
	if n < cap(row.Items) {
		row.Items = row.Items[:n+1]
	} else {
		row.Items = append(row.Items, nil)
	}
	if row.Items[n] == nil {
		row.Items[n] = &table.Item{}
	}
	return row.Items[n]
}

// takeBackAll undoes all that was counted of the order, so that it counts anew with the facts that are about to
// change. That works for counts and sums, while distinct values and quantiles keep it.
func takeBackAll(row *table.Order, out *Output) {
	var was *table.Order
	for _, e := range row.Entries {
		if !e.Counted {
			continue
		}
		if was == nil {
			was = row.CloneVT()
		}
		takeBack(was, e, out)
		out.takenBack = append(out.takenBack, takenBack{e, was})
	}
	if was != nil {
		changeStages(was, 0, out)
		row.Stages = 0
	}
}

// was is the order under which the event had been counted before.
func (o *Output) was(e *table.Entry) *table.Order { return orderOf(o.takenBack, e) }

func orderOf(all []takenBack, e *table.Entry) *table.Order {
	if i := slices.IndexFunc(all, func(t takenBack) bool { return t.entry == e }); i >= 0 {
		return all[i].was
	}
	return nil
}
