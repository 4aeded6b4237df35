package infer

import (
	"slices"
	"strings"

	"weir/topology/event"
	"weir/topology/vocabulary"
)

// nouns lists the words that identify each stream in type and topic names. Products are included although they have no
// events.
var nouns = vocabulary.Lists("nouns")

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
var unambiguousVerbs = vocabulary.Words("unambiguous verbs")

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
	case hasAny(words, "not nicht") && !strings.HasSuffix(t.String(), "failed"): // a failure may name its reason
		return 0
	case !isCharge || !hasAny(words, "refund refunds dispute chargeback"):
		return t
	case t == event.PaymentCaptured && hasAny(words, "refund refunds"):
		return event.PaymentRefunded
	case hasAny(words, "dispute chargeback") && hasAny(words, "created received"):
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
