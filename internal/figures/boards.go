package figures

import (
	"context"

	"weir/internal/app/core"
	"weir/internal/figures/digest/publish"
	"weir/internal/shops/settings"
	"weir/topology/rulebook"
	"weir/views/incidents"
	"weir/views/ledger"
	"weir/views/panels"
	"weir/views/queue"
	"weir/views/route"
	"weir/views/webhook"
)

// NewBoards returns the feature of boards and goals, and its routes.
func NewBoards(c *core.Server) (route.Feature, *panels.Routes) {
	routes := &panels.Routes{Server: c.Routes}
	if !c.Config.Muted {
		routes.Mailer = newMailer(c)
	}
	var tasks []route.Task
	if c.PanelBook != nil {
		routes.PanelBook, tasks = c.PanelBook, []route.Task{{Name: rulebook.Panels.String(), Run: c.PanelBook.Run}}
	}
	return core.Join("boards", []route.Feature{routes.Feature()}, tasks...), routes
}

// NewDigests returns the feature that publishes digests and boards while a receiver wants them. The results may be nil.
func NewDigests(c *core.Server, boards *panels.Routes, found *incidents.Service, cases *queue.Service,
	results *ledger.Service) route.Feature {
	cfg := c.Config
	return core.Background("digests", settings.WhileWanted(cfg, c.Settings, webhook.Digests,
		func(ctx context.Context, kinds []string) error {
			return publish.Run(ctx, publish.Config{Kafka: cfg.Kafka, Topic: cfg.DigestsTopic(), Kinds: kinds,
				Session: cfg.SessionTimeout, Logger: c.Logger,
			}, &publish.Sources{Catalogue: c.Catalogue, Progress: c.Tables.Metrics.Progress, Facts: c.Questions.OpenReader,
				Incidents: found.List, Ledger: results, Cases: cases, Schedules: boards.Schedules})
		}))
}

// mailer implements panels.Mailer.
type mailer struct {
	*webhook.Sender
	receivers func() []webhook.Receiver
}

func newMailer(c *core.Server) mailer {
	configured := settings.Configured(c.Config, c.Settings)
	m := mailer{webhook.NewSender(configured, c.Config.Serve.PublicURL), func() []webhook.Receiver { return configured }}
	if c.Settings != nil {
		m.Stored, m.receivers = c.Settings.Receivers, c.Settings.Subscribers
	}
	return m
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
