// Package metric compiles the declarations of metrics (configs/metrics.yaml) into a Set, and computes with it.
//
// Group orders passes each counted event, as Facts, to the Accumulator of its partition. At each commit it drains all
// accumulators together, into one record per metric row. Group metrics merges these into its rows (Merge), closes
// sessions, and asks when a row is late (LateAfter) or expires (Expiry). Views read ranges of rows (Range), merge those
// that a query groups together, and show them (Number, Value).
//
//	document.go     files of declarations: reads them, and lays one over another
//	definition.go   declarations as YAML has them; compile.go: Definition → Metric and Set, with all kinds of metrics
//	source.go       what a metric counts, and which fields it can read
//	expression.go   expressions on those fields; condition.go: where; value.go: value; labels.go: labels
//	reads.go        which fields a set reads, and which of them later events can change
//	lines.go        counts an event for each of its lines or sellers
//	stored.go       what metrics have counted of a stored order
//	sources.go      everything that metrics can count; needs.go: what events must have for a metric
//	plan.go         which metrics an event adds to
//	filter.go       which facts a metric counts, as tests that an index of orders can run
//	accumulator.go  adds events up; sketches.go: those that need more than sums; memory.go: its memory
//	drain.go        accumulators → records for metric rows
//	session.go      sessions, and when they close
//	undone.go       collects what retracted events had added to sketches; subtract.go: takes that out of rows
//	key.go          keys of rows
//	cell.go         merges and shows what rows contain
//	subtotals.go    parts of hourly and daily rows, for days in other time zones
//	shape.go        what a metric was when a row was written; history.go, reading.go: reads rows after a change
//	undeclared.go   rows of metrics that other instances declare
//	standins.go     windows for values that have no rows
//	output.go       compiles outputs; output_definition.go: their YAML; output_rows.go: their rows and deltas
//	format.go       the definitions that older instances can't compile
//	current.go      the set in force, while it changes
//	shop.go         the shop's time zone, holidays and base currency
//
// Everything here is pure: no clock, no I/O, no goroutines.
package metric
