package rule

import "fmt"

// Conditions beyond these limits are evaluated at each use.
const (
	maxShared     = 256
	maxSharedText = 120 // longer conditions rarely repeat, and comparing them would slow the compiler down
)

// sharedConditions compiles each condition on the event once. Dozens of rules and features ask the same things, such as
// whether an order came from the checkout.
type sharedConditions map[string]condFn

// results holds what the shared conditions have said about one event.
type results [maxShared]struct {
	isSet bool
	value Tri
}

// of returns the function for a condition. In a frame with results, it evaluates the condition at most once.
func (s sharedConditions) of(e *node, compile func(*node) condFn) condFn {
	if len(e.Text) > maxSharedText {
		return compile(e)
	}

	key := identityOf(e)
	if known := s[key]; known != nil {
		return known
	}

	evaluate := compile(e)
	slot := len(s)
	if slot >= maxShared {
		return evaluate
	}

	s[key] = func(f *frame) Tri {
		if f.results == nil {
			return evaluate(f)
		}
		r := &f.results[slot]
		if !r.isSet {
			r.value = evaluate(f)
			r.isSet = true
		}
		return r.value
	}
	return s[key]
}

// identityOf returns a string that only equivalent expressions have. The text isn't enough, because `unless` treats
// unknown values differently.
func identityOf(e *node) string {
	id := fmt.Sprintf("%d %d %q %q %t %p(", e.Op, e.Type, e.Sign, e.Text, e.Binding.orUnknown, e.Binding.list)
	for _, kid := range e.Kids {
		id += identityOf(kid)
	}
	return id + ")"
}
