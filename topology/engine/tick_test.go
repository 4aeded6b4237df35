package engine

import (
	"testing"
	"time"
)

// liveGeneration returns a group with default settings that owns some of eight partitions.
func liveGeneration(t *testing.T, owned int32, change func(*Config)) *generation {
	t.Helper()
	rt, cl := scriptedRuntime(t, newCounting(t, cluster(t), 1), Hooks{})
	change(&rt.cfg)
	g := newGeneration(rt, &scripted{cl: cl}, newAssignment(nil))
	g.partitions, g.took = 8, 20*time.Millisecond
	for p := range owned {
		g.owned[p] = newPartition(rt, p)
	}
	return g
}

func TestInstancesCommitOnCommonTicks(t *testing.T) {
	const ms = time.Millisecond
	second := time.Now().Truncate(time.Second)
	for _, c := range []struct {
		what                  string
		owned                 int32
		change                func(*Config)
		last, arrived, wanted time.Duration // after a whole second
	}{
		{"a single instance keeps its own time", 8, func(*Config) {}, 7 * ms, 0, 107 * ms},
		{"an instance that was quick", 2, func(*Config) {}, 7 * ms, 0, 125 * ms},
		{"one that was slow", 4, func(*Config) {}, 90 * ms, 0, 125 * ms},
		{"one that only just made it", 4, func(*Config) {}, 110 * ms, 0, 250 * ms},
		{"an intake group", 4, func(c *Config) { c.Pace = new(Pace) }, 7 * ms, 0, 125*ms - 125*ms/3},
		{"a later group waits for the other instances", 4,
			func(c *Config) { c.Follows, c.CommitInterval = new(Backlog), c.CommitInterval/4 }, 7 * ms, 140 * ms, 160 * ms},
	} {
		g := liveGeneration(t, c.owned, c.change)
		g.lastCommit, g.startedAt = second.Add(c.last), second.Add(c.arrived)
		if got := c.last + g.interval(); got != c.wanted {
			t.Errorf("%s: commits at %v, want %v", c.what, got, c.wanted)
		}
	}
}

func TestAThriftyGroupRestsLessWhileSomebodyWatches(t *testing.T) {
	const longest = 2 * time.Second
	hurry := new(Hurry)
	g := liveGeneration(t, 8, func(c *Config) { c.RestPerCommit, c.LongestRest, c.Hurry = 800, longest, hurry })
	if got := g.rest(); got != longest {
		t.Errorf("rests for %v while nobody watches", got)
	}
	hurry.watchedAt.Store(new(time.Now().Add(time.Hour))) // as if Watch were called all the time
	if got := g.rest(); got != watchedRest {
		t.Errorf("rests for %v while somebody watches", got)
	}
	if hurry.Watch(); hurry.isWatched(time.Now().Add(watchFor)) {
		t.Error("a closed dashboard still shortens the rests")
	}
}
