// Package dataset turns a shop's orders into a table for learning: one row for each order, with its outcome and the
// features that rules would have seen at its payment.
//
//	table.go Table, its rows and the descriptions of its columns
//	split.go a training period and a later test period
package dataset
