// Package orders is group orders, the first that sees an event. It keeps one row per order_id and joins all events of
// the order there. Duplicates are dropped. Payments and shipments that arrive before their order wait in its row,
// because its facts label them.
//
// From each change of a row follow additions to metrics (weir-deltas), observations about customers, cards, IP
// addresses and so on (weir-observations), and findings of rules that need only this order (weir-findings).
//
// Risk statuses and reports of fraud are stored in the order's row, so lists, results, sinks, retention and backups
// need nothing else. An order that an undone import removes leaves an empty row, because sinks take a deleted row for
// an expired order. An expired order is archived in the transaction that deletes it, so any view server can rebuild the
// facts from Kafka. A small copy stays on the shelf, and a late refund recalls it into the order's row, so no reader
// has to join it with the archive.
//
// # The step
//
// Step applies one event to its order's row, and is pure. step.go has its types and its four phases, and row.go the
// questions about a row that several phases ask. Read the files in this order:
//
//	identify.go            1. Which order is the event for, and is it a duplicate? Shops may reuse order ids.
//	identify_admit.go         May the row take it, given retention and size limits?
//	merge.go               2. Stores a new event, with the shop's own fields.
//	merge_facts.go            What it says about the order itself.
//	merge_items.go            What it says about the order's lines.
//	merge_returns.go          Which updates had each state of the lines.
//	merge_copy.go             Or completes the stored copy of a duplicate.
//	merge_edited.go           Copies and summaries of orders whose total grows with each edit.
//	merge_reassign.go         Moves events between the orders that share an id.
//	retract.go             3. Takes back what no longer counts as it did, and updates sums and milestones.
//	retract_undo.go           Events that undo others, and money that is reported twice.
//	retract_processor.go      What a payment provider's events say about the others.
//	retract_captures.go       Payments that are captured in steps, or only in part.
//	retract_provisional.go    Imported events and summaries, which count until a better report arrives.
//	retract_inferred.go       Events that a custom status stood for.
//	retract_attempts.go       Payment attempts that are implied by their outcome.
//	retract_changed.go          Parcels and refunds whose lines have changed.
//	count.go               4. Passes new and retracted events to metrics, also those without an order.
//	count_waiting.go          Payments and shipments whose order hasn't arrived.
//	count_rules.go            Passes them to rules, and judges the order. Timer does that again later.
//
// The step knows no provider by name. Package provider translates an event's id into traits, and the step reads those.
//
// Two things surround the phases:
//
//	provenance.go  which imports a row's events came from, and its journal; erase_journal.go erases that
//	erase_id.go    moves an order whose id names an erased customer
//	labels.go      label events, which skip the phases, and the moment at which an order becomes known as fraud
//
// # Other changes of a row
//
//	status.go      changes of risk status, which view servers send
//	release.go     hands a provider's payment over to a better order
//	erase.go       takes a customer out of orders
//	erase_event.go takes an erased customer out of events
//	erase_guest.go finds the guest orders that are erased with an account
//	erase_marks.go says how long an erased customer is remembered
//	rebuild.go     a row without one of its imports; pure
//	unimport.go    takes an import back, partition by partition
//	rescan.go      checks stored orders against changed rules
//	asof.go        an order as it was at an earlier event
//	explain.go     what the step has made of one event, for view servers; pure
//	repartition.go adapts rows that move because the table gets more partitions
//
// # The group
//
//	processor.go   reads and writes rows around Step, on Kafka and in the simulator
//	keys.go        records whose key isn't their order id
//	open.go        keeps a row decoded while events of its order follow each other
//	orderless.go   events of accounts and of the inventory
//	history.go     marks events that are late on purpose
//	imports.go     the days on which deleted orders had events, and how far imports reach
//	unjudged.go    records refused events for verdicts
//	deadline.go    when a row needs its timer
//	archive.go     writes deleted orders to weir-archive, and notes which are missing there
//	archived.go    the records of that topic; pure
//	recall.go      brings an archived order back for a late event; pure
//	shelf.go       the rows that keep archived orders for that
//	collect.go     combines what a transaction sends, until its commit
//	counting.go    which metrics each partition's orders count in; fill.go: counts known orders in new ones
//	outputs.go     sends orders to outputs, and says when their windows are complete
//	outbox.go      observations of one transaction, sorted by entity at its commit
//	group.go       the goka graph
//	simulate.go    the group in the simulator
//
// Invariant: a row depends on the events applied, each topic in its own order, and not on how the topics were
// interleaved. The same is true of the sum of all contributions and, at the same watermark, of the findings that hold.
// Only at the limits (MaxEntries, MaxWaiting, retention) does it matter which event came first. Events refused there
// are counted and kept as dead letters.
package orders
