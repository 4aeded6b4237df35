// Package decide works out weir's answer before a payment. It applies the events that are about to happen to copies of
// the groups' rows, with the groups' own steps, and writes nothing. It has no clock and does no I/O.
//
//	assess.go Assess: events, rows and recent requests → an action with reasons
//	reason.go matches and alerts as reasons
//	weigh.go  the precedence of actions, which verdicts share
//	recent.go requests whose events the rows don't have yet
package decide
