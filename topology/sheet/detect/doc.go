// Package detect proposes how to read a shop's tables, from the names of their columns and all of their values.
//
// Names nominate columns and values confirm them. What the values leave open becomes a Question, and every assumption
// is reported in a sentence. Package vocabulary supplies the words, and package infer the meaning of statuses.
//
//	proposal.go the answers that go in, and the proposal that comes out
//	detect.go   the steps from tables to a proposal
//	survey.go   collects facts about each column, in bounded memory
//	sample.go   samples whole orders and counts values, also for the checks of a reading
//	values.go   reads cells as times and numbers, in both notations of each
//	words.go    matches the words in the names of columns
//	columns.go  finds the columns of ids, times and other fields
//	grouping.go finds the order id by how a column groups the rows, and asks for what is missing
//	kinds.go    decides what each table holds, and how the tables refer to each other
//	mapping.go  builds the mappings of a table
//	payer.go    maps cards, devices and marks of fraud
//	amounts.go  sorts numeric columns into prices, totals, discounts and so on
//	money.go    works out the value of an order from them
//	tips.go     keeps the tips in a total out of Sales
//	algebra.go  finds amounts by how columns add up, and asks if one may be a unit price
//	flags.go    reads or doubts the columns that mark rows as returns, cancelled or not real
//	statuses.go reads status columns
//	log.go      reads a table that has a record for each thing that happened to an order
//	types.go    tells sales from refunds and fees, by a column of types
//	notation.go settles date order, decimal mark, currency and unit
package detect
