package engine

import "time"

// With several instances, each partition of a later group gets records from all of them. If they committed at different
// moments, it would need a transaction for each, and transactions are most of what a live stream costs. So the groups
// that read the sources commit on common ticks of the wall clock, and later groups once after each tick:
//
//	orders, all instances     │▮            │▮            │▮
//	metrics, entities         │  ··▮        │  ··▮        │  ··▮
//
// Only the cost depends on the instances' clocks agreeing, never the results.

// hasPeers reports whether other instances have some of the group's partitions.
func (g *generation) hasPeers() bool { return len(g.owned) < int(g.partitions) }

// gathers reports whether the group waits for the output of other instances before it commits.
func (g *generation) gathers() bool { return g.rt.cfg.Follows != nil && g.hasPeers() }

// intervalWithPeers returns the time from the last commit of a live stream to the next.
func (g *generation) intervalWithPeers() time.Duration {
	unit := g.rt.cfg.CommitInterval
	if g.gathers() { // commits that start together end within about the time that one takes
		return max(g.startedAt.Sub(g.lastCommit), 0) + min(max(g.took, unit), liveInterval*unit)
	}
	period, lead := tickInterval(unit), time.Duration(0)
	if g.rt.cfg.Pace != nil { // an intake group: its output should be there for the tick of the orders group
		lead = period / 3
	}
	return g.took + untilTick(g.lastCommit.Add(g.took+lead), period) // slow commits skip ticks
}

// tickInterval returns the time between ticks. It is a little longer than a single instance's interval, which doesn't
// include the commit itself. By default it divides a second, so that watermarks need no commits of their own.
func tickInterval(commitInterval time.Duration) time.Duration { return commitInterval * 5 / 2 }

// untilTick returns the time from t to the next multiple of period on the wall clock.
func untilTick(t time.Time, period time.Duration) time.Duration {
	return period - t.Sub(t.Truncate(period))
}
