// Package learning suggests rules and trains models in the background of a view server, from its orders table. It also
// adds the results to the rules.
//
//	service.go runs one job at a time
//	add.go     adds a learned rules file to the rule book
package learning
