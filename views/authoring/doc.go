// Package authoring helps people write rules. It drafts a rule from the orders of a case, and describes the names
// that an editor can complete. That part is pure. It is also the home of rules, models and backtests in the API.
//
//	draft.go      Draft: a rule with tests, from a case's orders
//	pattern.go    finds what the orders count up to, such as many customers on one card
//	trait.go      finds conditions that hold for all orders
//	vocabulary.go Vocabulary: names with their types and meanings
//
// These files serve it in the API:
//
//	routes.go            the feature and its routes
//	routes_types.go      the bodies of requests and responses
//	routes_backtests.go  starts, polls and cancels backtests
//	routes_drafts.go     drafts, previews and tests of rules
//	routes_models.go     models and their history
package authoring
