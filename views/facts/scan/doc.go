// Package scan runs queries on the tables of facts, one column of one block at a time. If a query's state outgrows its
// memory, it makes several passes over the table, each for a range of hashes. For a source that is a Database, the same
// plan becomes ClickHouse's SQL. A repeated query keeps its state, and reads only the orders that have changed.
//
// The scan is weir's own, because DuckDB needs cgo, and SQLite in pure Go took ten times the CPU. A repeated query
// subtracts and adds single rows. Keeping a result for each segment wouldn't help, because refunds and parcels keep
// changing old segments.
//
//	engine.go     Engine, its limits, and the loop over passes
//	parse.go      the syntax of values; where.go: that of conditions
//	plan.go       checks a query and binds it to columns
//	check.go      checks conditions without a source
//	frame.go      the block being read, with its stored and computed columns
//	fields.go     the fields that a query can name
//	literal.go    numbers and times as text
//	calendar.go   windows and parts of dates
//	customers.go  each customer's first order
//	owners.go     the accounts that guests belong to
//	products.go   products without their variants
//	money.go      major units and exchange rates
//	filter.go     conditions
//	expression.go conditions and columns that are expressions; having.go: conditions on groups
//	pass.go       aggregates one share of the groups
//	groups.go     finds each row's group
//	aggregate.go  the functions
//	hashes.go     a compact table of hashes
//	ranking.go    sorts and limits the groups
//	list.go       the orders behind a query
//
// The files for repeated queries:
//
//	cache.go       Cache: what is kept, and for how long
//	tracker.go     brings a query's state to another version of the facts
//	edges.go       the rows that a moving range will pass
//	footprint.go   shows that changes leave queries about the past as they are
//	reversible.go  the functions that need more state to take rows back
//
// The files for a Database:
//
//	database.go       Database, and how queries, lists and scans run in it
//	sql.go            statements, their parameters, and conditions
//	sql_expression.go expressions
//	sql_aggregate.go  the functions, groups and their order
//	sql_calendar.go   windows and parts of dates
//	sql_customers.go  each customer's first order, and the accounts that guests belong to
//	sql_money.go      major units and exchange rates
package scan
