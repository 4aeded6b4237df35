// Package derived keeps views in memory up to date with a table. A Reader scans the table once for the views that are
// wanted, and then reads only the rows that change. All of a view server's background work shares one Budget.
//
//	tables.go   the readers of one view server
//	reader.go   the loop that scans a table and follows its changes
//	handle.go   how a view is added to a reader, and read
//	changed.go  a bounded set of changed keys
//	budget.go   the limit on CPU
//	facts.go    the view of each order's times and outcome, for the ledger and the maturity
//	packed.go   a compact map from rows to a few bytes
//
// Package derivedtest has tables for tests.
package derived
