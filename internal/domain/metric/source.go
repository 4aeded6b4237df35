package metric

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"weir/internal/domain/field"
	"weir/internal/event"
	"weir/internal/lib/spelling"
)

// Facts is what a definition can name: an event applied to its order.
type Facts = field.Facts

// source is what a metric counts: the events of one type, the lines of the orders in them, the stages that orders
// reach, or the attempts to pay that nobody has answered.
type source struct {
	funnel     bool
	unanswered bool
	event      event.Type
	each       bool // it counts lines
	sellers    bool // with each: those of one seller count as one
}

const unanswered = "payment.unanswered"

// stream returns the kind of the source's events.
func (s source) stream() field.Streams { return field.StreamOf(s.event) }

// has reports whether metrics on the source can read a field.
func (s source) has(f *field.Field) bool {
	switch {
	case f.Scope == field.OfItem && (!s.each || s.sellers && !f.OfSeller), f.NotLines && s.each:
		return false
	case s.funnel && f.Scope == field.OfOrder:
		return f.On&field.Orders != 0
	}
	return f.IsOn(s.event)
}

// fields returns what metrics on the source can read, sorted by name.
func (s source) fields() []*field.Field {
	all := slices.DeleteFunc(field.All(field.Metrics), func(f *field.Field) bool { return !s.has(f) })
	slices.SortStableFunc(all, func(a, b *field.Field) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), cmp.Compare(b.Scope, a.Scope))
	})
	return slices.CompactFunc(all, func(a, b *field.Field) bool { return a.Name == b.Name })
}

// field returns the field with a name, or nil.
func (s source) field(name string) (found *field.Field) {
	for _, f := range field.All(field.Metrics) {
		if f.Name == name && s.has(f) && (found == nil || f.Scope > found.Scope) {
			found = f
		}
	}
	return found
}

// isLabel reports whether a field is stored under its own name, and so can split a metric as it is.
func isLabel(f *field.Field) bool { return f != nil && (f.Label != 0 || f.IsCustom) }

// labels returns the names of the source's labels.
func (s source) labels() (names []string) {
	for _, f := range s.fields() {
		if isLabel(f) {
			names = append(names, f.Name)
		}
	}
	return names
}

// label returns the label with a name.
func (s source) label(name string) (*field.Field, error) {
	if f := s.field(name); isLabel(f) {
		return f, nil
	}
	if advice := s.advice(name); advice != "" {
		return nil, fmt.Errorf("%q is not available on %s%s", name, s, advice)
	}

	names := s.labels()
	return nil, fmt.Errorf("%q is not available on %s; choose from %s, or declare a custom field in attributes%s",
		name, s, strings.Join(names, ", "), spelling.Suggest(name, names))
}

// IsReserved reports whether name is a built-in label that a custom field can't have.
func IsReserved(name string) bool { return field.IsReserved(field.Metrics, name) }

// String names the source as a definition does.
func (s source) String() string {
	switch {
	case s.funnel:
		return "funnel"
	case s.unanswered:
		return unanswered
	case s.each:
		return s.event.String() + ", each " + s.eachOf()
	}
	return s.event.String()
}

// eachOf returns the value of the source's key each.
func (s source) eachOf() string {
	switch {
	case s.sellers:
		return eachSeller
	case s.each:
		return eachItem
	}
	return ""
}

func parseSource(on, each string) (source, error) {
	var s source
	switch t, ok := event.ParseType(on); {
	case on == "funnel":
		s.funnel = true
	case on == unanswered:
		s.unanswered, s.event = true, event.PaymentAttempted
	case t.IsLabel():
		return s, fmt.Errorf("metrics don't count labels such as %s; use payment.disputed, or see `weir rules "+
			"ledger`", on)
	case t.IsSetup():
		return s, fmt.Errorf("metrics don't count %s; only rules see the saving of a card", on)
	case ok:
		s.event = t
	default:
		known := []string{"funnel", unanswered}
		for _, t := range event.Types() {
			known = append(known, t.String())
		}
		return s, fmt.Errorf("%q is not an event type (such as order.created), funnel or payment.unanswered%s", on,
			spelling.Suggest(on, known))
	}
	switch {
	case each == "":
	case each != eachItem && each != eachSeller:
		return s, fmt.Errorf(`invalid value %q for "each"; use item or seller`, each)
	case s.funnel:
		return s, fmt.Errorf(`funnel counts orders; remove "each: %s"`, each)
	case s.event.IsAccount():
		return s, fmt.Errorf("%s has no items", on)
	case s.unanswered:
		return s, fmt.Errorf(`%s counts payments; remove "each: %s"`, on, each)
	case each == eachSeller && !s.event.HasOrder():
		return s, fmt.Errorf(`%s is about one product; remove "each: seller"`, on)
	default:
		s.each, s.sellers = true, each == eachSeller
	}
	if !s.event.HasOrder() && !s.event.IsAccount() {
		s.each = true // there is nothing else in it
	}
	return s, nil
}
