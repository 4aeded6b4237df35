// Package orderlist finds orders by time, state, label and metric, newest first.
//
// The index keeps less than 100 bytes for a typical order, and a search scans all of them. That is fast because most
// orders share their labels and their sequence of events with many others: each distinct combination is stored once,
// and tested once per search. Apart from order ids, the index holds only hashes of values.
//
//	filter.go  what to look for, and whether a row matches
//	risk.go    risk statuses and outcomes
//	index.go   stores orders
//	pool.go    stores shared combinations
//	ids.go     finds an order's slot by its id
//	scan.go    runs a filter over the index
//	list.go    checks the results against the rows, and makes pages of them
//
// The package does no I/O. views.OrderList keeps an index up to date.
package orderlist
