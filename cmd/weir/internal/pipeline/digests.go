package pipeline

import (
	"context"

	"weir/views/api"
	"weir/views/webhook"
)

// digests returns the task that publishes digests while a receiver wants them.
func (w *wiring) digests() func(context.Context) error {
	cfg := w.cfg
	return whileWanted(w, webhook.Digests, func(ctx context.Context, kinds []string) error {
		return api.RunDigests(ctx, *w.served, api.Digests{Kafka: cfg.Kafka, Topic: cfg.DigestsTopic(), Kinds: kinds,
			Session: cfg.SessionTimeout, Logger: w.deps.Logger})
	})
}
