// Package figures constructs the features that show and watch a shop's figures. Their logic and routes are in released
// packages under views, which can't import the configuration. The folders below have the parts that aren't released.
//
//	questions.go  the list of orders, metric definitions and PromQL
//	incidents.go  incidents, and the monitors that raise some of them
//	vitals.go     connects the monitors on weir itself to the status and the dead letters
//	boards.go     boards, goals, and the digests that mail figures
package figures
