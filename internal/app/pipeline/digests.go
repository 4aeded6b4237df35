package pipeline

import (
	"context"

	"weir/internal/shops/settings"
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

// mailer implements panels.Mailer.
type mailer struct {
	*webhook.Sender
	receivers func() []webhook.Receiver
}

func (m mailer) Recipients() map[string][]string {
	all := map[string][]string{}
	for _, r := range m.receivers() {
		if r.TakesBoards() {
			all[r.Name] = r.To
		}
	}
	return all
}

// serveMail lets boards be mailed, unless this installation must notify nobody.
func (w *wiring) serveMail() {
	stored := w.deps.Settings
	configured := settings.Configured(w.cfg, stored)
	m := mailer{webhook.NewSender(configured, w.cfg.Serve.PublicURL), func() []webhook.Receiver { return configured }}
	if stored != nil {
		m.Stored, m.receivers = stored.Receivers, stored.Subscribers
	}
	if !w.cfg.Muted {
		w.served.Mailer = m
	}
}
