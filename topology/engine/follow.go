package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
)

// listen creates a new context for polling, which is canceled at the next change in the group's assignment or hosts.
func (g *generation) listen(life context.Context) {
	live, stop := context.WithCancel(life)
	g.live = live
	go func() {
		defer stop()
		select {
		case <-g.group.news:
		case <-live.Done():
		}
	}()
}

// follow applies the current assignment: it drops revoked partitions, starts restoring new ones, and activates them
// once they are restored. It must be called at the barrier.
func (g *generation) follow(ctx context.Context) error {
	grants, joined, err := g.group.now()
	if err == nil {
		err = g.dropRevoked(grants)
	}
	if err != nil {
		return g.rollback(err)
	}
	waits := !joined
	var arrived []*host
	for _, to := range grants {
		h := g.hosts[to.partition]
		if h == nil {
			h = g.host(ctx, to)
			g.hosts[to.partition] = h
		}
		switch {
		case h.isActive:
		case !h.leaving && isClosed(h.ready):
			arrived = append(arrived, h)
		default:
			waits = true
		}
	}
	// Activate all new partitions at once, because the client doesn't fetch any of them until it has every start
	// offset.
	if !waits && len(arrived) > 0 {
		if err := g.activate(ctx, arrived); err != nil {
			return g.rollback(err)
		}
	}
	g.reportWaiting(joined, waits)
	return nil
}

// dropRevoked shuts down the partitions that are no longer assigned to this instance.
func (g *generation) dropRevoked(grants []*grant) error {
	current := map[int32]*grant{}
	for _, to := range grants {
		current[to.partition] = to
	}
	var gone []*host
	for p, h := range g.hosts {
		switch ended := isClosed(h.ended); {
		case ended && !h.leaving:
			return cmp.Or(h.err, errEnded)
		case ended:
			if h.err != nil && h.isActive {
				g.rt.log.Warn("closing a table failed; it will be checked before its next use", "partition", p,
					"error", h.err)
			}
			delete(g.hosts, p)
			if current[p] == nil {
				g.rt.standbys.keep(p)
				if has := g.rt.cfg.HasPeers; has != nil && has() && !g.rt.cfg.Standby {
					g.rt.levels.remove(g.rt.table, p)
				}
			}
		case !h.leaving && current[p] != h.grant:
			gone = append(gone, h)
		}
	}
	if len(gone) == 0 {
		return nil
	}
	wasActive := slices.ContainsFunc(gone, func(h *host) bool { return h.isActive })
	if wasActive { // the group would reject a commit that includes revoked partitions
		if err := g.rollback(nil); err != nil {
			return err
		}
	}
	g.unpause()
	for _, h := range gone {
		for _, c := range h.claims {
			delete(g.claims, c.topicPartition)
		}
		delete(g.owned, h.grant.partition)
		h.leave()
	}
	g.pauseAwaited()
	g.forgetOthers()
	g.rt.log.Info("partitions moved to other instances", "partitions", len(gone), "left", len(g.owned))
	if !wasActive {
		return nil
	}
	return g.begin()
}

var errEnded = errors.New("processor ended without an error")

// hasLost reports whether this instance has lost a partition that takes part in the open transaction.
func (g *generation) hasLost() bool {
	for p := range g.owned {
		if !g.group.has(g.hosts[p].grant) {
			return true
		}
	}
	return false
}

// abortIfLost aborts the transaction in two cases, and reports whether it did. If a partition was revoked during the
// poll, the group would reject the commit, so aborting early wastes less work. If the poll returned records for an
// inactive partition, the client would commit offsets for records that were never processed.
func (g *generation) abortIfLost(fetches kgo.Fetches) (found bool, err error) {
	if g.hasLost() {
		return true, g.rollback(nil)
	}
	fetches.EachPartition(func(f kgo.FetchTopicPartition) {
		found = found || len(f.Records) > 0 && g.claims[topicPartition{f.Topic, f.Partition}] == nil
	})
	if !found {
		return false, nil
	}
	if g.rt.cfg.Guarantee == AtLeastOnce {
		err = errors.New("records arrived without an assignment")
	}
	return true, g.rollback(err)
}

// activate starts processing partitions whose tables have been restored.
func (g *generation) activate(ctx context.Context, hosts []*host) error {
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	if g.rt.forwarding && g.worked { // forwarded records must reach their topic first
		if err := g.commitAndBegin(); err != nil {
			return err
		}
	}
	now := time.Now()
	for _, h := range hosts {
		part := g.rt.Partition(h.grant.partition)
		for i, name := range slices.Concat(h.grant.topics, h.grant.surplus) {
			c := &claim{records: make(chan *sarama.ConsumerMessage, 1), position: -1, settled: -1, owed: -1,
				lastAt: now, inputAt: now, drains: g.drains}
			c.topic, c.partition = InputOf(name, part.num)
			h.claims, g.claims[c.topicPartition] = append(h.claims, c), c
			if i < len(h.grant.topics) {
				h.consume(c)
			} else {
				c.into, c.surplus = h.claims[0], name
			}
		}
		h.isActive, g.owned[part.num] = true, part
		if err := part.join(g, now); err != nil {
			return err
		}
	}
	if err := g.findPositions(ctx, hosts); err != nil {
		return err
	}
	g.rt.link.mayHaveWritten() // the partitions' former owners may have
	if me := g.rt.link.asGuest; me != nil {
		me.mayLag.Store(true)
	}
	g.rt.stats.assigned.Set(float64(len(g.owned)))
	if hook := g.rt.spec.Hooks.Assigned; hook != nil {
		hook()
	}
	g.pauseAwaited()
	if g.group.lacksSurplus() { // a restarted member gets its old assignment back
		g.s.client().ForceRebalance()
	}
	return g.beginForwards(ctx)
}

// reportWaiting updates the group's health after an assignment change. A group that is restoring any table is reported
// as not working, even though its other partitions keep running.
func (g *generation) reportWaiting(joined, waits bool) {
	if was := g.restores.Swap(joined && waits); !was && joined && waits {
		select {
		case g.restoreBegan <- struct{}{}:
		default:
		}
	}
	switch {
	case waits:
		why := restoring
		if !joined {
			why = joining
		}
		if g.waitsSince.IsZero() {
			g.waitsSince = time.Now()
		}
		g.rt.vital(func(v *vitals, now time.Time) { v.setWaiting(now, why) })
	case !g.waitsSince.IsZero():
		_, id := g.s.client().GroupMetadata()
		g.rt.log.Info("generation started", "generation", id, "partitions", len(g.owned),
			"recovery", time.Since(g.waitsSince).Round(time.Millisecond))
		g.waitsSince = time.Time{}
		g.forgetOthers()
		g.rt.vital((*vitals).setWorking)
		g.rt.stats.restores.finish()
		g.rt.standbys.settle(g.hosts)
	}
}
