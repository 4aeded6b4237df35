package pipeline

import (
	"weir/configs"
	"weir/topology"
	"weir/topology/event"
	"weir/views"
	"weir/views/decide"
	"weir/views/status"
	"weir/views/verdict"
	"weir/views/verdict/push"
)

// newJudge returns the judge of verdicts, or nil if there are no rules.
func newJudge(cfg *configs.Config, deps Deps, tables *views.Views) *verdict.Judge {
	if deps.Rules == nil {
		return nil
	}
	return &verdict.Judge{Rows: views.VerdictRows{Views: tables}, Rules: deps.Rules, Observe: cfg.Decide.Observing(),
		Thresholds: decide.Thresholds(cfg.Decide.Thresholds), HoldEarlier: cfg.Decide.HoldEarlier,
		MayLackAlerts: tables.Alerts.MayLack, Lists: deps.Lists, Within: cfg.Verdicts.Within,
		Listed: deps.Lists.Lookup, Skipped: tables.HasSkipped, LacksRefused: tables.LacksRefused}
}

// orderStream returns what requests for verdicts wait on.
func (w *wiring) orderStream() (*status.OrderStream, error) {
	inputs, err := w.cfg.Inputs()
	parsers := map[string]*event.Parser{}
	for _, in := range inputs {
		parsers[in.Topic] = in.Parser
	}
	return status.NewOrderStream(w.status, w.kafka, parsers), err
}

// serveStatuses adds the task that records risk statuses, and returns its hook for answers. The publisher of incidents
// runs it, so it needs no election of its own.
func (w *wiring) serveStatuses() (answered func(orderID string)) {
	if w.served.Verdicts == nil {
		return nil
	}
	recorder := push.NewRecorder(push.RecorderConfig{Kafka: w.cfg.Kafka, Topic: w.cfg.Names().In(topology.Forwarded),
		Views: w.tables, Judge: w.served.Verdicts, Leads: func() bool { return w.leads() }, Logger: w.deps.Logger})
	w.register(recorder)
	w.tasks.Add("risk statuses", recorder.Run)
	w.status.Probes.AreStatusesBehind = recorder.IsBehind
	return recorder.NoteAnswer
}
