// Package ledger works out what each rule has stopped, missed and cost. It stores nothing: the figures are derived from
// the matches in alerts, the outcomes in order rows, and the answers given at checkout.
//
//	types.go     the JSON of the ledger and the weekly report
package ledger
