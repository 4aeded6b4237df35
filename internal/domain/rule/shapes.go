package rule

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// Shapes computes a set's coverage without keeping orders. An order's shape says which events it has, and which of the
// fields that the rules read are in each. It has none of their values, so many orders share a shape.
type Shapes struct {
	set    *Set
	fields []*field.Field
	index  map[fieldUse]int // into fields
}

// fieldUse names a field. An entity's key may have the same name as a field, but be missing from other events.
type fieldUse struct {
	name  string
	isKey bool
}

// Shapes finds the fields that the set's coverage depends on.
func (s *Set) Shapes() *Shapes {
	shapes, c := &Shapes{set: s, index: map[fieldUse]int{}}, s.newCoverer()
	c.onField = func(use fieldUse, of *field.Field) {
		if _, ok := shapes.index[use]; !ok {
			shapes.index[use], shapes.fields = len(shapes.fields), append(shapes.fields, of)
		}
	}
	c.coverAll(s) // an empty sample lacks every field, so this visits them all
	return shapes
}

// Of returns an order's shape. Its first word says whether the order was created. Each further word is an event's type,
// a colon, and a digit for each field.
func (s *Shapes) Of(id string, o *table.Order) string {
	type seen struct{ kind, digits string }
	var events []seen
	digits := make([]byte, len(s.fields))
	eachFrame(id, o, func(t event.Type, f *frame) {
		for i, of := range s.fields {
			if digits[i] = '0'; isIn(of, f) {
				digits[i] = '1'
			}
		}
		if e := (seen{t.String(), string(digits)}); !slices.Contains(events, e) {
			events = append(events, e)
		}
	})
	slices.SortStableFunc(events, func(a, b seen) int { return cmp.Compare(a.kind, b.kind) })
	words := []string{strconv.FormatBool(o.Created)}
	for _, e := range events {
		words = append(words, e.kind+":"+e.digits)
	}
	return strings.Join(words, " ")
}

// Coverage is like Set.Coverage, given the number of orders of each shape.
func (s *Shapes) Coverage(orders map[string]int) map[string]Coverage {
	c := s.set.newCoverer()
	frames, digitsOf := map[string]*frame{}, map[*frame]string{} // an empty frame stands for all events with its digits
	c.has = func(use fieldUse, _ *field.Field, f *frame) bool { return digitsOf[f][s.index[use]] == '1' }
	for shape, count := range orders {
		words := strings.Split(shape, " ")
		order := c.addOrder(words[0] == "true", count)
		for _, word := range words[1:] {
			kind, digits, _ := strings.Cut(word, ":")
			if frames[digits] == nil {
				f := new(frame)
				frames[digits], digitsOf[f] = f, digits
			}
			c.events[kind] = append(c.events[kind], sampledEvent{order, frames[digits]})
		}
	}
	return c.coverAll(s.set)
}
