// Package expressions has only tests. They write random expressions twice, in weir's language and as SQL, and compare
// DuckDB's results with those of the stream, the embedded facts and ClickHouse.
//
// DuckDB shares nothing with weir: it reads the rows that a model of the shop says are true in the end, while weir gets
// that shop's events in any order, including those that are undone later.
//
//	shop_test.go      the model, with its events and its rows
//	fields_test.go    what can be named on each kind of row
//	writer_test.go    random expressions
//	question_test.go  random aggregates, as a metric, a query and SQL
//	weir_test.go      the simulator, the store and ClickHouse
//	exact_test.go     the comparison
//	refusal_test.go   what the facts must not answer
package expressions
