package pipeline

import (
	"context"

	"weir/configs"
	"weir/views/caseevents"
	"weir/views/queue"
)

// newCaseEvents returns the function that announces cases. It returns nil without receivers, or while weir is muted.
func newCaseEvents(cfg *configs.Config, deps Deps, cases *queue.Service) func(context.Context) error {
	if !cfg.NotifiesCases() || cfg.Muted {
		return nil
	}
	return func(ctx context.Context) error {
		return caseevents.Run(ctx, caseevents.Config{Kafka: cfg.Kafka, Topic: cfg.CasesTopic(),
			Events: cfg.CaseEventsTopic(), Snapshot: cases.Snapshots(), Logger: deps.Logger, Session: cfg.SessionTimeout})
	}
}
