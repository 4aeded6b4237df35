package fraud

import (
	"errors"
	"fmt"
	"log/slog"

	"weir/configs"
	"weir/internal/app/core"
	"weir/topology/assessment"
	"weir/views/route"
	"weir/views/verdict/push"
)

// HoldTargets returns the configured systems in which orders are held.
func HoldTargets(cfg *configs.Config, log *slog.Logger) (targets []push.Target, err error) {
	add := func(t push.Target, problem error) {
		if targets = append(targets, t); problem != nil {
			err = errors.Join(err, fmt.Errorf("verdicts.%w", problem))
		}
	}
	if v := cfg.Verdicts.Webhook; v.URL != "" {
		if text := v.Receiver().Warning(); text != "" {
			log.Warn(text, "setting", "verdicts.webhook.secret_file")
		}
		add(push.NewWebhook(v.Receiver()))
	}
	if v := cfg.Verdicts.Shopify; v.URL != "" {
		add(push.NewShopify(v.URL, v.ClientID, v.SecretFile))
	}
	if v := cfg.Verdicts.WooCommerce; v.URL != "" {
		add(push.NewWooCommerce(v.URL, v.KeyFile, v.ReleaseMethods))
	}
	return targets, err
}

// NewHolds returns the feature that pushes verdicts to the shop's systems, and its service. That is nil if weir is
// muted or has nowhere to hold. With stored settings, the connections run it.
func NewHolds(c *core.Server, v *Verdicts) (route.Feature, *push.Service, error) {
	cfg, feature := c.Config, route.Feature{Name: "holds"}
	targets, err := HoldTargets(cfg, c.Logger)
	if err != nil || cfg.Muted || len(targets) == 0 && (v.Judge == nil || c.Settings == nil) {
		return feature, nil, err
	}
	if v.Judge == nil {
		return feature, nil, errors.New("verdicts: holding orders requires fraud rules, but rules.file is off")
	}
	settings := push.Config{Kafka: cfg.Kafka, Topic: cfg.HoldsTopic(), Session: cfg.SessionTimeout, Targets: targets,
		Source: push.FromTables(c.Tables, v.Judge, nil), Hold: assessment.Action(cfg.Verdicts.Hold),
		Within: cfg.Verdicts.Within, Observe: cfg.Decide.Observing(), PublicURL: cfg.Serve.PublicURL,
		Logger: c.Logger, Budget: c.Tables.Derived.Budget, Recorder: v.recorder}
	if c.Registry != nil {
		settings.Registry = c.Registry
	}
	if c.Settings != nil {
		settings.Meanings = c.Settings.Meanings
	}
	holds := push.New(settings)
	if v.Enforcers != nil {
		v.Enforcers.Targets = holds.Reach
	}
	if c.Settings == nil {
		feature = core.Background("holds", holds.Run)
	}
	return feature, holds, nil
}
