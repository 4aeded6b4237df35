// Package outputs writes a group's rows to topics of the user's, in the transaction that changes them. The metrics
// group uses it for windows, and the orders group for orders.
//
// Each row carries a stamp for each output: the hash of the record that was last sent, and its revision. Before a
// commit, the Sender renders every changed row, and sends it if the hash differs. Record and stamp commit together, so
// each value is sent exactly once.
//
// Groups share transactions, so one record that Kafka refuses would stop them all. Therefore an output is only written
// while the Watcher finds its topic usable, and the first failure pauses it. The transaction is then repeated without
// it. During a pause, changed rows are only marked. Afterwards, a scan sends every row whose stamp is out of date. The
// same scan sends the stored rows of a new output, and all rows to a topic that has been replaced.
//
//	sender.go    Sender: what a group calls, and what it must provide
//	rows.go      sends one row; stamp.go: what a row remembers of that
//	catchup.go   the scan, and what is left of removed outputs
//	undo.go      the same without transactions, for at_least_once
//	progress.go  each partition's state of each output
//	notice.go    how the orders group reports that an output's windows are complete
//	watcher.go   pauses and resumes outputs; probe.go: creates and checks their topics
package outputs
