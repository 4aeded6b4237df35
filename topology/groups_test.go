package topology

import (
	"slices"
	"strings"
	"testing"
)

func TestEveryGroupIsFullyDescribed(t *testing.T) {
	for i, g := range groups {
		if g.Key == "" || g.Does == "" || g.PartitionedBy == "" {
			t.Errorf("%s: Key, Does and PartitionedBy are required", g.Name)
		}
		if g.Erasure < RewriteRows || g.Erasure > NoPersonalData {
			t.Errorf("%s: set Erasure; use RewriteRows if its keys or rows can hold personal data", g.Name)
		}
		if slices.ContainsFunc(groups[:i], func(other Group) bool { return other.Name == g.Name }) {
			t.Errorf("%s is listed twice", g.Name)
		}
		for _, name := range slices.Concat([]string{g.Name}, g.Inputs, g.Writes()) {
			if name != Alerts && !strings.HasPrefix(name, ownPrefix) {
				t.Errorf("%s: the name %q must start with %q", g.Name, name, ownPrefix)
			}
		}
	}
}

func TestGroupsAreConnected(t *testing.T) {
	standard := StandardGroups()
	for i, g := range standard {
		var writers []string
		for j, other := range standard {
			if overlaps(other.Outputs, g.Inputs) {
				writers = append(writers, other.Name)
				if j >= i {
					t.Errorf("%s must be listed after %s, whose output it reads", g.Name, other.Name)
				}
				if other.Runs == WithRules && g.Runs != WithRules {
					t.Errorf("%s reads the output of %s, so it needs Runs: WithRules too", g.Name, other.Name)
				}
			}
			if j < i && overlaps(other.Inputs, g.Inputs) && other.PartitionedBy != g.PartitionedBy {
				t.Errorf("%s shares an input with %s, so PartitionedBy must be %q", g.Name, other.Name, other.PartitionedBy)
			}
		}
		if g.Name != GroupOrders && len(writers) == 0 {
			t.Errorf("%s reads no other group's Outputs, so it would never get a watermark", g.Name)
		}
		onlyOrders := len(g.Upstream) == 0 && slices.Equal(writers, []string{GroupOrders})
		if !onlyOrders && !slices.Equal(g.Upstream, writers) {
			t.Errorf("%s: Upstream is %v, but its inputs are written by %v", g.Name, g.Upstream, writers)
		}
		// `weir forget` deletes whatever has been consumed from a group's inputs.
		if overlaps(g.Inputs, append(PublishedStreams(), DeadLetters)) {
			t.Errorf("%s: Inputs must not include published topics or the dead letters", g.Name)
		}
		for _, topic := range g.Outputs {
			if !slices.ContainsFunc(standard, func(other Group) bool { return slices.Contains(other.Inputs, topic) }) {
				t.Errorf("%s: no group reads %s; list topics for other programs in Publishes", g.Name, topic)
			}
		}
	}
}

func overlaps(a, b []string) bool {
	return slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
}

func TestPathLeadsFromOrdersToTheGroup(t *testing.T) {
	for name, want := range map[string][]string{
		GroupOrders:  {GroupOrders},
		GroupMetrics: {GroupOrders, GroupMetrics},
		GroupAlerts:  {GroupOrders, GroupEntities, GroupAlerts},
	} {
		var got []string
		for _, g := range GroupNamed(name).Path() {
			got = append(got, g.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("path to %s = %v, want %v", name, got, want)
		}
	}
}
