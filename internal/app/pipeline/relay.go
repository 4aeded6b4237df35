package pipeline

import (
	"context"

	"weir/configs"
	"weir/internal/app/core"
	"weir/internal/shops/ingest"
)

// Relay returns a function that converts webhooks stored in topics into events, and writes them to the source topics.
// It returns nil if there are no webhook topics.
func Relay(cfg *configs.Config, deps core.Deps) func(ctx context.Context) error {
	if len(cfg.WebhookTopics()) == 0 {
		return nil
	}
	return func(ctx context.Context) error {
		producer, err := cfg.Kafka.Client(core.Producing()...)
		if err != nil {
			return err
		}
		defer producer.Close()
		return ingest.Relay(ctx, cfg, producer, deps.Registry, deps.Logger.With("part", "webhook topics"))
	}
}
