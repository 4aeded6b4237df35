// Package business generates a business from a seed: its stores and Stripe accounts, its orders, the steps in which its
// owner sets weir up, and its own books. Package lifetest takes those steps, and compares weir's figures with the
// books. This package imports nothing of weir, does no I/O and reads no clock.
//
//	business.go  the stores and accounts, and the owner's steps
//	orders.go    the orders, and what happens to them
//	books.go     the figures that weir must have
//	webhooks.go  an order as Shopify, WooCommerce and Stripe report it
//	exports.go   likewise for their exports
package business
