package rule

import (
	"weir/internal/domain/expr"
)

// uncitedName is the name of the function that marks a condition as background. Like approx, it isn't reserved.
const uncitedName = "uncited"

// uncited returns the condition inside a call, marked so that explanations cite none of its features' events. A rule
// may compare a buyer with honest neighbours or with a history, and those orders don't belong in the case.
func uncited(call *node) (*node, error) {
	if len(call.Kids) != 1 || call.Kids[0].Type != Bool {
		return nil, expr.Errorf(call.At, "uncited requires one condition, as in uncited(count(30d) < 5)")
	}

	markUncited(call.Kids[0])
	return call.Kids[0], nil
}

func markUncited(e *node) {
	e.Binding.isUncited = true
	for _, kid := range e.Kids {
		markUncited(kid)
	}
}
