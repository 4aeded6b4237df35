package rule

import (
	"slices"
	"strings"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/table"
)

// maxShownItems is how many different values of an order's items an explanation lists.
const maxShownItems = 5

// itemOrAll reads a field that has a value for each of an order's items. Comparisons look at one item at a time.
// Everything else, such as known() and explanations, gets a short list of the values.
func itemOrAll(get field.TextFunc) field.TextFunc {
	return func(f *Facts, only *table.Item) string {
		if only != nil {
			return get(f, only)
		}

		values := make([]string, 0, maxShownItems)
		for _, item := range f.Order.Items {
			switch value := get(f, item); {
			case value == "" || slices.Contains(values, value):
			case len(values) == maxShownItems:
				return strings.Join(values, ", ") + ", …"
			default:
				values = append(values, value)
			}
		}
		return strings.Join(values, ", ")
	}
}

// isPerItem reports whether e is a string with a value for each item.
func isPerItem(e *node) bool {
	return e.Type == Text && (e.Op == expr.OpField && e.Binding.field.Scope == field.OfItem ||
		slices.ContainsFunc(e.Kids, isPerItem))
}

func comparesItems(e *node) bool {
	return (e.Op == expr.OpCompare || e.Op == expr.OpIn) && slices.ContainsFunc(e.Kids, isPerItem)
}

// checkSingle returns an error if e has a value for each item, since features and models take one value per event.
func checkSingle(e *node) error {
	if !isPerItem(e) {
		return nil
	}
	return expr.Errorf(e.At, "%s has a value for each item, so it can only be compared with a string, a field or a "+
		"list; to count by item, use the entity product or seller", e.Text)
}

// overItems compiles a comparison that holds if it does for any item. `!=` and `not in` hold if they do for all, which
// keeps them the exact opposites of `==` and `in`. Items without a value are skipped. The function also returns the
// item that decided, if a single one did.
func (m *maker) overItems(e *node) func(*frame) (Tri, *table.Item) {
	compile := m.compareTexts
	if e.Op == expr.OpIn {
		compile = m.in
	}
	holds, decisive := compile(e), expr.TruthOf(e.Sign != "!=" && e.Sign != expr.NotIn)
	return func(f *frame) (Tri, *table.Item) {
		defer func() { f.item = nil }()
		result := Unknown
		for _, f.item = range f.facts.Order.Items {
			if t := holds(f); t == decisive {
				return t, f.item
			} else if t != Unknown {
				result = t
			}
		}
		return result, nil
	}
}

// showDecidingItem makes one side of a comparison show only the item that decided it.
func (x explainer) showDecidingItem(e *node, side showFn) showFn {
	decide := x.m.overItems(e)
	return func(f *frame) string {
		one := *f
		_, one.item = decide(f)
		return side(&one)
	}
}
