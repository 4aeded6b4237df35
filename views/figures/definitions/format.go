package definitions

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"weir/configs"
	"weir/internal/domain/rule"
	"weir/topology"
	"weir/topology/client"
	"weir/topology/rulebook"
)

// describeWithin outlasts a rebalance that waits for a dead instance, with the default session timeout.
const describeWithin = 20 * time.Second

// formatGate holds back the metrics that need format 8 until all instances have it. An older instance can't compile
// such a revision, so it would miss every change in it. One that joins later can't be kept out, and leads to the fault
// older_version.
type formatGate struct{ cfg *configs.Config }

// admit implements books.Book.Admit. A refusal is of type rule.Problems.
func (g formatGate) admit(ctx context.Context, before, next rulebook.Document) error {
	set, err := (&rulebook.Book{Document: next}).CompileMetrics()
	if err != nil || !set.NeedsFormat8() {
		return err
	}
	effects := rulebook.Compare(&before, &next)
	adds := func(e rulebook.Effect) bool { return e.Change != rulebook.Gone }
	if len(effects) > 0 && !slices.ContainsFunc(effects, adds) { // this is how to prepare for going back
		return nil
	}

	older, err := g.olderInstances(ctx)
	if err != nil {
		return rule.Problems{{Message: fmt.Sprintf("cannot check that all instances run this version: %v; try again",
			client.Diagnose(g.cfg.Kafka, err))}}
	}
	if len(older) == 0 {
		return nil
	}
	return rule.Problems{{Message: fmt.Sprintf("an older version of weir runs on %s, and wouldn't count its events "+
		"for %s; upgrade every weir process first. A stopped one still counts until its session_timeout has passed",
		strings.Join(older, ", "), strings.Join(slices.Sorted(maps.Keys(set.OfFormat8())), ", "))}}
}

// olderInstances returns the names of the older members of the groups that count metrics.
func (g formatGate) olderInstances(ctx context.Context) (all []string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, describeWithin)
	defer cancel()
	cl, err := g.cfg.Kafka.Client()
	if err != nil {
		return nil, err
	}
	defer cl.Close()

	for _, group := range []string{topology.GroupOrders, topology.GroupMetrics} {
		older, err := client.OlderMembers(ctx, kadm.NewClient(cl), g.cfg.Names().In(group))
		if err != nil && !client.IsDenied(err) { // an instance's ACLs may only cover its own groups
			return nil, err
		}
		all = append(all, older...)
	}
	return slices.Compact(slices.Sorted(slices.Values(all))), nil
}
