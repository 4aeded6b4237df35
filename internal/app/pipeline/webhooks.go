package pipeline

import (
	"context"
	"slices"

	"weir/configs"
	"weir/internal/app/core"
	"weir/internal/shops/settings"
	"weir/views/webhook"
)

// Webhooks are the deliveries of alerts to receivers outside. They run where the group alerts runs; elsewhere, and without receivers, run
// is nil.
func Webhooks(cfg *configs.Config, deps core.Deps) (run func(ctx context.Context) error, err error) {
	if len(cfg.Webhooks) == 0 || !slices.Contains(cfg.Groups, "alerts") {
		return nil, nil
	}
	w, err := webhook.New(settings.DeliveryConfig(cfg, deps.Settings, deps.Logger, deps.Registry))
	if err != nil {
		return nil, err
	}
	return w.Run, nil
}
