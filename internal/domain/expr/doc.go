// Package expr is the one language in which users write conditions and values: in rules, in windowed metrics, in
// questions to the facts, and in monitors. It parses an expression, checks its types, and compiles it to closures. What
// a name means is up to the caller, which binds each one to a B of its own, and evaluates it on an F of its own.
//
// The syntax is that of expr-lang/expr, but expressions are evaluated here, because its VM has neither a step limit nor
// unknown values. That VM and CEL also take over ten times as long for a condition, and OPA 500 times.
//
// An unknown operand, such as a missing field or a division by zero, makes a result unknown. In rules, and, or and not
// then follow Kleene's logic. A Filter has only two values instead.
//
//	syntax.go     parses an expression, and lists the names in it
//	split.go      finds the separators that are outside brackets and strings
//	advice.go     what to write instead of usual mistakes
//	node.go       the checked tree, and its canonical text
//	check.go      names, literals and calls; operator.go: the types of operators
//	function.go   the functions that all expressions can call
//	compile.go    closures
//	filter.go     closures for metrics and questions
//	aggregate.go  values such as sum(total if paid)
//	where.go      the parameter where of a question, and its short form
//
// The package is pure.
package expr
