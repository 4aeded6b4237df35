package pipeline

import (
	"weir/configs"
	"weir/topology"
	"weir/views"
	"weir/views/status"
	"weir/views/triage"
)

// newTriage returns the service that decides cases, or nil if the server has no lists.
func newTriage(cfg *configs.Config, deps Deps, alerts *views.Alerts, state *status.Source) *triage.Service {
	if deps.ListStore == nil {
		return nil
	}
	return &triage.Service{Alerts: alerts, Lists: deps.Lists, ListStore: deps.ListStore, Await: state.AwaitDecisions,
		Writer: &triage.Kafka{Config: cfg.Kafka, Commands: cfg.Names().In(topology.Commands), Lists: cfg.ListsTopic().Name}}
}
