package api_test

import (
	"fmt"
	"strings"
	"testing"
)

// However many unknown fields a body has, the error response must be deterministic and small.
func TestValidationErrorsAreSortedAndLimited(t *testing.T) {
	s := open(t)
	withUnknown := func(fields int) string {
		var b strings.Builder
		for i := range fields {
			fmt.Fprintf(&b, `"x%05d": 1, `, i)
		}
		return "{" + b.String() + `"action": "close", "author": "ann"}`
	}
	// huma stops at 100 errors, so with more, it's neither known how many there are nor which come first.
	var many problem
	w := s.post(t, "/v1/alerts/a-1/decisions", nil, withUnknown(20_000), &many)
	if w.Code != 422 || w.Body.Len() > 10_000 || !strings.Contains(w.Body.String(), "and at least 80 more") {
		t.Errorf("20000 unknown fields: %d, %d bytes: %.2000s", w.Code, w.Body.Len(), w.Body)
	}
	for _, n := range []int{3, 99} {
		var first string
		for range 3 {
			var p problem
			w := s.post(t, "/v1/alerts/a-1/decisions", nil, withUnknown(n), &p)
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
