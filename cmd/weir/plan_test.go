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

func TestPlanFirstAdvisesASmallShopToRunWeirUp(t *testing.T) {
	t.Parallel()
	for orders, isSmall := range map[string]bool{"100": true, "50000": false} {
		r := weir(t, invocation{args: []string{"plan", "--orders-per-day", orders}})
		lead, _, _ := strings.Cut(r.out, "INSTANCES")
		if r.code != 0 || strings.Contains(lead, "a single weir up is enough") != isSmall {
			t.Errorf("%s orders a day: exit code %d\n%s%s", orders, r.code, r.out, r.err)
		}
	}
}

func TestPlanSaysHowToSizeTheSetupThatItAdvises(t *testing.T) {
	t.Parallel()
	for orders, needsClickHouse := range map[string]bool{"20000": false, "50000": true} {
		r := weir(t, invocation{args: []string{"plan", "--orders-per-day", orders}})
		if r.code != 0 || strings.Contains(r.out, "add --clickhouse URL") != needsClickHouse {
			t.Errorf("%s orders a day: exit code %d\n%s%s", orders, r.code, r.out, r.err)
		}
	}
}
