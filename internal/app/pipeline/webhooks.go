package pipeline

import (
	"context"
	"slices"

	"weir/configs"
	"weir/internal/shops/settings"
	"weir/views/webhook"
)

// Webhooks are the deliveries of alerts to receivers outside. They run where the group alerts runs; elsewhere, and without receivers, run
// is nil.
func Webhooks(cfg *configs.Config, deps Deps) (run func(ctx context.Context) error, err error) {
	if len(cfg.Webhooks) == 0 || !slices.Contains(cfg.Groups, "alerts") {
		return nil, nil
	}
	w, err := webhook.New(deliveries(cfg, deps))
	if err != nil {
		return nil, err
	}
	return w.Run, nil
}

func deliveries(cfg *configs.Config, deps Deps) webhook.Config {
	return webhook.Config{Kafka: cfg.Kafka, Names: cfg.Names(), Receivers: settings.Configured(cfg, deps.Settings),
		PublicURL: cfg.Serve.PublicURL, Retention: cfg.Topics.Retention, Logger: deps.Logger, Registry: deps.Registry}
}

// receivers are the names of who is told of alerts.
func receivers(cfg *configs.Config) []string {
	var names []string
	for _, r := range cfg.Webhooks {
		names = append(names, r.Name)
	}
	return names
}
