// Package orders is group orders, the first that sees an event. It keeps one row per order_id and joins all events of
// the order there. Duplicates are dropped. Payments and shipments that arrive before their order wait in its row,
// because its facts label them.
//
// From each change of a row follow additions to metrics (weir-deltas), observations about customers, cards, IP
// addresses and so on (weir-observations), and findings of rules that need only this order (weir-findings).
//
//	step.go      Step, which applies one event to the order's row; pure
//	erase.go     takes a customer out of orders
//	facts.go     what events say about the order itself
//	asof.go      an order as it was at an earlier event
//	attributes.go the shop's own fields
//	orderless.go events of accounts and of the inventory
//	identity.go  tells events apart that have the same id
//	copies.go    merges the copies of an event that several snapshots report
//	reused.go    order ids that a shop reuses
//	stores.go    tells apart the orders of several stores that have the same id
//	unplaced.go  payments and shipments without an order
//	state.go     what follows from a row's entries: money, milestones, funnel stages
//	undo.go      events that undo others
//	deletion.go  orders that the shop has deleted
//	summaries.go events that say how much was captured, refunded or disputed so far
//	provisional.go events that count until a better report of the same fact arrives
//	history.go   marks events that are late on purpose
//	unjudged.go  records refused events for verdicts
//	imports.go   which imported events may have been counted before, and why they raise nothing
//	attempts.go  payment attempts that are implied by their outcome
//	retract.go   takes back what was counted, before it changes
//	repeated.go  money that a shop and its payment provider both report, or that has moved to another order
//	providers.go what only the ids of providers' events say
//	answers.go   payment attempts without a result
//	raise.go     what rules make of the row: observations, findings and their withdrawal
//	labels.go    label events, and the moment at which an order becomes known as fraud
//	status.go    changes of risk status, which view servers send
//	provenance.go which imports a row's events came from, and its journal; erase_journal.go erases that
//	rebuild.go   a row without one of its imports; pure
//	unimport.go  takes an import back, partition by partition
//	rescan.go    checks stored orders against changed rules
//	deadline.go  when a row needs its timer
//	archive.go   writes deleted orders to weir-archive, and notes which are missing there
//	archived.go  the records of that topic; pure
//	limits.go    how large a row may become
//	omitted.go   details of an event that could not be read
//	processor.go reads and writes rows around Step, on Kafka and in the simulator
//	keys.go      records whose key isn't their order id
//	open.go      keeps a row decoded while events of its order follow each other
//	collect.go   combines what a transaction sends, until its commit
//	counting.go  which metrics each partition's orders count in; fill.go: counts known orders in new ones
//	outbox.go    observations of one transaction, sorted by entity at its commit
//	group.go     the goka graph
//	simulate.go  the group in the simulator
//
// repartition.go adapts rows that move because the table gets more partitions.
//
// Invariant: a row depends on the events applied, each topic in its own order, and not on how the topics were
// interleaved. The same is true of the sum of all contributions and, at the same watermark, of the findings that hold.
// Only at the limits (MaxEntries, MaxWaiting, retention) does it matter which event came first. Events refused there
// are counted and kept as dead letters.
package orders
