package engine

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"
)

// assignment is which partitions the group has given to this instance. The client tells of changes on its own
// goroutines, and the loop follows at its next barrier.
//
// The client gives up a partition only after revoked or assigned has returned. So whoever gets it next begins after
// this instance has heard of it, and a transaction that is open then is refused.
type assignment struct {
	topics  []string // that the group reads
	folding folding
	news    chan struct{} // has room for one: what is new is in the other fields
	isDue   atomic.Bool   // a rebalance waits for the end of the transaction

	mu     sync.Mutex
	synced map[int32][]string // the group's last word: inputs by table partition
	// isCooperative: partitions go on while the group shares them out anew.
	isCooperative bool

	grants  map[int32]*grant
	joined  bool  // there is an assignment, be it empty
	changed error // why the client must join anew
}

// grant is a partition, of all topics, from its assignment until it is taken away.
type grant struct {
	partition int32
	topics    []string
	surplus   []string // see SurplusName

	stable   chan struct{} // closed once no transaction of an earlier owner can move the group's offsets any more
	isStable sync.Once
	decided  chan struct{}
	offsets  map[string]kgo.Offset // where the client begins to fetch, by input; valid once decided is closed
}

func newAssignment(topics []string) *assignment {
	return &assignment{topics: topics, news: make(chan struct{}, 1), grants: map[int32]*grant{}}
}

// tell wakes the loop.
func (a *assignment) tell() {
	select {
	case a.news <- struct{}{}:
	default:
	}
}

// awaits is called when a rebalance waits for the end of the transaction. One that takes no partitions away need not.
func (a *assignment) awaits(cl *kgo.Client) {
	if a.keepsAll() {
		cl.AllowRebalance()
		return
	}
	a.isDue.Store(true)
	a.tell()
}

func (a *assignment) keepsAll() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for p := range a.grants {
		if a.synced[p] == nil {
			return false
		}
	}
	return a.isCooperative
}

// byPartition returns the sorted names of each table partition's inputs: topics, and surplus partitions.
func (a *assignment) byPartition(m map[string][]int32) map[int32][]string {
	all := map[int32][]string{}
	for topic, partitions := range m {
		for _, p := range partitions {
			all[a.folding.into(p)] = append(all[a.folding.into(p)], a.folding.name(topic, p))
		}
	}
	for _, topics := range all {
		slices.Sort(topics)
	}
	return all
}

// sync notes an assignment that has come from the group. The client has not followed it yet.
func (a *assignment) sync(m map[string][]int32, isCooperative bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.synced, a.isCooperative = a.byPartition(m), isCooperative
}

var (
	errTopicsChanged = errors.New("the group's input topics changed; rejoining")
	errTopicsDiffer  = errors.New("instances of the group read different topics; give all of them the same settings")
)

// awaitsSecondRound reports that this instance is new and got nothing, since others have to give up its partitions
// first. The client would notice that round only after half a second, while the whole group waits for it.
func (a *assignment) awaitsSecondRound() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.isCooperative && !a.joined && len(a.synced) == 0
}

// assigned follows the last sync. The client begins to fetch the partitions in added, and goes on with the others.
func (a *assignment) assigned(added map[string][]int32) {
	a.mu.Lock()
	defer a.mu.Unlock()
	defer a.tell()
	a.joined = true
	for p, inputs := range a.byPartition(added) {
		topics, surplus := splitInputs(inputs)
		known := a.folding.surplusOf(p)
		switch {
		case len(topics) == 0, slices.ContainsFunc(surplus, func(s string) bool { return !slices.Contains(known, s) }):
			a.changed = errSourcesGrown
		case len(inputs) < len(a.synced[p]): // others of its topics were here before
			a.changed = errTopicsChanged
		}
		a.grants[p] = &grant{partition: p, topics: topics, surplus: surplus, stable: make(chan struct{}),
			decided: make(chan struct{})}
	}
	counts := map[int]bool{}
	for _, inputs := range a.synced {
		topics, _ := splitInputs(inputs)
		counts[len(topics)] = true
	}
	switch {
	case counts[0]:
		a.changed = errMisassigned
	case len(counts) > 1: // another instance may write the same rows
		a.changed = errTopicsDiffer
	}
	for p := range a.grants { // the client does not tell of a loss while it still has to end a transaction because of another
		if a.synced[p] == nil {
			delete(a.grants, p)
		}
	}
}

// revoked takes partitions away.
func (a *assignment) revoked(m map[string][]int32) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for p, inputs := range a.byPartition(m) {
		if g := a.grants[p]; g != nil && len(inputs) < len(g.topics)+len(g.surplus) {
			a.changed = errTopicsChanged
		}
		delete(a.grants, p)
		a.tell()
	}
}

// lost takes all partitions away: the group has gone on without this instance.
func (a *assignment) lost() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.joined = false
	clear(a.grants)
	a.tell()
}

// rejoin ends the generation, so that a new client joins the group.
func (a *assignment) rejoin(why error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.changed = why
	a.tell()
}

// has tells whether a partition is still this instance's.
func (a *assignment) has(g *grant) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.grants[g.partition] == g
}

// now is the assignment as it is.
func (a *assignment) now() (grants []*grant, joined bool, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, g := range a.grants {
		grants = append(grants, g)
	}
	return grants, a.joined, a.changed
}

// lacksTopics tells that the group has shared out its partitions before it knew of all topics that this instance reads.
// A member that restarts gets back what it had.
func (a *assignment) lacksTopics() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, inputs := range a.synced {
		if topics, _ := splitInputs(inputs); a.isCooperative && len(topics) < len(a.topics) {
			return true
		}
	}
	return false
}

// lacksSurplus reports whether the group shared out its partitions before the source topics gained some.
func (a *assignment) lacksSurplus() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for p, inputs := range a.synced {
		if _, surplus := splitInputs(inputs); len(surplus) < len(a.folding.surplusOf(p)) {
			return true
		}
	}
	return false
}

// adjustOffsets is called by the client between the assignment and the first fetch. The rows say where to begin, so it
// waits until the engine has restored the tables.
func (a *assignment) adjustOffsets(
	ctx context.Context, all map[string]map[int32]kgo.Offset,
) (map[string]map[int32]kgo.Offset, error) {
	grants := map[int32]*grant{}
	a.mu.Lock()
	for _, partitions := range all {
		for p := range partitions {
			if g := a.grants[a.folding.into(p)]; g != nil {
				grants[p] = g
				g.isStable.Do(func() { close(g.stable) })
			}
		}
	}
	a.mu.Unlock()
	for topic, partitions := range all {
		for p, own := range partitions {
			g := grants[p]
			if g == nil { // it was taken away meanwhile, which ends ctx
				<-ctx.Done()
				return nil, ctx.Err()
			}
			select {
			case <-g.decided:
			case <-ctx.Done(): // the assignment is over
				return nil, ctx.Err()
			}
			// Where the client would begin there by itself, it also knows the leader's epoch. What it knows is from
			// before the engine asked: since then an earlier owner may have committed an offset where there was none.
			if o, ok := g.offsets[a.folding.name(topic, p)]; ok && own.EpochOffset().Offset != o.EpochOffset().Offset {
				partitions[p] = o
			}
		}
	}
	return all, nil
}

// begin lets the client fetch: from offsets where they name an input, elsewhere from the group's own.
func (g *grant) begin(offsets map[string]kgo.Offset) {
	g.offsets = offsets
	close(g.decided)
}
