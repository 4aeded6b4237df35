package engine

import (
	"testing"
	"time"
)

// In a long backlog, transactions stay large even while the client waits for its next fetch. Once the backlog ends,
// commits become frequent again.
func TestLongBacklogIsCommittedInLargeTransactions(t *testing.T) {
	rt, cl := scriptedRuntime(t, newCounting(t, cluster(t), 1), Hooks{})
	g := newGeneration(rt, &scripted{cl: cl}, newAssignment(nil))
	c := &claim{topicPartition: topicPartition{"orders", 0}, end: farBehind}
	g.claims[c.topicPartition] = c
	steps := []struct {
		waited     time.Duration
		hasFetched bool
		isPaused   bool
		unread     int64
		isLong     bool
	}{
		{0, false, false, farBehind, false}, // nothing fetched yet, so the records may be blocked by something else
		{0, true, false, farBehind, true},
		{alignPatience / 2, false, false, farBehind, true},
		{time.Hour, false, true, farBehind, true},
		{alignPatience, false, false, farBehind, false}, // as behind an open transaction
		{0, true, false, farBehind, true},
		{0, true, false, farBehind - 1, false},
	}
	for i, s := range steps {
		if clear(g.paused); s.isPaused {
			g.paused[c.topicPartition] = struct{}{}
		}
		if g.noteWait(s.waited); s.hasFetched {
			c.recordAt, c.silence = time.Now(), 0
		}
		c.position = c.end - s.unread
		if got := g.interval() == longBacklogInterval; got != s.isLong || g.backlog() != s.isLong {
			t.Errorf("step %d: commits every %v, backlog is %v, want %v", i+1, g.interval(), g.backlog(), s.isLong)
		}
	}
	next := &claim{topicPartition: topicPartition{"orders", 1}, end: 1}
	if g.claims[next.topicPartition] = next; !g.inLongBacklog() {
		t.Error("a partition that the first polls had no room for doesn't count")
	}
}

// A row that changes many times in a transaction counts only once toward the memory limit.
func TestChangedRowsCountOnceForTheLimit(t *testing.T) {
	rt, cl := scriptedRuntime(t, newCounting(t, cluster(t), 1), Hooks{})
	g := newGeneration(rt, &scripted{cl: cl}, newAssignment(nil))
	s := &Store{rt: rt, recovered: true}
	g.owned[0] = &Partition{rt: rt, store: s}
	row := make([]byte, maxDirtyBytes/16)
	set := func(key string) {
		t.Helper()
		if err := s.Set(key, row); err != nil {
			t.Fatal(err)
		}
	}
	for range 40 {
		if set("order"); g.isDirtyFull() {
			t.Fatal("a single row filled the transaction")
		}
	}
	for _, key := range "abcdefghijklmnop" {
		set(string(key))
	}
	if !g.isDirtyFull() {
		t.Errorf("%d bytes of rows didn't fill the transaction", s.dirty.bytes())
	}
}
