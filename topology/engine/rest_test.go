package engine

import (
	"testing"
	"time"
)

func TestRareCommitsSkipTheirRest(t *testing.T) {
	const rest = 2 * time.Second
	var c restCredit
	now := time.Now()
	commitsWithoutRest := func() (n int) {
		for ; c.wait(now, rest) <= 0; n++ {
			c.spend(now, rest)
		}
		return n
	}
	if n := commitsWithoutRest(); n != freeCommits {
		t.Errorf("%d commits without a rest at the start, want %d", n, freeCommits)
	}
	for range 100 { // a steady stream
		if wait := c.wait(now, rest); wait != rest {
			t.Fatalf("a steady stream waits %s, want %s", wait, rest)
		}
		now = now.Add(rest)
		c.spend(now, rest)
	}
	for range 100 { // a backlog, which doesn't rest
		c.spend(now, rest)
	}
	now = now.Add(3 * rest)
	if n := commitsWithoutRest(); n != 3 {
		t.Errorf("%d commits without a rest after three idle rests, want 3", n)
	}
}
