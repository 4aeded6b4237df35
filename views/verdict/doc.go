// Package verdict says whether an order may be captured or shipped, from what the stream has found and what analysts
// have decided. It only reads rows, so a verdict changes when they do, and there is nothing to store or to erase.
//
//	verdict.go   Judge.Of: an order's rows → approve, review or block
package verdict
