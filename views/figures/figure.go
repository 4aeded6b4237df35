package figures

import (
	"fmt"
	"net/http"
	"slices"

	"weir/internal/domain/metric"
	"weir/internal/lib/spelling"
	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/query"
)

// Figure is the sum of the terms in Over, divided by the sum of those in Under if there are any.
type Figure struct {
	Name, Help  string
	Kind        metric.Kind
	Unit        string
	Of          string // the field whose values a top list ranks
	Over, Under []Term

	Decimals int      // that a sum has, in its unit
	Quantile *float64 // the one that is its value, unless that is the median
	// IsStock is set for a backlog. Its orders of any date matter, and the facts only know it as it is now.
	IsStock bool

	perItem *Figure // if set, it answers the questions about products
}

// Term is an aggregate over one table.
type Term struct {
	Table facts.Table
	Time  string // the column that places a row in time
	facts.Aggregate
	Stage string // the term's value of the label stage, if it is part of a funnel

	IsSubtracted bool
}

// Signed returns what a value of the term adds to its figure.
func (t Term) Signed(value float64) float64 {
	if t.IsSubtracted {
		return -value
	}
	return value
}

// stageLabel is the funnel's label. It isn't a column, because an order is in several stages at once.
const stageLabel = "stage"

// Lookup returns the figure with the given name. A metric in the set takes precedence over a built-in figure. The
// result is false for an unknown name, and for a metric that facts can't express.
func Lookup(set *metric.Set, name string) (Figure, bool) {
	if m := set.Lookup(name); m != nil {
		return translate(m)
	}
	isNamed := func(f Figure) bool { return f.Name == name || f.Name == Sales && name == salesAlias }
	if i := slices.IndexFunc(builtIn, isNamed); i >= 0 {
		return builtIn[i], true
	}
	return Figure{}, false
}

// All returns every figure that Lookup finds, starting with the set's metrics.
func All(set *metric.Set) (all []Figure) {
	for _, m := range set.Metrics() {
		if f, ok := translate(m); ok {
			all = append(all, f)
		}
	}
	for _, f := range builtIn {
		if set.Lookup(f.Name) == nil {
			all = append(all, f)
		}
	}
	return all
}

// NotFound returns the error for an unknown figure.
func NotFound(set *metric.Set, name string) error {
	var names []string
	for _, f := range All(set) {
		names = append(names, f.Name)
	}
	return &query.ParamError{Param: "name", Status: http.StatusNotFound, Detail: fmt.Sprintf(
		"there is no metric %q; `weir query` and GET /v1/facts list them%s", name, spelling.Suggest(name, names))}
}

// Terms returns the terms of Over, followed by those of Under.
func (f Figure) Terms() []Term { return slices.Concat(f.Over, f.Under) }

// Fields returns the names of the fields that the figure can be split and filtered by.
func (f Figure) Fields(schema *facts.Schema) (names []string) {
	if f.Over[0].Stage != "" {
		names = append(names, stageLabel)
	}
	terms, tables := f.Terms(), map[string]int{}
	for _, t := range terms {
		for _, c := range scan.Fields(schema, t.Table) {
			if tables[c.Name]++; tables[c.Name] == len(terms) {
				names = append(names, c.Name)
			}
		}
	}
	if f.perItem != nil {
		names = addOnce(names, productFields...)
	}
	return names
}

// productFields are the labels that only items have.
var productFields = []string{"product", "product_id", "seller_id", facts.BaseProduct}

// about returns the figure that answers a question with the given field or expression.
func (f Figure) about(field string) Figure {
	isOfProducts := func(name string) bool { return slices.Contains(productFields, name) && facts.IsBuiltIn(name) }
	if f.perItem == nil || !slices.ContainsFunc(facts.FieldsIn(field), isOfProducts) {
		return f
	}
	f.Over, f.Under, f.perItem = f.perItem.Over, f.perItem.Under, nil
	return f
}

// Where returns the figure with the conditions added to each term. A condition on the funnel's stage selects terms
// instead, so the result may have none.
func (f Figure) Where(conditions []facts.Condition) Figure {
	for _, c := range conditions {
		f = f.about(c.Field)
	}
	f.Over, f.Under = filter(f.Over, conditions...), filter(f.Under, conditions...)
	return f
}

func filter(terms []Term, conditions ...facts.Condition) (kept []Term) {
	for _, t := range terms {
		passes := true
		for _, c := range conditions {
			if t.Stage != "" && selectsStage(c) {
				passes = passes && slices.Contains(c.Values, t.Stage) == (c.Operator == facts.Is)
			} else {
				t.Where = append(slices.Clip(t.Where), c)
			}
		}
		if passes {
			kept = append(kept, t)
		}
	}
	return kept
}

func selectsStage(c facts.Condition) bool {
	return c.Field == stageLabel && (c.Operator == facts.Is || c.Operator == facts.IsNot)
}

// Rows returns the conditions that select exactly the rows that the term counts.
func (t Term) Rows() []facts.Condition {
	if t.Field == "" {
		return slices.Clone(t.Where)
	}
	return append(slices.Clip(t.Where), known(t.Field))
}

// counted returns the term that counts this term's rows.
func (t Term) counted() Term {
	t.Function, t.Quantile = facts.Count, 0
	return t
}

func is(field string, values ...string) facts.Condition {
	return facts.Condition{Field: field, Operator: facts.Is, Values: values}
}

func flag(field string) facts.Condition { return is(field, "true") }

func known(field string) facts.Condition {
	return facts.Condition{Field: field, Operator: facts.IsNot, Values: []string{metric.None}}
}

// term returns a list with one term, on the table's default time.
func term(table facts.Table, function facts.Function, field string, where ...facts.Condition) []Term {
	t := Term{Table: table, Time: scan.DefaultTime(table)}
	t.Aggregate = facts.Aggregate{Function: function, Field: field, Where: where}
	return []Term{t}
}
