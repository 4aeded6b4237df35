// Package crosscheck compares what mappings make of a table with the shop's own figures, and with the table's other
// values. It finds the readings that match the figures, and turns each contradiction into a question. It never changes
// a mapping, and it doesn't matter what made one.
//
//	crosscheck.go the tables that go in, and the questions that come out
//	sample.go     takes a mapping's orders from the detector's sample
//	column.go     reads a column of the sample as numbers or times
//	options.go    the columns that could be a field, each with its evidence
//	figures.go    compares orders with the shop's figures, under each definition of sales
//	readings.go   the ids and amounts that a table could be read with
//	search.go     adds up all rows in each of those ways, and returns the closest
//	amounts.go    checks for amounts that are missing, or less than what the customer paid
//	lines.go      checks the lines against the orders' own totals
//	unproven.go   checks for wrong ids and amounts, which are only needed without the shop's figures
//	extras.go     checks for shipping, tax and discounts that an amount lacks, for empty amounts, and for cents
//	paid.go       finds the unread columns that may say what was paid, and asks about them
//	times.go      checks times against each other, the clock, the status and a column of zones
//	labels.go     checks for unread statuses, types of rows and currencies
package crosscheck
