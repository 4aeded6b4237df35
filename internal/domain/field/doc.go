// Package field is the one table of what users can name of an event, its order and its lines. A row says what a field
// is called, what type and meaning it has, who may read it, and how its value is found. The rules' vocabulary, the
// labels of metrics, the columns of facts, masks and the manual's reference all derive from it.
//
// To add a field to events, parse and store it, give it a privacy in package event, and add its row.
//
//	field.go     a row, and how to look one up
//	facts.go     an event with its order, which is what a field reads
//	order.go     the rows about an order; state.go: those that later events change
//	event.go     the rows about an event; person.go: those about who sent it
//	item.go      the rows about lines
//	custom.go    the shop's own fields
//	payments.go  values that take several of an order's payments; parcels.go: the same for parcels
//	goods.go     gift cards
//
// The package is pure.
package field
