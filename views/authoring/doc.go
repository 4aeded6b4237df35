// Package authoring helps people write rules. It drafts a rule from the orders of a case, and describes the names
// that an editor can complete. It is pure.
//
//	draft.go      Draft: a rule with tests, from a case's orders
//	pattern.go    finds what the orders count up to, such as many customers on one card
//	trait.go      finds conditions that hold for all orders
//	vocabulary.go Vocabulary: names with their types and meanings
package authoring
