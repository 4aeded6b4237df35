// Package views keeps the view server's copies of weir's tables: weir-orders-table, weir-metrics-table and, if the
// fraud groups run, weir-entities-table and weir-alerts-table. They are goka views on the engine's readers and storage.
// The packages below read them: views/query answers questions about metrics, views/search finds alerts,
// views/orderlist and views/links find orders, views/find searches by id, views/live pushes changes, and views/api
// serves all of it over HTTP.
//
// goka calls a view's update on the partition's goroutine. It stores the row and reports its key to a query.Listener,
// and never waits for a reader. So a slow client delays only itself.
package views
