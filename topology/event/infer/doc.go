// Package infer proposes a mapping from sample records, so that users of weir connect don't have to write one by hand.
//
// It scores each path in the samples against the names that shops commonly use for weir's fields. It then runs the
// values through a real event.Parser to check the candidates and to detect how amounts and times are written. That way,
// inference and ingestion always agree on which values are valid.
//
//	infer.go       the entry points, and the order of the steps
//	shape.go       the proposal that they return
//	columns.go     collects the paths in the samples and their values
//	names.go       scores a path with package vocabulary
//	german.go      German compounds and statuses
//	translated.go  scores a path in other languages
//	headers.go     the same types, times and statuses, for the columns of tables
//	payer.go       the columns of tables that identify a card, a device or a network
//	context.go     what the object around a field says about its meaning
//	envelopes.go   CloudEvents, outbox tables, keys and headers
//	outcomes.go    types that come from the topic's name, or from a status beside a vague type
//	verdicts.go    words that contradict a name's verb, and words that aren't understood
//	kinds.go       groups a topic's records by their type, with the orders that they are about
//	reconcile.go   decides among all topics which records place orders and pay for them
//	totals.go      chooses among amounts, and computes a missing total
//	types.go       common names of event types
//	states.go      status columns such as paymentOrderStatus
//	notation.go    detects amount and time formats
//	known.go       recognizes records that match a preset
//	fields.go      finds the best column for a field
//	type_column.go finds the column with the event type, and maps its values
//	required.go    the time, the order id and the event id
//	money.go       amounts and currencies
//	lines.go       an order's array of line items
//	values.go      matches fields by value when the names don't help
//	rows.go        derives events from database rows
//	streams.go     products, inventory and line items
//	nested.go      payments and shipments nested in arrays
package infer
