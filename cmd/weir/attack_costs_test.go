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
	const limit = 480_000
	if t.Log(a); a.AllocatedBytes > limit {
		t.Errorf("an order of a ring allocates %.0f bytes, want at most %d", a.AllocatedBytes, limit)
	}
}
