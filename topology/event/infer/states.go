package infer

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode"

	"weir/topology/event"
	"weir/topology/spelling"
	"weir/topology/vocabulary"
)

// stateColumn returns the row's status column, or nil.
func (g *guess) stateColumn() *column { return cmp.Or(g.named(stateNames), g.otherState()) }

// otherState returns a status column with an unusual name, such as paymentOrderStatus, if at least half of its values
// are recognized. Otherwise it returns nil. A name that starts with the stream's noun wins over others, such as
// fraudStatus.
func (g *guess) otherState() (best *column) {
	if usualStates[g.stream] == nil {
		return nil
	}
	most := 0.0
	for _, c := range g.columns {
		if !g.isState(c) {
			continue
		}
		score := g.knownTypes(c, typeOfStatus)
		isPlain := g.stream == "order" && c.translatesTo(stateNames) // most orders may still be pending
		if score == 0 || score < 0.5 && !isPlain {
			continue
		}
		if streamOf(wordsOf(c.last)[0]) == g.stream {
			score++
		}
		if score > most {
			best, most = c, score
		}
	}
	return best
}

// isState reports whether the column's name is that of a status, and nearly all records have it.
func (g *guess) isState(c *column) bool {
	name := spelling.Fold(c.last)
	isNamed := strings.HasSuffix(name, "status") || strings.HasSuffix(name, "state") || c.translatesTo(stateNames)
	return isNamed && len(wordsOf(c.last)) > 0 && c.list == "" && c.foreignParents(len(c.names)-1) == 0 && g.inMost(c)
}

// knownTypes returns the fraction of the column's values that map to an event type.
func (g *guess) knownTypes(c *column, read func(value, stream string) event.Type) float64 {
	known, all := 0, 0
	for value, n := range c.values {
		all += n
		if read(textOf(value), g.stream) != 0 {
			known += n
		}
	}
	return float64(known) / float64(max(1, all))
}

// stateAsType returns the column found by otherState if it can serve as the event type, or nil. In the orders stream,
// one of its values must map to order.created, or no order would ever be counted.
func (g *guess) stateAsType() *column {
	c := g.otherState()
	if c == nil || g.stream != "order" {
		return c
	}
	if g.knownTypes(c, typeOf) < 0.5 {
		return nil
	}
	for value := range c.values {
		if typeOf(textOf(value), g.stream) == event.OrderCreated {
			return c
		}
	}
	return nil
}

// isCancelledPayment reports whether value is the status of a cancelled payment. The order may still be paid another
// way, so the value must not map to order.cancelled.
func (g *guess) isCancelledPayment(c *column, value string) bool {
	if g.stream != "payment" || !g.isState(c) || typeOfStatus(value, g.stream) != event.OrderCancelled {
		return false
	}
	name := wordsOf(c.last)
	return (g.isShop || len(name) > 1) && name[0] != "order" && !slices.Contains(vocabulary.Translate(value), "order")
}

// missingTypeReason explains to the user why all records get the same type.
func (g *guess) missingTypeReason() string {
	if i := slices.IndexFunc(g.columns, g.isState); i >= 0 && g.stream != "order" && usualStates[g.stream] != nil {
		return "the values of " + g.columns[i].path + " aren't recognized (types)"
	}
	return "no field holds the event type"
}

// rareStates lists the statuses that a sample often lacks, but that are too important to miss.
var rareStates = map[string][]string{
	"order":    strings.Fields("cancelled canceled"),
	"payment":  strings.Fields("failed declined refunded disputed"),
	"shipment": strings.Fields("delivered returned"),
}

// unseenTypes maps the rare types that the samples lack, spelled like those that they have: "failed" beside "paid", and
// PaymentFailed beside PaymentCaptured.
func (g *guess) unseenTypes() {
	types, seen := g.shape.Mapping.Types, g.typeNames()
	for _, value := range slices.Sorted(maps.Keys(types)) {
		t, ok := event.ParseType(types[value])
		words := wordsOf(value)
		if !ok || len(words) == 0 || g.isChange() {
			continue
		}
		stream, verb := streamOf(t.Stream()), words[len(words)-1]
		start := len(value) - len(verb)
		if start < 0 || !strings.EqualFold(value[start:], verb) || meaning(verb, stream) != t {
			continue
		}
		isVerb := func(word string) bool { return streamOf(word) == "" && meaning(word, stream) != 0 }
		before := words[:len(words)-1]
		if hasAny(before, contraryWords) || slices.ContainsFunc(before, isVerb) {
			continue // ORDER_PAID_SUCCESS is no model for ORDER_PAID_DISPUTED
		}
		for _, state := range rareStates[stream] {
			name, rare := value[:start]+inCaseOf(value[start:], state), meaning(state, stream).String()
			if !slices.Contains(seen, rare) && typeOf(name, stream).String() == rare {
				types[name] = rare
			}
		}
	}
}

// inCaseOf returns a lowercase word in the letter case of the model.
func inCaseOf(model, word string) string {
	switch {
	case model != "" && strings.ToUpper(model) == model:
		return strings.ToUpper(word)
	case model != "" && unicode.IsUpper(rune(model[0])):
		return strings.ToUpper(word[:1]) + word[1:]
	}
	return word
}
