// Package rule is the language in which a fraud analyst says what is suspicious, and everything about a rule that needs no state:
// parsing, checking, compiling, evaluating, explaining. It is pure: no clock, no I/O, no goroutines.
//
// In an event's journey it is used three times. Group orders calls Set.Observe for each counted event: it takes from the event
// what features keep (series), decides what event and order alone can decide (gates), and addresses both to the entities
// concerned; and Set.Judge for each order that changed, for what one order's own events decide. Group entities keeps the
// observations, reads features from them and asks Part.Holds. Group alerts joins the parts and asks Set.Rule for the
// rest: cooldown, severity, limit.
//
//	document.go   Document: what a YAML file says, with positions
//	source.go     where a definition is in its file, for errors
//	expression.go what rules add to the expressions of package expr
//	list.go       lists: entries as written and as meant
//	needs.go      the fields of events that rules look at
//	constant.go   constants in the form that events have
//	check.go      binds fields, features and lists; every error with line and column
//	approx.go     approx(), which converts money to one currency
//	uncited.go    uncited(), which keeps a condition's events out of the evidence
//	field.go      the entities, and the fields that name them
//	item.go       comparisons on an order's items
//	attribute.go  the shop's own fields
//	knowledge.go  features and rules on known fraud and open reviews
//	vocabulary.go all names of the language with their meanings, for editors and the manual
//	compile.go    Document → Set: series, readings, clauses, parts
//	action.go     what a match means for a payment: actions, approve rules, add_to
//	model.go      models as declared, and model_score()
//	inputs.go     a model's inputs, evaluated at the event and at its entities
//	score.go      inputs → score → finding, with the inputs that raised the score
//	ignored.go    reports keys that have no effect
//	builder.go    what definitions name, while a document is compiled
//	clause.go     a condition as alternatives; plan.go: what of each the event decides, and what entities decide
//	set.go        Set: the compiled document
//	standin.go    earlier versions of rules, which decide while new features are filled
//	bounds.go     which conditions a warming feature can already decide
//	eval.go       closures over fields, operands and readings; three-valued
//	shared.go     conditions that several rules and features have, evaluated once per event
//	explain.go    the numbers behind a predicate
//	personal.go   which fields and comparisons have personal data
//	observe.go    Set.Observe
//	surge.go      surge rules, and the traits of a payment that the whole shop is sent
//	orderrule.go  reconcile, sequence, expect: as declared and compiled; milestones of an order
//	judge.go      Set.Judge: one order before them
//	expect.go     deadlines of expect rules
//	exception.go  `unless` in order rules
//	guard.go      contains a panic to the rule that caused it
//	coverage.go   what rules can see of a sample of orders
//	shapes.go     the same, from which fields each order has
//	cost.go       what a rule costs in state and time
//
// Three values: an unknown operand (a missing field, a feature that is still warming, a division by zero) makes a comparison
// unknown; and, or and not follow Kleene; a rule matches only where it is true.
package rule
