package main

import (
	"testing"
	"time"
)

func TestGCPercentDropsAsTheHeapGrows(t *testing.T) {
	for liveMiB, want := range map[int]int{0: 100, 50: 100, 640: 100, 1280: 50, 8000: processGC} {
		if got := processPercent(liveMiB << 20); got != want {
			t.Errorf("%d MiB: %d%%, want %d%%", liveMiB, got, want)
		}
	}
}

func TestGarbageFollowsTheRateOfCheckouts(t *testing.T) {
	var c checkoutGarbage
	asked, now := int64(0), time.Now()
	for _, step := range []struct {
		requests int64
		after    time.Duration
		want     int
	}{
		{0, 0, 0},
		{100, time.Second, 100 * garbagePerRate},
		{5, time.Millisecond, 100 * garbagePerRate}, // too short to measure
		{50_000, time.Second, maxCheckoutGarbage},
		{0, time.Minute, 0},
	} {
		asked, now = asked+step.requests, now.Add(step.after)
		if got := c.allowed(asked, now); got != step.want {
			t.Errorf("%d requests in %v: %d bytes, want %d", step.requests, step.after, got, step.want)
		}
	}
}
