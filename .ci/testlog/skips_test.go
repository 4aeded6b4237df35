package main

import (
	"strings"
	"testing"
)

func TestSkipsAreSummedByReason(t *testing.T) {
	s := skips{}
	for range 2 {
		s.add([]string{"=== RUN   TestKill\n", "    b_test.go:9: SKIP: run `make crash`\n", "    c.go:1: stopped\n"})
	}
	var out strings.Builder
	want := "\ntests that didn't run here:\n    2  run `make crash`\n"
	if n := s.print(&out); n != 2 || out.String() != want {
		t.Errorf("got %d skips and %q, want 2 and %q", n, out.String(), want)
	}
}
