package infer

import (
	"slices"
	"strings"
	"unicode"

	"weir/topology/event"
)

// nouns lists the words that identify each stream in type and topic names. Products are included although they have no
// events.
var nouns = map[string]string{
	"order":     "order purchase checkout sale booking",
	"payment":   "payment charge transaction capture refund dispute chargeback authorization authorisation invoice money psp",
	"shipment":  "shipment shipping delivery parcel package fulfillment fulfilment tracking wms",
	"account":   "account user customer member login signin signup auth authentication session identity credential",
	"inventory": "inventory stock availability",
	"product":   "product catalog catalogue article sku variant",
}

// streamOf returns the stream that a singular or plural noun identifies, or "".
func streamOf(noun string) string {
	for stream, words := range nouns {
		if slices.Contains(strings.Fields(words), strings.TrimSuffix(noun, "s")) {
			return stream
		}
	}
	return ""
}

// verbs lists the words that identify each event type, by stream.
var verbs = map[string]map[event.Type]string{
	"order": {
		event.OrderCreated:   "created create placed new confirmed submitted received completed purchased bought ordered c r",
		event.OrderUpdated:   "updated update changed modified edited u",
		event.OrderCancelled: "cancelled canceled cancel voided",
	},
	"payment": {
		event.PaymentAttempted:  "attempted initiated started created requested pending processing",
		event.PaymentAuthorized: "authorized authorised authorization authorisation approved",
		event.PaymentCaptured:   "captured capture completed succeeded success successful paid settled processed received ok",
		event.PaymentFailed:     "failed failure declined rejected refused",
		event.PaymentRefunded:   "refunded refund refunds returned reversed reimbursed",
		event.PaymentDisputed:   "disputed dispute chargeback",
	},
	"shipment": {
		event.ShipmentCreated:    "created packed labelled labeled",
		event.ShipmentDispatched: "dispatched despatched shipped sent fulfilled handed departed left posted",
		event.ShipmentInTransit:  "transit out",
		event.ShipmentDelivered:  "delivered arrived",
		event.ShipmentFailed:     "failed undeliverable lost",
		event.ShipmentReturned:   "returned return",
	},
	"account": {
		event.AccountCreated:         "created registered registration signup signedup joined new c r",
		event.AccountLoginSucceeded:  "login logged signin signed authenticated succeeded success successful",
		event.AccountLoginFailed:     "failed failure rejected denied invalid",
		event.AccountPasswordChanged: "password",
		event.AccountEmailChanged:    "email",
		event.AccountAddressChanged:  "address",
	},
	"inventory": {event.InventoryChanged: "changed updated adjusted set low depleted replenished c r u"},
}

// unambiguousVerbs identify an event type regardless of the stream: "order paid" is a payment event.
var unambiguousVerbs = strings.Fields(`paid captured authorized authorised declined refunded refund disputed chargeback
	dispatched shipped transit delivered returned fulfilled cancelled canceled placed`)

// isEventName reports whether text identifies an event type without further context, as order_placed does.
func isEventName(text string) bool {
	words := wordsOf(text)
	isNoun := func(word string) bool { return streamOf(word) != "" }
	return len(words) > 1 && !strings.Contains(text, " ") && slices.ContainsFunc(words, isNoun) && typeOf(text, "") != 0
}

// typeOf returns the event type for a name such as OrderPlaced, ORDER_PLACED or, in the order stream, placed. It
// returns 0 for an unknown name.
func typeOf(name, stream string) event.Type {
	if t, ok := event.ParseType(name); ok {
		return t
	}
	words := wordsOf(name)
	t := typeOfWords(words, stream)
	isCharge := slices.Contains([]event.Type{event.PaymentAttempted, event.PaymentAuthorized, event.PaymentCaptured,
		event.PaymentFailed}, t)
	switch {
	case HasAny(words, "not nicht") && !strings.HasSuffix(t.String(), "failed"): // a failure may name its reason
		return 0
	case !isCharge || !HasAny(words, "refund refunds dispute chargeback"):
		return t
	case t == event.PaymentCaptured && HasAny(words, "refund refunds"):
		return event.PaymentRefunded
	case HasAny(words, "dispute chargeback") && HasAny(words, "created received"):
		return event.PaymentDisputed
	}
	return 0 // such as refund_failed, which says nothing about the charge
}

func typeOfWords(words []string, stream string) event.Type {
	for _, word := range words {
		if of := streamOf(word); verbs[of] != nil {
			stream = of
		}
	}
	for _, word := range slices.Backward(words) {
		if t := meaning(word, stream); t != 0 {
			return t
		}
	}
	for _, word := range slices.Backward(words) {
		for _, of := range []string{"order", "shipment", "payment"} {
			if t := meaning(word, of); t != 0 && slices.Contains(unambiguousVerbs, word) {
				return t
			}
		}
	}
	return 0
}

func meaning(verb, stream string) event.Type {
	for t, words := range verbs[stream] {
		if slices.Contains(strings.Fields(words), verb) {
			return t
		}
	}
	return 0
}

// wordsOf splits a name such as PaymentCaptured, payment_captured or payment.captured into lowercase words, translating
// German ones.
func wordsOf(name string) []string {
	var b strings.Builder
	before := ' '
	for _, r := range name {
		if unicode.IsUpper(r) && unicode.IsLower(before) || !unicode.IsLetter(r) {
			b.WriteByte(' ')
		}
		if unicode.IsLetter(r) {
			b.WriteRune(unicode.ToLower(r))
		}
		before = r
	}
	words := strings.Fields(b.String())
	for i, word := range words {
		words[i] = inEnglish(word)
	}
	return words
}
