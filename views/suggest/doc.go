// Package suggest finds short fraud rules in a shop's labelled orders. It searches a training period, and keeps only
// the rules that also hold on a later test period. It is pure, and the same table always gives the same rules.
//
//	result.go Suggestions, the result
package suggest
