package main

import (
	"strings"
	"testing"
)

// Above the fastest measured stream the plan is an extrapolation, so it must say how to check it.
func TestPlanWarnsAboveTheMeasuredRate(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ peak, want string }{
		{"20", ""},
		{"21", "weir bench --rate 21000\n"},
	} {
		// These orders make 1,000 events per second on average.
		r := weir(t, invocation{args: []string{"plan", "--orders-per-day", "21600000", "--events-per-order", "4",
			"--peak", c.peak}})
		_, advice, _ := strings.Cut(r.out, "Check that one keeps up: ")
		if r.code != 0 || advice != c.want {
			t.Errorf("peak %s: exit code %d, advice %q, want 0 and %q\n%s%s", c.peak, r.code, advice, c.want, r.out, r.err)
		}
	}
}
