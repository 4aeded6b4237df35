package api_test

import (
	"fmt"
	"strings"
	"testing"
)

// However many unknown fields a body has, the error response must be deterministic and small.
func TestValidationErrorsAreSortedAndLimited(t *testing.T) {
	s := open(t)
	for _, n := range []int{3, 20_000} {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, `"x%05d": 1, `, i)
		}
		var first string
		for range 3 {
			var p problem
			w := s.post(t, "/v1/alerts/a-1/decisions", nil, "{"+b.String()+`"action": "close", "author": "ann"}`, &p)
			if w.Code != 422 || len(p.Errors) < 3 || p.Errors[0].Location != "body.x00000" || p.Errors[2].Location != "body.x00002" || w.Body.Len() > 10_000 {
				t.Fatalf("%d unknown fields: %d, %d errors in %d bytes: %.500s", n, w.Code, len(p.Errors), w.Body.Len(), w.Body)
			}
			if first == "" {
				first = w.Body.String()
			}
			if w.Body.String() != first {
				t.Errorf("%d unknown fields: the same request gets different responses", n)
			}
		}
	}
}
