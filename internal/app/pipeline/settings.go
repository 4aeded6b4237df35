package pipeline

import (
	"context"

	"weir/internal/shops/settings"
	"weir/views/webhook"
)

// serveSettings adds the settings that admins change in the dashboard, and the notifications that they set up there.
func (w *wiring) serveSettings() {
	stored := w.deps.Settings
	if stored == nil {
		return
	}
	w.served.Settings, w.served.Catalogue.LiveShop = stored, stored.Shop
	w.served.Uploads.ShopZone = func() string { return stored.Shop().Location().String() }
	stored.NameOrdersFrom(w.tables.Orders)
	w.tasks.Add("stored rates", stored.RunAttachments)
	w.tasks.Add("ECB rates", stored.FetchRates)
	if !w.cfg.Muted {
		w.tasks.Add("notifications", stored.Deliveries(deliveries(w.cfg, w.deps)))
	}
}

// whileWanted returns a task that publishes what receivers want, and starts over when that changes. It returns nil
// while weir is muted, or if nobody can want anything.
func whileWanted(w *wiring, wanted func([]webhook.Receiver) []string,
	publish func(ctx context.Context, wanted []string) error) func(context.Context) error {
	stored, configured := w.deps.Settings, wanted(w.cfg.Webhooks)
	switch {
	case w.cfg.Muted || stored == nil && len(configured) == 0:
		return nil
	case stored == nil:
		return func(ctx context.Context) error { return publish(ctx, configured) }
	}
	return settings.Rerun(stored, func() []string { return wanted(stored.Subscribers()) },
		func(ctx context.Context, wanted []string) error {
			if len(wanted) == 0 {
				return nil
			}
			return publish(ctx, wanted)
		})
}
