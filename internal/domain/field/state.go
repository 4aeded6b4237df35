package field

import (
	"slices"

	"weir/internal/domain/expr"
	"weir/internal/domain/table"
	"weir/internal/event"
)

var (
	dispatchedAt = Field{Name: "dispatched_at", From: "shipment.dispatched", Type: expr.Time, For: Metrics,
		On:       AnyOrder,
		NotLines: true, Integer: moment((*table.Order).GetDispatchedAtMs), Help: "when the order's first parcel left",
		Column: Column{In: InOrders, Title: "When the first parcel left"}}
	deliveredAt = Field{Name: "delivered_at", From: "shipment.delivered", Type: expr.Time, For: Metrics, On: AnyOrder,
		NotLines: true, Integer: moment(DeliveredAt), Help: "when the order's last parcel arrived",
		Column: Column{In: InOrders, Title: "When the last parcel arrived"}}
)

// stateFields are what has become of an order.
var stateFields = []Field{
	{Name: "paid", From: "payment.captured", Type: expr.Bool, For: Metrics, On: AnyOrder,
		Integer: flag(func(f *Facts) bool { return f.Order.PaidAtMs != 0 && f.Order.IsPlaced() }),
		Help:    "the order is paid in full", Column: Column{In: everywhere, Title: "Paid in full"}},
	{Name: "cancelled", Type: expr.Bool, For: Metrics, On: AnyOrder,
		Integer: flag(func(f *Facts) bool { return f.Order.CancelledAtMs != 0 }), Help: "the order is cancelled",
		Column: Column{In: everywhere, Title: "Cancelled", Details: "It is false once the order is reopened."}},
	{Name: "dispatched", From: "shipment.dispatched", Type: expr.Bool, For: Metrics, On: AnyOrder, NotLines: true,
		Integer: flag(func(f *Facts) bool { return f.Order.DispatchedAtMs != 0 }),
		Help:    "a parcel of the order has left",
		Column:  Column{In: InOrders | InEvents, Title: "A parcel was dispatched"}},
	{Name: "delivered", From: "shipment.delivered", Type: expr.Bool, For: Metrics, On: AnyOrder, NotLines: true,
		Integer: flag(func(f *Facts) bool { return DeliveredAt(f.Order) != 0 }),
		Help:    "all of the order has arrived",
		Column:  Column{In: InOrders | InEvents, Title: "Everything was delivered"}},
	{Name: "refunded", Type: expr.Bool, For: Metrics, On: AnyOrder, Integer: has(event.PaymentRefunded),
		Help:   "the order was refunded, at least in part",
		Column: Column{In: everywhere, Title: "Refunded at least in part"}},
	{Name: "disputed", Type: expr.Bool, For: Metrics, On: AnyOrder, Integer: has(event.PaymentDisputed),
		Help: "a payment of the order was disputed", Column: Column{In: everywhere, Title: "A payment was disputed"}},
	{Name: "declined", Type: expr.Bool, For: Metrics, On: AnyOrder, Integer: has(event.PaymentFailed),
		Help:   "a payment of the order has failed",
		Column: Column{In: everywhere, Title: "A payment failed", Details: "A later one may have succeeded."}},

	{Name: "paid_at", From: "payment.captured", Type: expr.Time, For: Metrics, On: AnyOrder,
		Integer: moment((*table.Order).GetPaidAtMs), Help: "when the order was paid in full",
		Column: Column{In: InOrders, Title: "When the order was paid in full"}},
	dispatchedAt,
	ofWholeOrder(dispatchedAt),
	deliveredAt,
	ofWholeOrder(deliveredAt),
	{Name: "cancelled_at", Type: expr.Time, For: Metrics, On: AnyOrder,
		Integer: moment((*table.Order).GetCancelledAtMs), Help: "when the order was cancelled"},
	{Name: "order.delivered", Type: expr.Bool, For: Rules, On: Payments | Shipments, Integer: flag(wasDelivered),
		Help: "a parcel of the order had been delivered by the time of the event; a delivery that is reported late " +
			"corrects only refunds, disputes and returns"},

	{Name: "order.total", Input: "total", Type: expr.Money, For: Metrics, On: AnyOrder, Integer: currentTotal,
		Help:   "the order's total after its latest update",
		Column: Column{In: InOrders, Name: "total", Title: "Current order total"}},
	{Name: "captured_amount", From: "payment.captured", Type: expr.Money, For: Metrics, On: AnyOrder, NotLines: true,
		Integer: orderMoney((*table.Order).GetCapturedMinor), Help: "all that was captured for the order",
		Column: Column{In: InOrders, Title: "Amount captured",
			Details: "Only captures in the order's currency count."}},
	{Name: "refunded_amount", Type: expr.Money, For: Metrics, On: AnyOrder, NotLines: true,
		Integer: orderMoney((*table.Order).GetRefundedMinor), Help: "all that was refunded of the order",
		Column: Column{In: InOrders, Title: "Amount refunded",
			Details: "Only refunds in the order's currency count. They include tax and shipping."}},

	{Name: "order.method", Input: "method", For: Metrics, On: AnyOrder,
		Text:   ofOrder(func(o *table.Order) string { return PaymentOf(o).Method }),
		Help:   "the payment method of the order's largest capture, or else of its latest payment",
		Column: Column{In: InOrders | InItems, Name: "method"}},
	{Name: "order.carrier", Input: "carrier", For: Metrics, On: AnyOrder, Text: ofOrder(CarrierOf),
		Help: "the carrier of the order's first parcel", Column: Column{In: InOrders, Name: "carrier"}},
}

// ofWholeOrder returns a milestone under a name that means the order's, also beside a parcel or a line.
func ofWholeOrder(f Field) Field {
	f.Column.Name, f.NotLines = f.Name, false
	return f.named("order."+f.Name, f.Help)
}

func has(t event.Type) IntegerFunc {
	return flag(func(f *Facts) bool {
		return slices.ContainsFunc(f.Order.Entries, func(e *table.Entry) bool { return counts(e, t) })
	})
}

func counts(e *table.Entry, t event.Type) bool { return event.Type(e.Type) == t && !e.Undone }

func currentTotal(f *Facts, _ *table.Item) (int64, bool) {
	return f.Order.TotalMinor, f.Order.IsPlaced() && f.Order.HasTotal(false) && f.hasOrdersCurrency()
}

// orderMoney reads a sum in the order's currency, which is unknown if the order has none.
func orderMoney(get func(*table.Order) int64) IntegerFunc {
	return func(f *Facts, _ *table.Item) (int64, bool) {
		return get(f.Order), f.Order.Currency != "" && f.hasOrdersCurrency()
	}
}

// wasDelivered reports whether a parcel of the order had been delivered by the time of the event.
func wasDelivered(f *Facts) bool {
	return f.Order.DeliveredAtMs != 0 && f.Order.DeliveredAtMs <= int64(f.At)
}
