// Package triage makes and undoes decisions on whole cases.
//
// A decision is one command for each alert, and entries on the block list. All are written in one Kafka transaction.
// Nothing else is stored: the alerts' histories and the entries carry the decision's id, which is all that a retry or
// an undo needs.
//
//	service.go     Decide, Preview and Undo
//	plan.go        the commands of a decision
//	entries.go     the list entries of a decision
//	undo.go        the commands and entries of an undo
//	undoable.go    whether erasures and later decisions stand in the way of an undo
//	result.go      what a decision did, as counts and as a sentence
//	transaction.go the Kafka transaction, which also keeps view servers from deciding at the same time
package triage
