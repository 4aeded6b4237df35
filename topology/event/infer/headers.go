package infer

import (
	"slices"
	"strings"

	"weir/topology/event"
	"weir/topology/spelling"
	"weir/topology/vocabulary"
)

// IsEventName reports whether text identifies an event type without further context, as order_placed does.
func IsEventName(text string) bool { return isEventName(text) }

// EventType returns the type that an event's name stands for, or 0, and the stream that its noun belongs to, or "".
func EventType(name string) (t event.Type, stream string) {
	if slices.Equal(wordsOf(name), []string{"purchase"}) {
		return event.OrderCreated, "order"
	}
	return heed(typeOf(spaced(name), "order"), name, "order"), streamOfName(spaced(name))
}

// MayChangeSales reports whether an event's name has a word for money or for a setback.
func MayChangeSales(name string) bool {
	return namesPayment(name) || hasAny(wordsOf(spaced(name)), setbackWords+" "+moneyWords)
}

// moneyWords are the words in a type that suggest it would change Sales.
var moneyWords = vocabulary.List("changes of money")

// IsWrapper reports whether an object of this name only wraps a record, and says nothing about it.
func IsWrapper(name string) bool {
	return slices.Contains(wrappers, spelling.Fold(name)) && streamOf(spelling.Fold(name)) == ""
}

// Results of TimeField that aren't a step in an order's life.
const (
	AnyTime   = ""      // the name says no more than "date"
	OtherTime = "other" // a deadline, a birthday or the like
)

// timeWords lists the words that say what a time is the time of. The first match counts.
var timeWords = []struct{ field, words string }{
	{"customer_created_at", "signup registered registration joined join since"},
	{OtherTime, `birth birthday birthdate dob due limit deadline expires expiry expiration until valid first last earliest
		latest next hire release launch payout deposit settlement review manufacturing period week month year quarter`},
	{"promised_at", "promised promise estimated estimate expected required requested scheduled planned eta by"},
	{"updated_at", "updated update modified changed"},
	{"cancelled_at", "cancelled canceled cancel cancellation"},
	{"refunded_at", "refunded refund"},
	{"returned_at", "returned return"},
	{"disputed_at", "disputed dispute chargeback"},
	{"dispatched_at", "carrier courier"},
	{"delivered_at", "delivered delivery deliver arrived arrival"},
	{"dispatched_at", "shipped ship shipping shipment dispatched dispatch despatched despatch sent fulfilled picked"},
	{"paid_at", "paid payment pay captured approved"},
	{OtherTime, "completed complete closed finished end assigned processing received"},
	{"created_at", "order ordered purchase purchased placed sale sales sold created creation create checkout"},
}

// TimeField returns the field that a time column with these words in its name belongs to, such as dispatched_at for
// "Date Shipped".
func TimeField(words []string) string {
	for _, of := range timeWords {
		if hasAny(words, of.words) {
			return of.field
		}
	}
	return AnyTime
}

// isLaterTime reports whether the column's name rules it out as the time of an order. A payment's time is close enough.
func (c *column) isLaterTime() bool {
	field := TimeField(vocabulary.Translate(c.last))
	return !slices.Contains([]string{AnyTime, "created_at", "paid_at", "updated_at"}, field)
}

// Words in a status that say that nothing has happened yet, and that it is over.
var (
	notYet   = vocabulary.List("not yet")
	underWay = vocabulary.List("under way")
	over     = vocabulary.List("over")
)

// Status returns what has happened to an order, payment or shipment (the stream) that has this status, and whether
// the status is known. The type is 0 for a status such as "pending", and order.updated for an order that is "complete",
// which can mean paid or shipped.
func Status(words []string, stream string) (t event.Type, known bool) {
	first := words[:min(1, len(words))]
	switch {
	case hasAny(words, "returned rto") && !hasAny(first, notYet):
		if stream == "payment" {
			return event.PaymentRefunded, true
		}
		return event.ShipmentReturned, true
	case hasAny(first, "shipped") && !hasAny(words, "delivered"), hasAny(words, "transit way picked"),
		hasAny(words, "out") && hasAny(words, "delivery"):
		return event.ShipmentDispatched, true
	case hasAny(words, "delivered") && !hasAny(words, "not") && !hasAny(first, notYet):
		return event.ShipmentDelivered, true
	case hasAny(words, "cancelled canceled void voided") && !hasAny(words, "not"):
		return event.OrderCancelled, true
	case hasAny(words, notYet):
		return 0, true
	case hasAny(words, "partial partially partly"): // the status doesn't say how much
		return 0, !hasAny(words, "paid refunded refund")
	case slices.Equal(words, []string{"payment", "accepted"}), strings.Join(words, "") == "paidout",
		slices.Equal(words, []string{"remote", "payment", "accepted"}): // PrestaShop and Mollie
		return event.PaymentCaptured, true
	case slices.Equal(words, []string{"expired"}) && stream != "shipment":
		return event.OrderCancelled, true
	case hasAny(words, "refund") && hasAny(words, over) && !hasAny(words, "closed"):
		return event.PaymentRefunded, true
	case stream == "order" && hasAny(words, over):
		return event.OrderUpdated, true
	case stream == "order" && hasAny(words, "failed declined denied rejected") && !hasAny(words, "delivery"):
		return event.PaymentFailed, true
	case stream == "shipment" && hasAny(words, over):
		return event.ShipmentDelivered, true
	case stream == "payment" && hasAny(words, over):
		return event.PaymentCaptured, true
	}
	switch t = typeOf(strings.Join(words, " "), stream); t {
	case 0:
		return 0, hasAny(words, underWay)
	case event.OrderCreated, event.OrderUpdated, event.PaymentAttempted, event.ShipmentCreated, event.ShipmentFailed:
		return 0, len(words[0]) > 1 // not Debezium's c, r and u
	}
	return t, len(words[0]) > 1
}
