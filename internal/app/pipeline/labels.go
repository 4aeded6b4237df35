package pipeline

import (
	"context"

	"weir/configs"
	"weir/topology"
	"weir/views"
	"weir/views/api"
	"weir/views/labels"
)

// serveLabels connects labels to the API, and returns the task that turns decisions into labels.
func serveLabels(cfg *configs.Config, deps Deps, tables *views.Views, served *api.Deps) func(context.Context) error {
	s := &labels.Service{Orders: tables.Orders, Maturity: cfg.Outcomes.Maturity, Logger: deps.Logger,
		Derived: tables.Derived, Send: labels.Kafka{Config: cfg.Kafka, Topic: cfg.Names().In(topology.Forwarded)}.Send}
	if served.Labels = s; served.Triage != nil {
		s.Follow(deps.Lists)
		served.Triage.AwaitLabels = s.AwaitOrders
	}
	tables.Alerts.Observe(s.Observe)
	return func(ctx context.Context) error { return s.Run(ctx, tables.Alerts) }
}
