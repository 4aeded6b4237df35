package main

import (
	"testing"

	"weir/internal/dev/bench"
	"weir/internal/dev/testkit/tier"
)

// An unrelated order allocates about 65 KB. One of a ring also needs its matches, verdicts, risk status and case.
func TestAnAttackStaysCheap(t *testing.T) {
	tier.Slow(t)
	longForm(t)
	o := costOptions(t, "")
	o.Orders = 3000
	a, err := bench.RunAttack(t.Context(), o, true)
	if err != nil {
		t.Fatal(err)
	}
	const limit = 402_000
	if t.Log(a); a.AllocatedBytes > limit {
		t.Errorf("an order of a ring allocates %.0f bytes, want at most %d", a.AllocatedBytes, limit)
	}
}

// The rows of a ring's entities and alerts have reached their largest size by 5,000 orders.
func TestOneMoreOrderCostsLittleMoreInALargeRing(t *testing.T) {
	tier.Slow(t)
	longForm(t)
	bytesIn := func(ring int) float64 {
		o := costOptions(t, "")
		o.Orders = ring
		g, err := bench.RunGrowth(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		t.Log(g)
		return g.Single.Bytes
	}
	if small, large := bytesIn(250), bytesIn(5000); large > 2*small {
		t.Errorf("an order allocates %.0f bytes in a large ring, want at most twice the %.0f in a small one", large, small)
	}
}
