package rule

import (
	"slices"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/table"
)

// allFields returns the sorted names of all built-in and custom fields.
func allFields() (names []string) {
	for _, f := range field.All(field.Rules) {
		names = append(names, f.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// IsReserved reports whether the rule language already uses the name, in which case a custom field can't have it.
func IsReserved(name string) bool {
	_, isFunction := expr.Functions[name]
	_, isFeature := aggs[name]
	return field.IsReserved(field.Rules, name) || isFunction || isFeature || slices.Contains(keyKinds, name) ||
		expr.IsOperator(name) || slices.Contains([]string{"all", "previous", "true", "false", "nil", "let"}, name)
}

// ReadsAttributes reports whether any rule or feature uses a custom field.
func (s *Set) ReadsAttributes() bool { return s.attributes }

// ObserveAgain is like Observe, for an event whose order has changed since the event was first observed. Findings and
// observations that no longer apply are withdrawn. The "was" argument is the order's earlier state, and "before" is
// scratch space.
func (s *Set) ObserveAgain(f *Facts, was *table.Order, before, out *Observed) {
	then := *f
	then.Order = was
	s.Revise(&then, f, before, out)
}
