package pipeline

import (
	"context"
	"errors"
	"fmt"
	"time"

	"weir/configs"
	"weir/topology/assessment"
	"weir/views"
	"weir/views/triage"
	"weir/views/verdict"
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

// newHolds returns the function that pushes verdicts. It returns nil without targets, or while weir is muted.
func newHolds(cfg *configs.Config, deps Deps, tables *views.Views, judge *verdict.Judge, enforcers *triage.Enforcers,
) (run func(context.Context) error, err error) {
	targets, err := HoldTargets(cfg, deps)
	if err != nil || len(targets) == 0 || cfg.Muted {
		return nil, err
	}
	if judge == nil {
		return nil, errors.New("verdicts: holding orders requires fraud rules, but rules.file is off")
	}
	settings := push.Config{Kafka: cfg.Kafka, Topic: cfg.HoldsTopic(), Session: cfg.SessionTimeout, Targets: targets,
		Source: push.FromScreenedTables(tables, judge, deps.Lists), Hold: assessment.Action(cfg.Verdicts.Hold),
		Within: cfg.Verdicts.Within, Observe: cfg.Decide.Observing(), PublicURL: cfg.Serve.PublicURL,
		Logger: deps.Logger, Budget: tables.Derived.Budget}
	if deps.Registry != nil {
		settings.Registry = deps.Registry
	}
	service := push.New(settings)
	if enforcers != nil {
		enforcers.Targets = service.Reach
	}
	return service.Run, nil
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
