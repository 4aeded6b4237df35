package rule

import (
	"slices"

	"weir/internal/domain/field"
	"weir/internal/domain/table"
)

// frame is what an expression is evaluated over: an event with its order in group orders, what a gate carried and what was read from
// an entity in group entities.
type frame struct {
	facts    *Facts
	currency string // of the event's amount, else of its order
	digits   int    // that the currency has after the point

	item *table.Item // the one that a comparison is looking at

	lastRate cachedRate
	results  *results // nil if conditions aren't remembered

	operands []table.Operand
	readings []Value
}

// entityKinds are the kinds of entities that need no expression.
var entityKinds = []word{
	{"customer", "an account, by its id"},
	{"card", "a card or another payment method, by its fingerprint"},
	{"ip",
		"an IPv4 address or an IPv6 /64 network; private, loopback, link-local and carrier-grade NAT " +
			"addresses aren't entities"},
	{"device", "a device, by its id"},
	{"email", "an email address, with its orders both as a guest and with an account"},
	{"address", "a shipping address, however it is spelled"},
	{"order", "one order"},
	{"seller", "each seller of the order's items"},
	{"product", "each product of the order's items, or of a change in stock"},
}

var keyKinds = namesOf(entityKinds)

// keyField returns the field that identifies the entities of a built-in kind. It has no Text for any other kind.
func keyField(kind string) field.Field {
	switch {
	case kind == "ip":
		return *field.BuiltInOfRules("client.network")
	case slices.Contains(keyKinds, kind) && !isMulti(kind):
		return *field.BuiltInOfRules(kind)
	}
	return field.Field{}
}

// inputOf returns the field of events that a field or a kind of entity stands for.
func inputOf(name string) string {
	if isMulti(name) {
		return "items." + name + "_id"
	}
	if f := field.OfRules(name); f != nil {
		return f.Input
	}
	return name
}

// isMulti reports kinds of which one event concerns several entities.
func isMulti(kind string) bool { return kind == "seller" || kind == "product" }

// multiKeys are the sellers or products of an order, each once.
func multiKeys(kind string, o *table.Order) (ids []string) {
	for _, item := range o.Items {
		if id := multiKey(kind, item); id != "" && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// multiKey returns the seller or product of a line.
func multiKey(kind string, item *table.Item) string {
	if kind == "seller" {
		return item.SellerId
	}
	return item.ProductId
}
