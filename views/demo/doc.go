// Package demo runs the shop that `weir up` starts in a new data folder.
//
// The shop is a function of time and of the staged scenarios. So it needs to save little, and continues every open
// order after a restart. It sends only events: weir computes everything else, also for the past.
//
//	demo.go      the shop's saved state, and its status
//	trade.go     when orders arrive, and from whom
//	catalogue.go products and carriers
//	purchase.go  the events of one order; order.go: what it shares with the busy shop
//	fraud.go     who cheats the shop, and what its analysts decided in the past
//	scenario.go  what visitors can stage
//	checkout.go  asks weir before each payment, and stops blocked ones
//	warehouse.go asks weir before each parcel, and cancels held orders
//	run.go       loads the history, and sends events when they are due
//
// Data folders of earlier versions keep their shops:
//
//	busy.go      a shop with an order every few seconds
//	rows.go      sends its breaks as metric rows; kafka.go commits them
//	legacy.go    the shop before that
//	routes.go    the feature and its routes
package demo
