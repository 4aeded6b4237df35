package topology

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"weir/topology/client"
)

// problemsOf returns what is missing from a row, or contradicts the rest of it.
func problemsOf(t OwnTopic) (problems []string) {
	hasWriter := slices.ContainsFunc(slices.Collect(maps.Values(t.users)),
		func(p permissions) bool { return p&write != 0 })
	isOfGroups := slices.ContainsFunc(groups, func(g Group) bool {
		return t.Name == g.Table() || slices.Contains(g.Inputs, t.Name) || slices.Contains(g.Writes(), t.Name)
	})
	isKnownUser := func(user string) bool {
		return slices.Contains([]string{process, serve, sink, backup}, user) ||
			slices.ContainsFunc(StandardGroups(), func(g Group) bool { return g.Name == user })
	}
	for problem, holds := range map[string]bool{
		"the name must start with " + ownPrefix: t.Name != Alerts && !strings.HasPrefix(t.Name, ownPrefix),

		"set Purpose": t.Purpose == "",
		"set Cleanup": t.Cleanup == "",
		"set Created": t.Created == 0,
		"set Erasure": t.Erasure == 0,
		"set Backup":  t.Backup == 0,
		"set Upgrade": t.Upgrade == 0,
		"set users":   !hasWriter && !isOfGroups && t.Created != ByCommand,

		"users has an unknown key": slices.ContainsFunc(slices.Collect(maps.Keys(t.users)),
			func(user string) bool { return !isKnownUser(user) }),
		"Copied needs a compacted topic with one partition": t.Upgrade == Copied &&
			(t.Cleanup != client.Compact || t.IsPartitioned),
		"only a group's table can be erased by its group": !isOfGroups &&
			(t.Erasure == RewriteRows || t.Erasure == PurgeFiles),
	} {
		if holds {
			problems = append(problems, problem)
		}
	}
	return problems
}

func TestEveryTopicIsFullyDescribed(t *testing.T) {
	seen := map[string]bool{}
	for _, topic := range OwnTopics() {
		for _, problem := range problemsOf(topic) {
			t.Errorf("%s: %s", topic.Name, problem)
		}
		if seen[topic.Name] {
			t.Errorf("%s is listed twice", topic.Name)
		}
		seen[topic.Name] = true
	}
	if got := problemsOf(OwnTopic{Name: "weir-notes"}); len(got) != 7 {
		t.Errorf("an empty row has only these problems: %q", got)
	}
}

// Existing ACLs don't cover a new topic, so weir must start without it.
func TestNewTopicsAreOptional(t *testing.T) {
	for _, topic := range topics {
		isOld := slices.Contains([]string{DeadLetters, Rules, MetricBook, Tokens, Audit}, topic.Name)
		if !isOld && topic.Created != Optional && topic.Created != ByCommand {
			t.Errorf("%s: set Created to Optional", topic.Name)
		}
	}
}

func TestAssessmentsAreErasedAfterTheOtherStores(t *testing.T) {
	all := TopicErasures()
	i := slices.IndexFunc(all, func(e TopicErasure) bool { return e.Topic == Assessments })
	for j, e := range all {
		if isStream := e.Erasure == TrimConsumed || e.Erasure == TrimPublished; isStream != (j > i) {
			t.Errorf("%s is on the wrong side of the assessments", e.Topic)
		}
	}
}

// The embedded broker doesn't compact these, so any other topic would grow forever.
func TestOnlyDigestsAreDelivered(t *testing.T) {
	if got := Delivered(); !slices.Equal(got, []string{Digests}) {
		t.Errorf("got %v", got)
	}
}
