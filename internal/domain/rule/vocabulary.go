package rule

import (
	"maps"
	"slices"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/event"
)

// Term is a name that a rule can use.
type Term struct {
	Kind string // field, aggregate, function, entity, operator or event
	Name string
	Type ValueType // NoType if it has none, or if it depends on the arguments
	Help string    // empty for events and custom fields
	// Streams lists the streams whose events have the field. It is empty for other kinds.
	Streams []string
}

// word is a name with its meaning.
type word struct{ name, help string }

func namesOf(words []word) (names []string) {
	for _, w := range words {
		names = append(names, w.name)
	}
	return names
}

// Vocabulary returns the names of the rule language, including custom fields, grouped by kind. It doesn't include a
// document's own features and lists.
func Vocabulary() (all []Term) {
	for _, name := range allFields() {
		f := field.OfRules(name)
		t := Term{Kind: "field", Name: name, Type: f.Type}
		if !f.IsCustom {
			t.Help = f.Help
		}
		for _, kind := range event.Types() {
			if f.On&field.StreamOf(kind) != 0 && !slices.Contains(t.Streams, kind.Stream()) {
				t.Streams = append(t.Streams, kind.Stream())
			}
		}
		all = append(all, t)
	}
	for _, name := range slices.Sorted(maps.Keys(aggs)) {
		all = append(all, Term{Kind: "aggregate", Name: name, Type: aggs[name].result, Help: meanings[name]})
	}
	all = append(all,
		Term{Kind: "function", Name: approxName, Type: Number,
			Help: `converts money to one currency: approx(total, "EUR")`},
		Term{Kind: "function", Name: modelScoreName, Type: Number,
			Help: `a model's score from 0 to 1: model_score("fraud")`},
		Term{Kind: "function", Name: uncitedName, Type: Bool,
			Help: "a condition whose events don't join the case: uncited(count(30d) < 5)"})
	for _, name := range slices.Sorted(maps.Keys(expr.Functions)) {
		all = append(all, Term{Kind: "function", Name: name, Type: expr.Functions[name].Gives,
			Help: expr.Functions[name].Help})
	}
	for _, e := range entityKinds {
		all = append(all, Term{Kind: "entity", Name: e.name, Help: e.help})
	}
	for _, o := range expr.Operators {
		all = append(all, Term{Kind: "operator", Name: o.Name, Help: o.Help})
	}
	for _, kind := range append(slices.Clip(event.Types()), event.OrderLabelledFraud) {
		all = append(all, Term{Kind: "event", Name: kind.String()})
	}
	return all
}

// meanings explains each aggregate.
var meanings = map[string]string{
	"count":       "number of events: count(1h, device)",
	"distinct":    "number of different values: distinct(customer, 7d, card)",
	"last":        "most recent value: last(country, 30d, customer)",
	"max":         "highest value: max(total, 30d, customer)",
	"mean":        "average value: mean(total, 30d, customer)",
	"min":         "lowest value: min(total, 30d, customer)",
	"percentile":  "a percentile of the values: percentile(total, 0.95, 30d)",
	"rate":        "events per hour: rate(1d, ip)",
	"since_first": "time since the first event: since_first(90d, device)",
	"since_last":  "time since the previous event: since_last(1d, customer)",
	"stddev":      "standard deviation: stddev(total, 30d, customer)",
	"sum":         "sum of the values: sum(total, 1h, customer)",
}
