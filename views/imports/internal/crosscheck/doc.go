// Package crosscheck compares what mappings make of a table with the table's other values, and turns each
// contradiction into a question. It never changes a mapping, and it doesn't matter what made one.
//
//	crosscheck.go the tables that go in, and the questions that come out
//	sample.go     keeps a bounded sample of whole orders
//	column.go     reads a column of the sample as numbers or times
//	options.go    the columns that could be a field, each with its evidence
//	amounts.go    checks the orders' amounts against their lines and the other amounts
//	extras.go     checks for shipping, tax and discounts that an amount lacks, for empty amounts, and for cents
//	orders.go     checks that rows which look like one order count as one
//	times.go      checks times against each other, the clock, the status and a column of zones
//	labels.go     checks for unread statuses, types of rows and currencies
package crosscheck
