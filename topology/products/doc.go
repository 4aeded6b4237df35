// Package products provides product names, categories and costs, which order events often lack. It follows the shop's
// product topic and keeps all of it in memory, so lookups need no I/O.
//
//	product.go parses a product record
//	table.go   Table, the current product catalog
//
// Table implements event.Enricher: it adds the cost to an order's items, and a missing name or category. These are
// stored in the order's row, so a new cost affects only later orders and a restart changes nothing.
package products
