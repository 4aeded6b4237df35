package rule

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"weir/internal/domain/field"
	"weir/internal/domain/window"
	"weir/internal/event"
	"weir/internal/testkit/manualtest"
)

var rewrite = flag.Bool("rewrite", false, "write docs/reference/rules.md")

func TestManualListsTheLanguage(t *testing.T) {
	page := `# The rule language

This page lists the keys of a rules file, and the names that a condition can use. [Rules](../rules.md) explains how to
write them. This page is generated from the code by ` + "`make rewrite`.\n" + keySections(t) + `
## Operators
` + wordsTable(t, "operator", append(termsOf("operator"),
		word{"==`, `!=", "the values are equal, or differ"},
		word{"<`, `<=`, `>`, `>=", "compare numbers, money, times or durations"},
		word{"+`, `-`, `*`, `/`, `%", "arithmetic; a division by zero is unknown"},
		word{"? :", "chooses between two values: `total > 100 ? 2 : 1`"})) + `
## Functions
` + wordsTable(t, "function", termsOf("function")) + `
## Aggregates

An aggregate is a feature's ` + "`agg`" + `. In a condition, it takes its value, its window and its entity, which can be
left out if it is the rule's own. A last argument ` + "`previous`" + ` leaves out the current event.
` + wordsTable(t, "aggregate", termsOf("aggregate")) + `
## Entities
` + wordsTable(t, "entity", entityKinds) + `
## Fields

Conditions can also use your own fields. A comparison on items is true if it is true for any item of the order.
` + fieldsTable(t) + `
## Milestones

The rules ` + "`expect` and `sequence`" + ` take a milestone, or an [event type](events.md), whose first event counts.
` + wordsTable(t, "milestone", milestoneWords) + `
## Reconcile checks
` + checksTable(t)
	manualtest.Reference(t, "rules.md", page, *rewrite)
}

func keySections(t *testing.T) string {
	code := func(value any) string { return fmt.Sprintf("`%v`", value) }
	cooldown, limit, entries := code(window.FormatSpan(defaultCooldown)), code(defaultLimit), code(defaultCap)
	return fmt.Sprintf(`
## Keys of a rule

A file can have %d `+"`rules`. Each has an `id`, and exactly one of `when`, `anomaly`, `expect`, `sequence` and\n"+
		"`reconcile`"+`.
%s
## Keys of a feature

A file can have %d `+"`features`"+`.
%s
## Keys of a list

A file can have %d `+"`lists`"+`, with %d entries each. The lists %s always exist.
%s
## Keys of a model

A file can have %d `+"`models`"+`.
%s
## Defaults of a file

These keys are under `+"`defaults`"+`.
%s`,
		maxRules, manualtest.Keys[Definition](t, map[string]string{
			"on": code(event.OrderCreated), "severity": code(Medium), "score": code(defaultScore), "state": code(Live),
			"late": code(Revise), "cooldown": cooldown, "limit": limit}),
		maxFeatures, manualtest.Keys[FeatureDefinition](t, map[string]string{
			"include_current": code(true), "cap": entries, "method": code("exact")}),
		maxLists, maxListEntries, manualtest.Code(BuiltInLists()...), manualtest.Keys[ListDefinition](t, nil),
		maxModels, manualtest.Keys[ModelDefinition](t, map[string]string{"on": code(event.PaymentAttempted)}),
		manualtest.Keys[Defaults](t, map[string]string{
			"grace": code(window.FormatSpan(defaultGrace)), "cooldown": cooldown, "limit": limit, "cap": entries}))
}

func termsOf(kind string) (words []word) {
	for _, term := range Vocabulary() {
		if term.Kind == kind {
			words = append(words, word{term.Name, term.Help})
		}
	}
	return words
}

func wordsTable(t *testing.T, title string, words []word) string {
	var rows [][]string
	for _, w := range words {
		if w.help == "" {
			t.Errorf("the %s %s has no help", title, w.name)
		}
		rows = append(rows, []string{manualtest.Code(w.name), w.help})
	}
	return manualtest.Table([]string{title, "meaning"}, rows)
}

func fieldsTable(t *testing.T) string {
	var rows [][]string
	for _, term := range Vocabulary() {
		f := field.BuiltInOfRules(term.Name)
		if term.Kind != "field" || f == nil {
			continue
		}
		if term.Help == "" {
			t.Errorf("%s has no help", term.Name)
		}
		if f.Otherwise != "" {
			term.Help += "; " + manualtest.Code(f.Otherwise) + " if the order doesn't say"
		}
		kind := term.Type.String()
		kind = kind[strings.LastIndex(kind, " ")+1:]
		rows = append(rows, []string{manualtest.Code(term.Name), kind, strings.Join(term.Streams, ", "), term.Help})
	}
	return manualtest.Table([]string{"field", "type", "on events of", "meaning"}, rows)
}

func checksTable(t *testing.T) string {
	var words []word
	for _, name := range slices.Sorted(maps.Keys(reconcileChecks)) {
		words = append(words, word{name, reconcileChecks[name].finds})
	}
	return wordsTable(t, "check", words)
}
