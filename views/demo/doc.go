// Package demo runs the shop that `weir up` starts in a new data folder.
//
// The shop is a function of time: each second has at most one order, which is one of a few thousand templates. Recent
// orders are sent as events. Older ones would take minutes to process, so they are added up here and sent to the
// metrics group as rows. Both come from the same templates, so the past predicts the present.
//
//	demo.go      the shop's saved state, and its status
//	model.go     when orders arrive, and the events of each
//	scenario.go  the outage, the attack and the ring
//	accounts.go  logins, sign-ups and an account takeover
//	checkout.go  asks weir before each payment, and stops blocked ones
//	warehouse.go asks weir before each parcel, and cancels held orders
//	history.go   metric rows of past orders
//	run.go       sends rows and events when they are due
//	kafka.go     commits rows, together with how far they reach
//	legacy.go    the shop of data folders from earlier versions
package demo
