package personal

import (
	"net/url"
	"slices"
	"strings"

	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/rule"
)

// fields lists the field names that always hold personal data.
var fields = []string{"customer_id", "email_hash", "shipping_address_hash", "shipping_door_hash", "ip", "device_id",
	"session_id", "user_agent", "fingerprint", "bin", "last4",
	"next"} // a page cursor contains the key of the page's last row

// harmlessKinds lists the entity kinds that don't identify a person.
var harmlessKinds = []string{"order", "product", "seller", rule.ShopKind}

// IsKind reports whether entities of this kind are personal data.
func IsKind(kind string) bool { return !slices.Contains(harmlessKinds, kind) }

// Names reports whether a metric exposes personal data: it has customer ids as a label, or is a top list of customer
// ids, of BINs or of a personal custom field.
func Names(m *metric.Metric) bool {
	return slices.Contains(m.Labels, "customer_id") || m.Kind == metric.Top &&
		(m.Of == "customer_id" || isBIN(m.Of) || isPersonalAttribute(m.Of))
}

// isBIN reports whether a metric's field is the card's BIN, which rules call card.bin.
func isBIN(field string) bool { return field == "bin" && event.AttributeOf(field) == nil }

// entity masks the id in a kind:id string if the kind is personal.
func (m *Mask) entity(text string) string {
	kind, id, ok := strings.Cut(text, ":")
	if !ok || !IsKind(kind) {
		return text
	}
	return kind + ":" + m.Hide(id)
}

// isPersonalAttribute reports whether name is one of the shop's custom fields and holds personal data.
func isPersonalAttribute(name string) bool {
	return event.AttributeOf(name) != nil && rule.IsPersonalField(name)
}

// IsLabel reports whether the values of a metric label are personal data.
func IsLabel(name string) bool { return slices.Contains(fields, name) || isPersonalAttribute(name) }

// Guesses reports whether the where parameter of a metric query compares a personal label with anything but a mask. The
// answer would confirm a guess. Call it before the masks are revealed.
func (m *Mask) Guesses(params map[string][]string) bool {
	for condition := range strings.SplitSeq(strings.Join(params["where"], ","), ",") {
		label, value, _ := strings.Cut(condition, ":")
		if plain, err := url.PathUnescape(value); err == nil && (plain == metric.None || plain == metric.Other) {
			continue
		}
		if !IsLabel(label) {
			continue
		}
		if _, isMask := m.RevealWhole(value); !isMask {
			return true
		}
	}
	return false
}

// Label masks the value of a metric label or table column if it is personal. Unlike Field, it also recognizes the
// shop's custom fields.
func (m *Mask) Label(name, value string) string {
	if m != nil && isPersonalAttribute(name) {
		return m.Hide(value)
	}
	return m.Field(name, value)
}

// Field masks value if the field's name marks it as personal. A nil Mask returns value unchanged.
func (m *Mask) Field(name, value string) string {
	switch {
	case m == nil:
	case slices.Contains(fields, name):
		return m.Hide(value)
	case name == "entity" || name == "entities":
		return m.entity(value)
	}
	return value
}
