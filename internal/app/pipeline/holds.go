package pipeline

import (
	"errors"
	"fmt"
	"time"

	"weir/configs"
	"weir/topology/assessment"
	"weir/views/triage"
	"weir/views/verdict/push"
)

// HoldTargets returns the configured systems in which orders are held.
func HoldTargets(cfg *configs.Config, deps Deps) (targets []push.Target, err error) {
	add := func(t push.Target, problem error) {
		if targets = append(targets, t); problem != nil {
			err = errors.Join(err, fmt.Errorf("verdicts.%w", problem))
		}
	}
	if v := cfg.Verdicts.Webhook; v.URL != "" {
		if text := v.Receiver().Warning(); text != "" {
			deps.Logger.Warn(text, "setting", "verdicts.webhook.secret_file")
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

// serveHolds prepares the service that pushes verdicts, unless weir is muted. With stored settings, serveConnections
// runs it, because a connection can turn holds on at any time.
func (w *wiring) serveHolds() error {
	cfg, deps, judge := w.cfg, w.deps, w.served.Verdicts
	targets, err := HoldTargets(cfg, deps)
	if err != nil || cfg.Muted || len(targets) == 0 && (judge == nil || deps.Settings == nil) {
		return err
	}
	if judge == nil {
		return errors.New("verdicts: holding orders requires fraud rules, but rules.file is off")
	}
	settings := push.Config{Kafka: cfg.Kafka, Topic: cfg.HoldsTopic(), Session: cfg.SessionTimeout, Targets: targets,
		Source: push.FromScreenedTables(w.tables, judge, deps.Lists), Hold: assessment.Action(cfg.Verdicts.Hold),
		Within: cfg.Verdicts.Within, Observe: cfg.Decide.Observing(), PublicURL: cfg.Serve.PublicURL,
		Logger: deps.Logger, Budget: w.tables.Derived.Budget}
	if deps.Registry != nil {
		settings.Registry = deps.Registry
	}
	if deps.Settings != nil {
		settings.Meanings = deps.Settings.Meanings
	}
	w.holds = push.New(settings)
	if enforcers := w.served.Enforcers; enforcers != nil {
		enforcers.Targets = w.holds.Reach
	}
	if deps.Settings == nil {
		w.tasks.Add("holds", w.holds.Run)
	}
	return nil
}

// newEnforcers returns what enforces holds apart from the targets, or nil if the server has no lists.
func newEnforcers(cfg *configs.Config, deps Deps) *triage.Enforcers {
	if deps.ListStore == nil {
		return nil
	}
	shop := deps.DemoShop
	return &triage.Enforcers{Observing: cfg.Decide.Observing(), Demo: shop != nil && !shop.Stopped && !shop.IsLegacy(),
		Lists: deps.Lists, Add: deps.ListStore.Add}
}

// IsHeld reports whether an order's verdict is block. It doesn't wait for the stream.
func (s *Server) IsHeld(orderID string) (bool, error) {
	judge := s.parts.served.Verdicts
	if judge == nil {
		return false, nil
	}
	v, err := judge.Of(orderID, time.Now())
	return v != nil && v.Action == assessment.Block, err
}
