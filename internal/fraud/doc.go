// Package fraud constructs the features that judge orders and decide cases. Their logic and routes are in released
// packages under views, which can't import the configuration. The folders below have the parts that aren't released.
//
//	verdicts.go  verdicts, and the risk statuses that record them
//	holds.go     holds in the shop's systems
//	checkout.go  answers before a payment, and their record
//	cases.go     alerts, entities, cases, search, and the events of cases
//	decisions.go decisions on cases, and the lists and labels that follow
//	commands.go  writes decisions on alerts to Kafka
//	rules.go     rules, backtests, coverage, the ledger, learning and advice
package fraud
