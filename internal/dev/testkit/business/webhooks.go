package business

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Webhook is a change at a provider.
type Webhook struct {
	Due  time.Time
	From *Source
	Body []byte
	// State is the body with what only the provider's API shows.
	State []byte
}

type object = map[string]any

// Webhooks returns all changes by their time.
func (b *Business) Webhooks() (all []Webhook) {
	for _, o := range b.orders {
		add := func(from *Source, at time.Time, body, state object) {
			all = append(all, Webhook{at, from, encode(body), encode(state)})
		}
		moments := []time.Time{o.placedAt, o.declinedAt, o.checkoutAt, o.paidAt, o.shippedAt, o.cancelledAt}
		for _, r := range o.refunds {
			moments = append(moments, r.at)
		}
		slices.SortFunc(moments, time.Time.Compare)
		for _, t := range slices.DeleteFunc(slices.CompactFunc(moments, time.Time.Equal), time.Time.IsZero) {
			for _, e := range o.stripeEvents(t) {
				add(o.account, t, e, e)
			}
			if o.isAt(WooCommerce) {
				add(o.store, t, o.wooOrder(t, false), o.wooOrder(t, true))
			} else if o.isAt(Shopify) {
				for _, body := range o.shopifyWebhooks(t, b.Zone) {
					add(o.store, t, body, body)
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Webhook) int { return a.Due.Compare(b.Due) })
	return all
}

func encode(body object) []byte {
	data, _ := json.Marshal(body) // it has only strings, numbers, maps and slices
	return data
}

func choose[T any](isFirst bool, a, b T) T {
	if isFirst {
		return a
	}
	return b
}

// stamp formats the time of something that has happened by t, and returns nil otherwise.
func stamp(happened, t time.Time, zone *time.Location, layout string) any {
	return choose[any](isBy(happened, t), happened.In(zone).Format(layout), nil)
}

// part returns the id of one of the order's parts, such as a line or a refund.
func (o *order) part(kind, i int) int64 { return 1e6*int64(kind) + 10*o.serial + int64(i) }

const (
	partLine = iota + 1
	partTry
	partCapture
	partGift
	partRefund
	partRefundLine
	partRefundPayment
	partParcel
)

// try returns the id of the approved payment, or of the decline before it.
func (o *order) try(isApproved bool) int64 { return o.part(partTry, choose(isApproved, 1, 0)) }

func (o *order) charge(isApproved bool) string { return fmt.Sprint("ch_", o.try(isApproved)) }

// intent returns a try's payment intent. Only Shopify starts a new one after a decline.
func (o *order) intent(isApproved bool) string {
	return fmt.Sprint("pi_", o.try(isApproved || !o.isAt(Shopify)))
}

func (o *order) shopifyPaymentID(isApproved bool) string {
	return fmt.Sprintf("rPay%021d", o.try(isApproved))
}

func (o *order) email() string { return fmt.Sprintf("buyer-%d@example.com", o.buyer) }

func (o *order) street() string { return fmt.Sprint(o.buyer, " Example Street") }

// stripeEvents returns the events of a moment.
func (o *order) stripeEvents(t time.Time) (events []object) {
	if o.method != byStripe {
		return nil
	}
	add := func(kind string, subject, previous object) {
		events = append(events, object{"id": fmt.Sprintf("evt_%d_%d_%d", o.serial, t.Unix(), len(events)),
			"object": "event", "api_version": "2026-08-26.dahlia", "created": t.Unix(), "type": kind, "livemode": true,
			"data": object{"object": subject, "previous_attributes": previous}})
	}
	var refunded int64
	refund := func(id, amount int64) {
		before := refunded
		if refunded += amount; id == 0 {
			return
		}
		add("refund.created", object{"id": fmt.Sprint("re_", id), "object": "refund", "amount": amount, "currency": "eur",
			"charge": o.charge(true), "payment_intent": o.intent(true), "created": t.Unix(), "status": "succeeded"}, nil)
		add("charge.refunded", o.stripeCharge(true, t, refunded), object{"amount_refunded": before})
	}
	switch {
	case t.Equal(o.declinedAt):
		add("charge.failed", o.stripeCharge(false, t, 0), nil)
	case t.Equal(o.checkoutAt):
		if add("charge.succeeded", o.stripeCharge(true, t, 0), nil); o.naming == bySession {
			add("checkout.session.completed", object{"id": fmt.Sprint("cs_live_", o.serial), "object": "checkout.session",
				"created": t.Unix(), "status": "complete", "payment_intent": o.intent(true), "currency": "eur",
				"amount_total": o.charged(), "metadata": object{"order_id": o.number, "site_url": o.siteURL(t)}}, nil)
		}
	case t.Equal(o.paidAt):
		add("charge.captured", o.stripeCharge(true, t, 0), object{"amount_captured": 0, "captured": false})
	}
	if o.hasRelease && isBy(o.paidAt, t) {
		refund(choose(t.Equal(o.paidAt), o.part(partRefund, 9), 0), o.uncaptured)
	}
	for i, r := range o.refunds {
		refund(choose(t.Equal(r.at), o.part(partRefund, i), 0), r.amount-r.toGift)
	}
	return events
}

func (o *order) stripeCharge(isApproved bool, t time.Time, refunded int64) object {
	created := choose(isApproved, o.checkoutAt, o.declinedAt)
	isCaptured := isApproved && isBy(o.paidAt, t)
	metadata, description := o.stripeNames(isApproved, created)
	return object{"id": o.charge(isApproved), "object": "charge", "created": created.Unix(), "livemode": true,
		"status": choose(isApproved, "succeeded", "failed"), "payment_intent": o.intent(isApproved), "currency": "eur",
		"amount": o.charged(), "captured": isCaptured, "amount_captured": choose(isCaptured, o.charged()-o.uncaptured, 0),
		"amount_refunded": refunded, "refunded": refunded == o.charged(), "metadata": metadata, "description": description,
		"failure_code":    choose[any](isApproved, nil, "card_declined"),
		"billing_details": object{"email": o.email(), "address": object{"country": "DE"}},
		"payment_method_details": object{"type": "card", "card": object{"brand": "visa", "country": "DE",
			"fingerprint": fmt.Sprint("card", o.buyer)}}}
}

// stripeNames returns what a charge says about its order.
func (o *order) stripeNames(isApproved bool, created time.Time) (metadata map[string]string, description string) {
	switch id, payment := fmt.Sprint(o.id), o.shopifyPaymentID(isApproved); {
	case o.naming == byNothing || o.naming == bySession:
		return map[string]string{}, ""
	case o.isAt(WooCommerce) && o.naming == byOtherKey:
		return map[string]string{"Order #": o.number}, ""
	case o.isAt(WooCommerce):
		return map[string]string{"order_id": choose(o.naming == byID, id, o.number), "order_key": o.wooKey(),
			"site_url": o.siteURL(created)}, "Shop - Order " + o.number
	case o.naming == byDescription:
		return map[string]string{}, payment
	case o.naming == byOtherKey:
		return map[string]string{"payment_session": payment}, ""
	default:
		return map[string]string{"order_id": choose(o.naming == byID && isApproved, id, payment)}, ""
	}
}

func (o *order) siteURL(t time.Time) string {
	return "https://" + choose(t.Before(o.store.movedAt), "former-", "") + o.store.Name
}

func (o *order) wooKey() string { return fmt.Sprint("wc_order_", o.serial) }

func (o *order) wooMethod() string {
	return map[method]string{byStripe: "stripe", byPayPal: "ppcp-gateway", byCash: "cod"}[o.method]
}

func (o *order) wooTransaction(t time.Time) string {
	if o.method != byStripe || !isBy(o.checkoutAt, t) {
		return ""
	}
	return choose(o.naming == bySession, o.intent(true), o.charge(true))
}

func (o *order) wooTotal(t time.Time) string {
	return money(o.total() - choose(isBy(o.paidAt, t), o.waived(), 0))
}

func (o *order) wooStatus(t time.Time) string {
	switch _, refunded := o.refundsBy(t); {
	case refunded == o.total():
		return "refunded"
	case isBy(o.cancelledAt, t):
		return "cancelled"
	case isBy(o.shippedAt, t):
		return "completed"
	case isBy(o.checkoutAt, t):
		return choose(o.isHeld(), "on-hold", "processing")
	}
	return choose(isBy(o.declinedAt, t), "failed", "pending")
}

// wooOrder returns the order at a time. Only the API has the details of its refunds.
func (o *order) wooOrder(t time.Time, withDetails bool) object {
	gmt := func(at time.Time) any { return stamp(at, t, time.UTC, "2006-01-02T15:04:05") }
	lines, refunds, meta := []object{}, []object{}, []object{}
	for i, l := range o.lines {
		earned := l.earned(l.quantity)
		lines = append(lines, object{"id": o.part(partLine, i), "name": l.name, "product_id": l.id, "variation_id": 0,
			"quantity": l.quantity, "price": json.Number(money(l.earned(1))), "subtotal": money(l.quantity * l.price),
			"subtotal_tax": money(l.quantity * l.price / 5), "total": money(earned), "total_tax": money(earned / 5)})
	}
	all, _ := o.refundsBy(t)
	for i, r := range slices.Backward(all) {
		listed := object{"id": o.part(partRefund, i), "reason": "", "total": "-" + money(r.amount)}
		if refunds = append(refunds, listed); withDetails {
			listed["date_created_gmt"] = gmt(r.at)
			maps.Copy(listed, o.wooRefundLines(r))
		}
	}
	if o.method == byStripe && t.After(o.placedAt) {
		meta = append(meta, object{"key": "_stripe_intent_id", "value": o.intent(true)})
	}
	return object{"id": o.id, "number": o.number, "parent_id": 0, "order_key": o.wooKey(), "status": o.wooStatus(t),
		"currency": "EUR", "total": o.wooTotal(t), "total_tax": money(o.tax()), "shipping_total": money(o.shipping),
		"discount_total": money(o.discounts()), "prices_include_tax": false, "created_via": "checkout", "customer_id": 0,
		"date_created_gmt": gmt(o.placedAt), "date_modified_gmt": gmt(t), "date_paid_gmt": gmt(o.paidAt),
		"date_completed_gmt": gmt(o.shippedAt), "payment_method": o.wooMethod(), "transaction_id": o.wooTransaction(t),
		"billing":    object{"email": o.email(), "country": "DE"},
		"shipping":   object{"address_1": o.street(), "city": "Exampleton", "postcode": "10115", "country": "DE"},
		"line_items": lines, "shipping_lines": []object{{"method_id": "flat_rate", "total": money(o.shipping)}},
		"refunds": refunds, "meta_data": meta}
}

func (o *order) wooRefundLines(r refund) object {
	if r.units == nil {
		// Staff type the sum into the tax and total of the only line, and leave its quantity at 0.
		return object{"line_items": []object{o.wooRefundLine(0, 0, r.amount*5/6)}, "shipping_lines": []object{},
			"tax_lines": []object{{"tax_total": "-" + money(r.amount/6), "shipping_tax_total": "0.00"}}}
	}
	lines, shipping := []object{}, []object{}
	for i, n := range r.units {
		if n > 0 {
			lines = append(lines, o.wooRefundLine(i, n, o.lines[i].earned(n)))
		}
	}
	if r.shipping > 0 {
		shipping = append(shipping, object{"total": "-" + money(r.shipping)})
	}
	return object{"line_items": lines, "shipping_lines": shipping, "tax_lines": []object{{
		"tax_total": "-" + money(r.amount/6-r.shipping/5), "shipping_tax_total": "-" + money(r.shipping/5)}}}
}

func (o *order) wooRefundLine(i int, units, net int64) object {
	l := o.lines[i]
	return object{"id": o.part(partRefundLine, i), "name": l.name, "product_id": l.id, "variation_id": 0,
		"quantity": -units, "subtotal": "-" + money(net), "total": "-" + money(net), "total_tax": "-" + money(net/5),
		"meta_data": []object{{"key": "_refunded_item_id", "value": fmt.Sprint(o.part(partLine, i))}}}
}

// transaction is one of a Shopify order's transactions.
type transaction struct {
	id, parent, amount int64
	at                 time.Time
	kind, gateway      string
	isDeclined         bool
	refund             int64 // the id of its refund, if any
}

func (o *order) shopifyGateway() string {
	return map[method]string{byStripe: "stripe", byPayPal: "paypal", byCash: "Cash on Delivery (COD)"}[o.method]
}

// transactions returns those up to a time. A decline from before the order appears with it.
func (o *order) transactions(t time.Time) []transaction {
	gateway, paid, gift := o.shopifyGateway(), o.try(true), o.part(partGift, 0)
	all := []transaction{
		{id: o.try(false), amount: o.charged(), at: o.declinedAt, kind: "sale", gateway: gateway, isDeclined: true},
		{id: gift, amount: o.gift, at: o.checkoutAt, kind: "sale", gateway: "gift_card"},
		{id: paid, amount: o.charged(), at: o.paidAt, kind: "sale", gateway: gateway}}
	if o.isHeld() {
		all[2].kind, all[2].at = "authorization", o.checkoutAt
		all = append(all, transaction{id: o.part(partCapture, 0), parent: paid, amount: o.charged() - o.uncaptured,
			at: o.paidAt, kind: "capture", gateway: gateway})
	}
	for i, r := range o.refunds {
		id := o.part(partRefund, i)
		all = append(all, transaction{o.part(partGift, 1+i), gift, r.toGift, r.at, "refund", "gift_card", false, id},
			transaction{o.part(partRefundPayment, i), paid, r.amount - r.toGift, r.at, "refund", gateway, false, id})
	}
	return slices.DeleteFunc(all, func(x transaction) bool { return x.amount == 0 || !isBy(x.at, t) })
}

// shopifyBalance returns the order's financial status, its total without returned items, and what is outstanding.
func (o *order) shopifyBalance(t time.Time) (status string, current, outstanding int64) {
	received := o.gift + choose(isBy(o.paidAt, t), o.charged()-o.uncaptured, 0)
	refunds, refunded := o.refundsBy(t)
	current, outstanding = o.total(), o.total()-received
	for _, r := range refunds {
		current -= choose(r.units == nil, 0, r.amount)
	}
	switch {
	case refunded > 0:
		return choose(refunded == received, "refunded", "partially_refunded"), current, 0
	case received > 0:
		return choose(outstanding == 0, "paid", "partially_paid"), current, outstanding
	case o.isHeld():
		return "authorized", current, 0
	}
	return "pending", current, outstanding
}

func (o *order) shopifyGateways() []string {
	return choose(o.gift > 0, []string{"gift_card", o.shopifyGateway()}, []string{o.shopifyGateway()})
}

// shopifyWebhooks returns the new transactions of a moment, and the order.
func (o *order) shopifyWebhooks(t time.Time, zone *time.Location) (bodies []object) {
	if t.Before(o.placedAt) {
		return nil
	}
	local := func(at time.Time) any { return stamp(at, t, zone, time.RFC3339) }
	ofRefund := map[int64][]object{}
	for _, x := range o.transactions(t) {
		body := object{"id": x.id, "order_id": o.id, "parent_id": choose[any](x.parent == 0, nil, x.parent),
			"kind": x.kind, "status": choose(x.isDeclined, "failure", "success"), "gateway": x.gateway, "test": false,
			"amount": money(x.amount), "currency": "EUR", "created_at": local(x.at), "processed_at": local(x.at),
			"error_code": choose[any](x.isDeclined, "card_declined", nil), "receipt": object{},
			"payment_id": choose(x.parent == 0 && x.gateway == "stripe", o.shopifyPaymentID(!x.isDeclined),
				fmt.Sprint(o.number, ".", x.id))}
		if ofRefund[x.refund] = append(ofRefund[x.refund], body); x.at.Equal(t) || t.Equal(o.placedAt) {
			bodies = append(bodies, body)
		}
	}
	lines, refunds, parcels := []object{}, []object{}, []object{}
	for i, l := range o.lines {
		discounts := []object{{"amount": money(l.quantity * l.discount), "discount_application_index": 0}}
		lines = append(lines, object{"id": o.part(partLine, i), "product_id": l.id, "title": l.name,
			"quantity": l.quantity, "price": money(l.price), "requires_shipping": true,
			"discount_allocations": discounts[:min(1, l.discount)],
			"tax_lines":            []object{{"price": money(l.earned(l.quantity) / 5)}}})
	}
	all, _ := o.refundsBy(t)
	for i, r := range all {
		items := []object{}
		for k, n := range r.units {
			if net := o.lines[k].earned(n); n > 0 {
				items = append(items, object{"id": o.part(partRefundLine, 3*i+k), "line_item_id": o.part(partLine, k),
					"line_item": lines[k], "quantity": n, "subtotal": money(net), "total_tax": money(net / 5)})
			}
		}
		refunds = append(refunds, object{"id": o.part(partRefund, i), "order_id": o.id, "created_at": local(r.at),
			"refund_line_items": items, "transactions": ofRefund[o.part(partRefund, i)],
			"refund_shipping_lines": []object{{"subtotal_amount_set": object{
				"presentment_money": object{"amount": money(r.shipping)}}}}[:min(1, r.shipping)]})
	}
	if isBy(o.shippedAt, t) {
		parcels = append(parcels, object{"id": o.part(partParcel, 0), "order_id": o.id, "status": "success",
			"created_at": local(o.shippedAt), "updated_at": local(o.shippedAt), "line_items": lines})
	}
	status, current, outstanding := o.shopifyBalance(t)
	address := object{"address1": o.street(), "city": "Exampleton", "zip": "10115", "country_code": "DE"}
	return append(bodies, object{"id": o.id, "name": o.number, "test": false, "source_name": "web", "email": o.email(),
		"created_at": local(o.placedAt), "processed_at": local(o.placedAt), "updated_at": local(t),
		"cancelled_at": local(o.cancelledAt), "cancel_reason": choose[any](isBy(o.cancelledAt, t), "customer", nil),
		"currency": "EUR", "presentment_currency": "EUR", "taxes_included": false, "total_price": money(o.total()),
		"current_total_price": money(current), "total_outstanding": money(outstanding), "total_tax": money(o.tax()),
		"total_discounts": money(o.discounts()), "financial_status": status, "payment_gateway_names": o.shopifyGateways(),
		"customer":        object{"id": 7e12 + o.buyer, "state": "disabled"},
		"billing_address": address, "shipping_address": address,
		"shipping_lines": []object{{"price": money(o.shipping), "tax_lines": []object{{"price": money(o.shipping / 5)}}}},
		"line_items":     lines, "refunds": refunds, "fulfillments": parcels})
}
