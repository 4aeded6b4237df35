package pipeline

import (
	"context"

	"weir/views/api"
	"weir/views/webhook"
)

// digests returns the task that publishes digests. It returns nil without receivers, or while weir is muted.
func (w *wiring) digests() func(context.Context) error {
	cfg, kinds := w.cfg, webhook.Digests(w.cfg.Webhooks)
	if len(kinds) == 0 || cfg.Muted {
		return nil
	}
	return func(ctx context.Context) error {
		return api.RunDigests(ctx, *w.served, api.Digests{Kafka: cfg.Kafka, Topic: cfg.DigestsTopic(), Kinds: kinds,
			Session: cfg.SessionTimeout, Logger: w.deps.Logger})
	}
}
