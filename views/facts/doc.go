// Package facts turns orders into three flat tables, orders, items and events, and defines the queries on them. Items
// and events repeat their order's labels, so no query needs a join.
//
// The conversion shares its code with windowed metrics, so both agree, and the Parquet sink writes the same tables.
// Fees count as goods, but belong to no product. Neither does a refund in another currency, which lowers the sales in
// that currency.
//
//	schema.go  tables and columns
//	columns.go what each column means, and where its value comes from; own.go: the shop's own fields
//	fields.go  the columns that come from the table of fields
//	order.go   an order's rows; sales.go: its gross, net and total sales
//	bookings.go when an order counts as a sale, and with how much
//	states.go  failed tries, and outstanding orders
//	ledger.go  replays an order in time: its sale, then its edits (edits.go) and refunds (refunds.go)
//	revisions.go the states that the lines went through; lines.go: what is booked for each line
//	items.go   the rows of lines; shipping.go: which of them have left, and what is still to be shipped
//	owners.go  which account a guest's orders count for
//	builder.go turns rows into blocks
//	block.go   columns of many rows, and the Source that provides them
//	query.go   queries and their results
//	variants.go which names are variants of one product
//
// The package is pure. Its subpackages derive the tables from records (stored), keep them on disk (store), run queries
// (scan), keep lists current (firstpage), express metrics as queries (figures), list the orders behind them (behind),
// and explain a change (why).
package facts
