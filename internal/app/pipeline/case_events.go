package pipeline

import (
	"context"
	"slices"

	"weir/views/caseevents"
	"weir/views/webhook"
)

// caseEvents returns the task that announces cases while a receiver wants them.
func (w *wiring) caseEvents() func(context.Context) error {
	wanted := func(receivers []webhook.Receiver) []string {
		if slices.ContainsFunc(receivers, func(r webhook.Receiver) bool { return r.CasesGroup() != "" }) {
			return []string{"cases"}
		}
		return nil
	}
	cfg := w.cfg
	return whileWanted(w, wanted, func(ctx context.Context, _ []string) error {
		return caseevents.Run(ctx, caseevents.Config{Kafka: cfg.Kafka, Topic: cfg.CasesTopic(), Logger: w.deps.Logger,
			Events: cfg.CaseEventsTopic(), Snapshot: w.served.Cases.Snapshots(), Session: cfg.SessionTimeout})
	})
}
