package pipeline

import (
	"weir/configs"
	"weir/views"
	"weir/views/decide"
	"weir/views/verdict"
)

// newJudge returns the judge of verdicts, or nil if there are no rules.
func newJudge(cfg *configs.Config, deps Deps, tables *views.Views) *verdict.Judge {
	if deps.Rules == nil {
		return nil
	}
	return &verdict.Judge{Rows: views.VerdictRows{Views: tables}, Rules: deps.Rules, Observe: cfg.Decide.Observing(),
		Thresholds: decide.Thresholds(cfg.Decide.Thresholds), HoldEarlier: cfg.Decide.HoldEarlier,
		MayLackAlerts: tables.Alerts.MayLack,
		Listed:        deps.Lists.Lookup, Skipped: tables.HasSkipped, LacksRefused: tables.LacksRefused}
}
