// Package figures expresses metrics as queries on the tables of facts, so that they can be split and filtered by any
// field. It also defines the figures that only facts can answer, such as returning customers.
//
//	figure.go     figures and their terms
//	translate.go  from a streaming metric to a figure
//	builtin.go    the figures that aren't streaming metrics
package figures
