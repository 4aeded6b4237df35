// Package query answers questions about metrics from the rows of weir-metrics-table. It is pure: it reads through the Metrics
// interface, which package views fills from Kafka and tests fill from memory, and package live keeps its Tables current.
//
//	Parameters ─ Parse ─► Query ─ Plan ─► segments (metric, window, from, to) ─ Scan ─► Table ─► Answer
//
// A row is kept at the finest label set that its metric declares. A query merges rows to the labels asked for, so grouping and
// filtering cost no state. Ranges count window starts: from is inclusive, to exclusive.
//
// Calendar windows of other time zones are put together from stored windows and their subtotals (calendar.go, unit.go,
// cover.go). Money is converted to the shop's base currency as rows are read (shop.go, convert.go).
//
// A query that live push repeats reads only the pieces of its range that have changed (kept.go, trail.go).
package query
