// Package entities is the group that remembers what each entity has done: a customer, a card, an ip, a device.
//
// It is the second station of an event in fraud: group orders sends what an event means to each entity concerned (weir-observations,
// bundled by partition); this group keeps the observations in the entity's row, reads the features that rules ask of it as of the event's own
// time, decides the parts of rules that hang on them, and tells group alerts what holds, and what holds no longer (weir-findings).
//
//	step.go      Step: record + row → row + findings; pure
//	erase.go     takes a customer out of rows
//	insert.go    observations into the row, each once
//	refill.go    recognizes the values of a repeated fill in buckets
//	undo.go      takes the events of an undone import out of the row
//	row.go       the row's bytes
//	fold.go      buckets: what a row can no longer keep one by one; compact.go: what goes and what folds
//	index.go     a row's values by series; read.go: features of one observation
//	slide.go     large windows, read incrementally
//	judge.go     gates: which observations are judged again; explain.go: the findings
//	shop.go      the whole shop as an entity; internal/surge finds its surges
//	unjudged.go  the record of events that rules had to skip
//	inputs.go    findings that carry a model's inputs
//	abridge.go   short findings in the middle of a burst
//	ask.go       what Step would find for an event that has not happened yet
//	expected.go  requests whose events may not be in the row
//	features.go  a row's features for people
//	series.go    since when each series is kept; warming.go: the same, for people
//	remember.go  gates for what holds, so that it can be withdrawn
//	shape.go     what rules need of an entity's series, as Step reads it
//	processor.go what is done with a record or a timer, on Kafka and in the simulator
//	group.go     the goka graph; simulate.go: the group in the simulator
//
// What stands in weir-findings in the end is a function of the set of observations, not of the order in which they came: a late one
// is put where it belongs, and later ones whose windows it lies in are judged again. That holds as long as nothing of the row was
// folded and nothing came later than the grace of the rules; then findings are left as they were. In a burst, it
// holds for the matches, their scores, and the explanations that an alert shows.
package entities
