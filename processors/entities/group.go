package entities

import (
	"log/slog"
	"time"

	"github.com/lovoo/goka"
	"github.com/lovoo/goka/codec"

	"weir/topology"
	"weir/topology/engine"
	"weir/topology/erasure"
	"weir/topology/rule"
)

// Group is the goka side of group entities.
type Group struct {
	Names    topology.Names
	Rules    *rule.Current
	Logger   *slog.Logger
	Erasures *erasure.Requests // nil: none are carried out
}

// Define builds the goka graph on rt.
func (g *Group) Define(rt *engine.Runtime) engine.Spec {
	l := engine.Logic{Processor: erasure.Wrap(newProcessor(g.Rules, g.Logger), g.Erasures, Erase(g.Rules)), Topic: g.Names.In}
	edges, hooks := l.Run(rt, topology.Observations)
	return engine.Spec{
		Graph: goka.DefineGroup(goka.Group(g.Names.In(topology.GroupEntities)), append(edges,
			goka.Output(goka.Stream(g.Names.In(topology.Findings)), new(codec.Bytes)),
			goka.Output(goka.Stream(g.Names.In(topology.DeadLetters)), new(codec.Bytes)),
			goka.Persist(new(codec.Bytes)))...),
		Upstream:   []string{g.Names.In(topology.GroupOrders)},
		MarkTopics: []string{g.Names.In(topology.Findings)},
		TimerSlack: time.Minute, // timers only drop what no rule reads any more
		Hooks:      hooks,
	}
}
