package personal

import (
	"net/url"
	"slices"
	"strings"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/domain/rule"
	"weir/internal/event"
)

// harmlessKinds lists the entity kinds that don't identify a person.
var harmlessKinds = []string{"order", "product", "seller", rule.ShopKind}

// IsKind reports whether entities of this kind are personal data.
func IsKind(kind string) bool { return !slices.Contains(harmlessKinds, kind) }

// Names reports whether a metric exposes personal data: it has customer ids as a label, or is a top list of customer
// ids, of BINs or of a personal custom field.
func Names(m *metric.Metric) bool {
	return slices.Contains(m.Labels, "customer_id") || m.Kind == metric.Top && metric.IsPersonalLabel(m.Of)
}

// isBIN reports whether a metric's field is the card's BIN, which rules call card.bin.
func isBIN(name string) bool { return name == field.BIN && event.AttributeOf(name) == nil }

// Entity masks the id in a kind:id string if the kind is personal. A nil Mask returns text unchanged.
func (m *Mask) Entity(text string) string {
	kind, id, ok := strings.Cut(text, ":")
	if m == nil || !ok || !IsKind(kind) {
		return text
	}
	return kind + ":" + m.Hide(id)
}

// Guesses reports whether the where parameter of a metric query compares a personal label with anything but a mask. The
// answer would confirm a guess. Call it before the masks are revealed.
func (m *Mask) Guesses(params map[string][]string) bool {
	for _, condition := range field.SplitWhere(params["where"]) {
		short, _ := expr.ParseShort(condition)
		if short.Operator != ":" { // only the facts answer it, and they have a check of their own
			continue
		}
		label, value := short.Field, short.Value
		if plain, err := url.PathUnescape(value); err == nil && (plain == metric.None || plain == metric.Other) {
			continue
		}
		if !metric.IsPersonalLabel(label) {
			continue
		}
		if _, isMask := m.RevealWhole(value); !isMask {
			return true
		}
	}
	return false
}

// Label masks the value of a field, metric label or table column if it is personal or free text. A nil Mask returns
// value unchanged.
func (m *Mask) Label(name, value string) string {
	if m != nil && (metric.IsPersonalLabel(name) || metric.Shown(name, value) != value) {
		return m.Hide(value)
	}
	return value
}

// Observed masks a value of a rule's expression if it may be free text.
func (m *Mask) Observed(expression, value string) string {
	if rule.ShowsFreeText(expression, value) {
		return m.Hide(value)
	}
	return value
}
