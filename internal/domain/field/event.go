package field

import (
	"cmp"
	"slices"

	"weir/internal/domain/expr"
	"weir/internal/domain/outcome"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// Evidence is the name of the field that says how sure a label of fraud is.
const Evidence = "fraud.evidence"

// eventFields are what one event says, apart from who sent it.
var eventFields = []Field{
	{Name: "at", Type: expr.Time, For: both, Scope: OfEvent, On: Anything, FixedOn: Anything, Help: "time of the event",
		Integer: func(f *Facts, _ *table.Item) (int64, bool) { return int64(f.At), true },
		Column:  Column{In: InEvents, Title: "When the event happened"}},
	{Name: "type", For: Rules, Scope: OfEvent, On: Anything, Help: "type of the event, such as payment.failed",
		Text: func(f *Facts, _ *table.Item) string { return f.Type.String() }},
	{Name: "order_age", From: "order.created", Type: expr.Duration, For: Rules, Scope: OfEvent, On: AnyOrder,
		Integer: since(knownCreatedAt), Help: "time since the order was placed"},
	{Name: "order_age", From: "order.created", Type: expr.Duration, For: Metrics, Scope: OfEvent, On: AnyOrder,
		FixedOn: AnyOrder, Integer: orderAge, Help: "time since the order was placed; unknown if a time is assumed",
		Column: Column{In: InEvents, Name: "since_created", Title: "Time since the order was placed",
			Details: "It is unknown if one of the two times is assumed."}},
	{Name: "stage", For: Metrics, Scope: OfEvent, On: Funnel, Label: 15,
		Text: func(f *Facts, _ *table.Item) string { return f.Stage },
		Help: "the stage that the order has reached: created, paid, dispatched or delivered"},
	{Name: "cancel_reason", For: both, Scope: OfEvent, On: Orders, Only: event.OrderCancelled, Label: 12,
		Text: ofEntry((*table.Entry).GetReason), Help: "why the order was cancelled",
		Column: Column{In: InEvents, Title: "Why the order was cancelled", Details: "Free text is `(text)`."}},

	{Name: "amount", Type: expr.Money, For: Rules, Scope: OfEvent, On: Orders | Payments, Integer: judgedAmount,
		Help: "the event's amount, in its own currency"},
	{Name: "amount", Type: expr.Money, For: Metrics, Scope: OfEvent, On: Payments, FixedOn: Payments,
		Integer: func(f *Facts, _ *table.Item) (int64, bool) {
			return f.Entry.GetAmountMinor(), !f.Entry.GetNoAmount()
		},
		Help:   "the amount of the payment, refund or dispute",
		Column: Column{In: InEvents, Title: "Amount of the payment, refund or dispute"}},
	{Name: "currency", For: Metrics, Scope: OfEvent, On: Payments, Label: 7, Text: ofEntry((*table.Entry).GetCurrency),
		Help: "the payment's currency",
		Column: Column{In: InEvents, Title: "Currency of the row's amounts",
			Details: "In `events`, a payment's row has that payment's own."}},
	{Name: "method", For: both, Scope: OfEvent, On: Payments, Label: 8, Text: ofEntry((*table.Entry).GetSource),
		Help: "payment method, such as card",
		Column: Column{In: InEvents, Title: "Payment method", Details: "The largest capture decides, or until there " +
			"is one, the latest payment. In `events`, a payment's row has its own."}},
	{Name: "payment_id", For: Rules, Scope: OfEvent, On: Payments, Text: ofEntry((*table.Entry).GetReference),
		Help: "the payment's id"},
	{Name: "decline_code", For: both, Scope: OfEvent, On: Payments, Label: 9, Text: ofEntry((*table.Entry).GetReason),
		Help:   "the payment provider's own decline code",
		Column: Column{In: InEvents, Title: "The provider's code for a decline", Details: "Free text is `(text)`."}},
	declineReason,
	declineReason.dotted(),
	disputeReason,
	disputeReason.dotted(),
	disputeOutcome,
	disputeOutcome.dotted(),

	{Name: "capture.id", For: Rules, Scope: OfEvent, On: Payments, Help: "id of a partial capture",
		Text: partID(event.PaymentCaptured, event.PaymentCaptureFailed)},
	{Name: "capture.presumed", Type: expr.Bool, For: Rules, Scope: OfEvent, On: Payments,
		Integer: flag(func(f *Facts) bool { return f.Entry.GetPresumed() }),
		Help:    "the capture was inferred from an authorization"},
	{Name: "capture.summary", Type: expr.Bool, For: Rules, Scope: OfEvent, On: Payments,
		Integer: flag(func(f *Facts) bool { return f.Entry.IsCaptureSummary() }),
		Help:    "the amount is the sum of all captures so far"},
	{Name: "refund_id", For: Rules, Scope: OfEvent, On: Payments, IsUnreserved: true, Help: "id of the refund",
		Text: partID(event.PaymentRefunded, event.PaymentRefundFailed)},
	{Name: "dispute.id", For: Rules, Scope: OfEvent, On: Payments, Help: "id of the dispute",
		Text: partID(event.PaymentDisputed, event.PaymentDisputeClosed)},
	{Name: Evidence, For: Rules, Scope: OfEvent, On: Payments, Text: fraudEvidence,
		Help: "on order.labelled_fraud: strong or weak; unknown after a won dispute"},
	{Name: "saves_card", Type: expr.Bool, For: Rules, Scope: OfEvent, On: Payments, IsUnreserved: true,
		Integer: flag(func(f *Facts) bool { return event.Type(f.Entry.GetType()).IsSetup() }),
		Help:    "the attempt only saves a card or another payment method, and has no order"},
	{Name: "payment.refused", Type: expr.Bool, For: Rules, Scope: OfEvent, On: Payments, Integer: flag(WasRefused),
		Help: "the payment failed, and not in 3-D Secure, for a processing error or with the code processor_error"},
	{Name: "payment.attempts", Type: expr.Number, For: Rules, Scope: OfEvent, On: Payments, Integer: orderAttempts,
		Help: "payment attempts on this order so far, with or without a card, and without others that have paid"},

	{Name: "risk.level", For: both, Scope: OfEvent, On: Payments,
		Text: ofEntry(func(e *table.Entry) string { return e.GetRisk().GetLevel() }),
		Help: "the payment provider's rating: normal, elevated or highest"},
	{Name: "risk.score", Type: expr.Number, For: both, Scope: OfEvent, On: Payments, Fraction: riskScore,
		Help: "the payment provider's score, from 0 to 100"},
	check("address", (*table.Checks).GetAddress, "street address check"),
	check("postal_code", (*table.Checks).GetPostalCode, "postal code check"),
	check("cvc", (*table.Checks).GetCvc, "security code check"),
	check("three_d_secure", (*table.Checks).GetThreeDSecure, "3-D Secure result"),

	{Name: "carrier", For: both, Scope: OfEvent, On: Shipments, Label: 10, Text: ofEntry((*table.Entry).GetSource),
		Help: "the shipment's carrier",
		Column: Column{In: InEvents, Title: "Carrier",
			Details: "The first parcel decides. In `events`, a shipment's row has its own."}},
	{Name: "on_time", From: "promised_at", For: Metrics, Scope: OfEvent, On: Shipments, Label: 11, Text: onTime,
		Help: `whether the parcel met the promised date: "true", "false" or "unknown"`,
		Column: Column{In: InEvents, Title: "Whether the parcel met the promised date", Details: "One of `true`, " +
			"`false` and `unknown`. Without a `promised_at`, the carrier's `expected_at` counts."}},
	{Name: "complete", Type: expr.Bool, For: Metrics, Scope: OfEvent, On: Shipments, Label: 16,
		Integer: flag(func(f *Facts) bool {
			return f.Type == event.ShipmentDelivered && AllDelivered(f.Order, f.Entry)
		}),
		Help:   "the order's last parcel arrived with this event",
		Column: Column{In: InEvents, Title: "The order's last parcel arrived with this event"}},
	{Name: "dispatched_at", From: "shipment.dispatched", Type: expr.Time, For: Metrics, Scope: OfEvent, On: Shipments,
		Integer: parcelTime(event.ShipmentDispatched), Help: "when this parcel left"},
	{Name: "delivered_at", From: "shipment.delivered", Type: expr.Time, For: Metrics, Scope: OfEvent, On: Shipments,
		Integer: parcelTime(event.ShipmentDelivered), Help: "when this parcel arrived"},
}

var (
	declineReason = Field{Name: "decline_reason", Input: "decline.reason", For: Metrics, Scope: OfEvent, On: Payments,
		Label: 18, Text: ofEntry((*table.Entry).GetDeclineReason),
		Help: "why the payment was declined, such as lost_or_stolen",
		Column: Column{In: InEvents, Name: "decline_reason", Title: "Why the payment was declined",
			Details: "It is weir's name for the code, such as `lost_or_stolen`."}}
	disputeReason = Field{Name: "dispute_reason", Input: "dispute.reason", For: Metrics, Scope: OfEvent, On: Payments,
		Label: 19, Text: ofEntry((*table.Entry).GetDisputeReason),
		Help: "why the payment was disputed, such as fraud or not_received",
		Column: Column{In: InEvents, Name: "dispute_reason", Title: "Why the payment was disputed",
			Details: "Examples are `fraud` and `not_received`."}}
	disputeOutcome = Field{Name: "dispute_outcome", Input: "dispute.outcome", For: Metrics, Scope: OfEvent,
		On:    Payments,
		Label: 20, Text: ofEntry((*table.Entry).GetDisputeOutcome), Help: "won, lost or withdrawn",
		Column: Column{In: InEvents, Name: "dispute_outcome", Title: "How the dispute ended",
			Details: "One of `won`, `lost` and `withdrawn`."}}
)

// dotted returns a label under the name that events and rules have for it.
func (f Field) dotted() Field { return f.named(f.Input, f.Help).only(both) }

func check(name string, get func(*table.Checks) string, what string) Field {
	return Field{Name: "checks." + name, For: both, Scope: OfEvent, On: Payments,
		Text: ofEntry(func(e *table.Entry) string { return get(e.GetChecks()) }),
		Help: what + ": pass, fail or unavailable"}
}

// partID reads the id of a capture, refund or dispute, which entries store in the same place.
func partID(types ...event.Type) TextFunc {
	return func(f *Facts, _ *table.Item) string {
		if !slices.Contains(types, f.Type) {
			return ""
		}
		return f.Entry.GetPartId()
	}
}

func judgedAmount(f *Facts, _ *table.Item) (int64, bool) {
	return f.Entry.GetAmountMinor(), f.Entry.GetCurrency() != "" && !f.Entry.GetNoAmount()
}

func riskScore(f *Facts, _ *table.Item) (float64, bool) {
	risk := f.Entry.GetRisk()
	return risk.GetScore(), risk.GetHasScore()
}

// since reads the time from a moment of the order to the event.
func since(get func(*table.Order) int64) IntegerFunc {
	return func(f *Facts, _ *table.Item) (int64, bool) {
		at := get(f.Order)
		return int64(f.At) - at, at != 0 && !f.Entry.GetTimeAssumed()
	}
}

// knownCreatedAt returns when the order was placed, or 0 if that time is assumed.
func knownCreatedAt(o *table.Order) int64 {
	if o.Creation().GetTimeAssumed() {
		return 0
	}
	return o.CreatedAtMs
}

func orderAge(f *Facts, _ *table.Item) (int64, bool) {
	return int64(f.At) - f.Order.CreatedAtMs, f.Entry != nil && f.Order.HasAge(f.Entry)
}

func fraudEvidence(f *Facts, _ *table.Item) string {
	if f.Type != event.OrderLabelledFraud {
		return ""
	}
	return outcome.Evidence(f.Order)
}

// onTime compares with the order's first promise, or else with what the carrier expected.
func onTime(f *Facts, _ *table.Item) string {
	switch due := cmp.Or(f.Order.PromisedAtMs, f.Entry.GetExpectedAtMs()); {
	case due == 0 || f.Entry.GetTimeAssumed():
		return "unknown"
	case int64(f.At) <= due:
		return "true"
	}
	return "false"
}
