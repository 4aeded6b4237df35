package pipeline

import (
	"time"

	"weir/configs"
	"weir/topology/assessment"
	"weir/views"
	"weir/views/assessments"
	"weir/views/checkout"
	"weir/views/decide"
	"weir/views/holdout"
	"weir/views/verdict"
)

// newCheckout wires the service behind POST /v1/decide.
func newCheckout(cfg *configs.Config, deps Deps, tables *views.Views, sender checkout.Sender, recent *decide.Recent,
	records checkout.Records, sampler *holdout.Sampler, isBlind func() bool,
) *checkout.Service {
	d := &cfg.Decide
	service := checkout.New(checkout.Config{
		Settings:  decide.Settings{Orders: cfg.OrderSettings(), Thresholds: decide.Thresholds(d.Thresholds)},
		Observing: d.Observing(), Fallback: assessment.Action(d.Fallback), Timeout: d.Timeout,
		MaxStaleness: d.MaxStaleness, Parser: cfg.CheckoutParser(), Rules: deps.Rules,
		Tables: tables.FraudRows(deps.Rules != nil), Listed: deps.Lists.Lookup, Recent: recent, Records: records,
		Sender: sender, Holdout: sampler, IsBlind: isBlind, Logger: deps.Logger})
	if deps.Registry != nil {
		deps.Registry.MustRegister(service)
	}
	return service
}

// assessmentHooks connects the record of answers to the recent requests, and to the judge, which may be nil.
func assessmentHooks(deps Deps, tables *views.Views, recent *decide.Recent, judge *verdict.Judge) assessments.Hooks {
	hooks := assessments.Hooks{Forget: recent.Forget, Share: func(shared []byte, at time.Time) {
		if err := recent.Add(shared, at); err != nil {
			deps.Logger.Debug("cannot read another server's request", "error", err)
		}
	}}
	if judge != nil {
		hooks.Compare = func(r *assessment.Record) (*assessment.Comparison, bool) {
			return judge.Compare(r, tables.Alerts.Progress().CaughtUpAt, time.Now())
		}
	}
	return hooks
}
