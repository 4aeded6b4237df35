package engine

import (
	"slices"
	"testing"
)

// fakeGroup simulates rebalance rounds until no member has to release a partition.
type fakeGroup struct {
	t       *testing.T
	members map[string]*memberState
	rounds  int
	moved   int // number of partitions that changed owner
}

func (s *fakeGroup) settle(partitions int32) map[string][]int32 {
	s.t.Helper()
	names := sortedNames(s.members)
	for round := 1; ; round++ {
		if round > 2 {
			s.t.Fatal("the group didn't settle within two rounds")
		}
		s.rounds++
		var members []memberState
		for _, name := range names {
			members = append(members, *s.members[name])
		}
		gets := assignPartitions(members, partitions, 0)
		next := map[string][]int32{}
		for p, i := range gets {
			for j, m := range members {
				if m.has[int32(p)] && i >= 0 && j != i {
					s.t.Fatalf("partition %d moved from %s to %s without being revoked first", p, names[j], names[i])
				}
			}
			if i >= 0 {
				next[names[i]] = append(next[names[i]], int32(p))
			} else {
				s.moved++
			}
		}
		for _, name := range names {
			m := &memberState{generation: int32(s.rounds), has: map[int32]bool{}}
			for _, p := range next[name] {
				m.has[p] = true
			}
			s.members[name] = m
		}
		if !slices.Contains(gets, -1) {
			return next
		}
	}
}

func sortedNames(m map[string]*memberState) (names []string) {
	for name := range m {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// A rolling restart moves only the restarting instance's partitions, and that instance gets them back.
func TestRestartMovesOnlyOwnPartitions(t *testing.T) {
	for _, partitions := range []int32{1, 4, 8, 12, 64} {
		s := &fakeGroup{t: t, members: map[string]*memberState{"a": {}, "b": {}, "c": {}}}
		begin := s.settle(partitions)
		for _, name := range []string{"a", "b", "c"} {
			own := len(begin[name])
			delete(s.members, name)
			s.moved = 0
			s.settle(partitions)
			if s.moved > 0 {
				t.Errorf("%d partitions: %d others moved when %s left", partitions, s.moved, name)
			}
			s.members[name] = &memberState{generation: -1}
			end := s.settle(partitions)
			if s.moved > own {
				t.Errorf("%d partitions: %d moved for %s, which had %d", partitions, s.moved, name, own)
			}
			for other, had := range begin {
				if !slices.Equal(had, end[other]) {
					t.Errorf("%d partitions: %s has %v after the restart of %s, want %v", partitions, other,
						end[other], name, had)
				}
			}
		}
	}
}

// A member that was disconnected may still claim a partition that has since been reassigned.
func TestTheLatestOwnerKeepsAPartition(t *testing.T) {
	old, now := memberState{generation: 3, has: map[int32]bool{1: true}}, memberState{generation: 7,
		has: map[int32]bool{0: true, 1: true}}
	if got := assignPartitions([]memberState{now, old}, 2, 0); got[1] != -1 && got[1] != 0 {
		t.Errorf("partition 1 was assigned to member %d", got[1])
	}
}

func TestGroupsWithOnePartitionSpreadOverTheInstances(t *testing.T) {
	for _, c := range []struct {
		members    int
		partitions int32
		spread     int
		want       []int
	}{
		{members: 1, partitions: 1, spread: 3, want: []int{0}},
		{members: 2, partitions: 1, spread: 0, want: []int{0}},
		{members: 2, partitions: 1, spread: 3, want: []int{1}},
		{members: 3, partitions: 2, spread: 1, want: []int{1, 2}},
		{members: 2, partitions: 4, spread: 1, want: []int{0, 0, 1, 1}}, // enough for all, so they stay together
	} {
		if got := assignPartitions(make([]memberState, c.members), c.partitions, c.spread); !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
