package scan

import (
	"fmt"
	"math"
	"slices"

	"weir/internal/domain/expr"
	"weir/internal/event"
	"weir/views/facts"
)

// AddHaving gives a query a condition on its groups, such as count >= 20. The condition can name the query's values,
// and have further aggregates, which become hidden values.
func AddHaving(q *facts.Query, condition string) error {
	names, err := expr.Aggregates(condition)
	if err != nil {
		return invalid("having", "%v", expr.Located(condition, err))
	}

	q.Having = condition
	for _, name := range names {
		if slices.ContainsFunc(q.Values, func(v facts.Value) bool { return v.Name == name }) {
			continue
		}
		if expr.IsName(name) && name != string(facts.Count) {
			return invalid("having", "%.64q is neither an aggregate nor the name of a value; write something like "+
				"count >= 20 or sum(total) > 100, or use where for a field", name)
		}
		v, err := parseValue("having", name)
		if err != nil {
			return err
		}
		v.IsHidden = true
		q.Values = append(q.Values, v)
	}
	return nil
}

// having is a checked condition on groups. Its fields are the indexes of values.
type having struct {
	condition *expr.Node[int]
	holds     expr.ConditionFunc[ranked]
	currency  int // the index of that key, or -1
}

// newHaving checks the query's condition. It returns nil if there is none.
func newHaving(p *plan, q facts.Query) (*having, error) {
	if q.Having == "" {
		return nil, nil
	}

	checker := expr.Checker[int]{HasAggregates: true, Zone: p.zone, Bind: func(e *expr.Node[int]) error {
		e.Binding = slices.IndexFunc(q.Values, func(v facts.Value) bool { return v.Name == e.Str })
		if e.Binding < 0 {
			return expr.Errorf(e.At, "unknown value %.64q", e.Str)
		}
		e.Type = p.result.Kinds[e.Binding].Type()
		return nil
	}}
	e, err := checker.Parse(q.Having)
	if err == nil {
		err = e.Require(expr.Bool)
	}
	if err != nil {
		return nil, invalid("having", "%v", expr.Located(q.Having, err))
	}

	h := &having{condition: e, currency: slices.Index(p.result.By, facts.Currency)}
	if h.currency >= 0 && p.window != nil {
		h.currency++
	}
	h.holds = expr.Filter[int, ranked]{
		NumberField: func(i int) expr.NumberFunc[ranked] {
			if p.result.Kinds[i] == facts.Duration {
				return func(g ranked) (float64, bool) { return millisOf(g.values[i]), !math.IsNaN(g.values[i]) }
			}
			return func(g ranked) (float64, bool) { return g.values[i], !math.IsNaN(g.values[i]) }
		},
		Exponent: func() func(ranked) (int, bool) {
			return func(g ranked) (int, bool) {
				if p.converter != nil {
					return event.Exponent(p.converter.Base)
				}
				return event.Exponent(string(partOf(g.key, h.currency)))
			}
		},
	}.Condition(e)
	return h, nil
}

// millisOf converts a value that is in seconds. It rounds to microseconds, because in floats, 1.001 * 1000 is less than
// 1001. The inner conversion forbids an FMA, as SQL has none.
func millisOf(seconds float64) float64 { return math.Floor(float64(seconds*1e6)+0.5) / 1000 }

// keeps reports whether a group passes. The condition may be nil.
func (h *having) keeps(g ranked) bool { return h == nil || h.holds(g) == expr.True }

// sql returns the condition on the columns of aggregation.groups. It can't declare aliases, which belong to the rows.
func (h *having) sql(p *plan, s *statement) string {
	return sqlWriter[int]{statement: s,
		numberOf: func(i int) string {
			if p.result.Kinds[i] == facts.Duration {
				return fmt.Sprintf("(floor(v%d * 1e6 + 0.5) / 1000)", i)
			}
			return fmt.Sprint("v", i)
		},
		exponent: func() string {
			if p.converter != nil {
				return s.exponentOf(s.text(p.converter.Base))
			}
			return s.exponentOf(fmt.Sprint("k", h.currency))
		},
	}.condition(h.condition)
}
