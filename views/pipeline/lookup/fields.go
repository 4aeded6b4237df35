package lookup

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"weir/internal/domain/rule"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/lib/spelling"
	"weir/views/route/personal"
)

// impersonal lists the text fields of each stored message that every role may see. All others are masked, including
// fields that are added later.
var impersonal = map[protoreflect.Name][]string{
	"Order": strings.Fields(`currency region country channel category coupon billing_country shipping_country store
		number findings`),
	"Entry": strings.Fields(`currency source reference country reason topic event_id part_id dispute_reason
		dispute_outcome decline_reason store`),
	"Item":         {"product_id", "category", "seller_id", "name", "id", "kind"},
	"Terms":        {"payment", "shipping", "origin", "buyer"},
	"Risk":         {"level"},
	"Checks":       {"address", "postal_code", "cvc", "three_d_secure"},
	"Card":         {"country", "funding", "brand"},
	"Attribute":    {"name"},
	"StatusChange": {"status", "rules", "lists", "source"},
	"Raised":       {"rule"},
	"Provenance":   {"imports"},
	"Received":     {"import_id", "topic"},
	"Alert":        {"id", "rule", "episode", "status", "currency", "severity", "typology", "title", "formerly"},
	"Finding":      {"rule", "order_id", "currency"},
	"Pending":      {"rule"},
	"Predicate":    {"operator"},
	"HitRef":       {"order_id", "currency"},
	"Change":       {"what"},
	"Place":        {"topic", "type", "order_id"},
	"Alias":        {"order_id", "others", "rivals", "store"},
	"Stray":        {"topic"},
}

// leftOut lists the fields that nobody is shown. A waiting record is as its producer sent it, and an erasure doesn't
// change it. The others only say how a metric was defined, or what an output has sent.
var leftOut = map[protoreflect.Name][]string{
	"Stray": {"key", "value", "headers"},
	"Order": {"output_stamps"},
	"Cell":  {"labels", "meaning", "own_labels", "output_stamps"},
}

const (
	maxItems  = 100    // of one list
	maxValues = 10_000 // of one row
	maxExact  = 1 << 53
)

// fields converts stored messages to values for JSON. It writes times in RFC 3339 and without the suffix _ms, hashes in
// hexadecimal, and only the size of bytes.
type fields struct {
	mask  *personal.Mask // may be nil
	topOf string         // the field whose values a top list has; they are all masked if it is unknown
	room  int
}

func newFields(mask *personal.Mask) *fields { return &fields{mask: mask, room: maxValues} }

func (f *fields) of(m proto.Message) map[string]any { return f.message(m.ProtoReflect(), false) }

// message converts the fields that are set. With masksAll, no text is impersonal.
func (f *fields) message(m protoreflect.Message, masksAll bool) map[string]any {
	out := map[string]any{}
	all := m.Descriptor().Fields()
	for i := range all.Len() {
		field := all.Get(i)
		name := string(field.Name())
		if !m.Has(field) || field.IsMap() || slices.Contains(leftOut[m.Descriptor().Name()], name) {
			continue
		}

		f.room--
		if field.IsList() { // an order's labels quote whoever decided on it
			out[name] = f.list(m, field, masksAll || name == "labels")
		} else {
			out[strings.TrimSuffix(name, "_ms")] = f.value(m, field, m.Get(field), masksAll)
		}
	}
	return out
}

func (f *fields) list(in protoreflect.Message, field protoreflect.FieldDescriptor, masksAll bool) (out []any) {
	list := in.Get(field).List()
	for i := range list.Len() {
		if i == maxItems || f.room <= 0 {
			return append(out, fmt.Sprintf("… %d more", list.Len()-i))
		}
		f.room--
		out = append(out, f.value(in, field, list.Get(i), masksAll))
	}
	return out
}

func (f *fields) value(in protoreflect.Message, field protoreflect.FieldDescriptor, v protoreflect.Value,
	masksAll bool) any {
	name := string(field.Name())
	switch field.Kind() {
	case protoreflect.MessageKind:
		return f.message(v.Message(), masksAll)
	case protoreflect.StringKind:
		return f.text(in, name, v.String(), masksAll)
	case protoreflect.BytesKind:
		return "(" + spelling.Count(len(v.Bytes()), "byte") + ")"
	case protoreflect.Fixed64Kind, protoreflect.Fixed32Kind:
		return fmt.Sprintf("%x", v.Uint())
	case protoreflect.DoubleKind:
		if math.IsNaN(v.Float()) || math.IsInf(v.Float(), 0) {
			return nil
		}
	case protoreflect.Uint32Kind:
		if name == "type" {
			return event.Type(v.Uint()).String()
		}
	case protoreflect.Int64Kind, protoreflect.Sint64Kind:
		if strings.HasSuffix(name, "_ms") {
			return event.UnixMilli(v.Int()).Time().Format("2006-01-02T15:04:05.999Z07:00")
		}
		if v.Int() > maxExact || v.Int() < -maxExact { // JavaScript would round it
			return v.String()
		}
	}
	return v.Interface()
}

// text masks a field's text, unless it is known to be impersonal.
func (f *fields) text(in protoreflect.Message, name, text string, masksAll bool) string {
	if f.mask == nil {
		return text
	}
	isShown := slices.Contains(impersonal[in.Descriptor().Name()], name)
	switch m := in.Interface().(type) {
	case *table.Attribute:
		isShown = isShown || !rule.IsPersonalField(m.Name)
	case *table.TopEntry:
		isShown = f.topOf != "" && f.mask.Label(f.topOf, text) == text
	case *table.Entry:
		if name == "reason" {
			name = event.Type(m.Type).ReasonField()
		}
	}

	switch {
	case name == "entity":
		return f.mask.Entity(text)
	case isShown && !masksAll && !event.IsFreeText(name, text):
		return text
	}
	return f.mask.Hide(text)
}
