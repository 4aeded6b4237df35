package pipeline

import (
	"time"

	"weir/topology/event"
	"weir/views/assessments"
	"weir/views/ledger"
	"weir/views/query"
)

// serveLedger adds the ledger, if there are rules.
func (w *wiring) serveLedger(records *assessments.Service) {
	cfg, deps, served, tables := w.cfg, w.deps, w.served, w.tables
	if deps.Book == nil {
		return
	}
	watcher := &ledger.Watcher{Alerts: tables.Alerts, Catalogue: served.Catalogue, Metrics: tables.Metrics,
		Progress: tables.Orders.Progress, Rules: deps.Book.InForce, Logger: deps.Logger, Budget: tables.Derived.Budget,
		Order: tables.CaseTables().Order}
	w.register(watcher)
	served.Ledger = ledger.New(ledger.Config{Derived: tables.Derived,
		Answers: records.EachNotable, Progress: tables.Orders.Progress, Rules: deps.Book.InForce, Jumps: watcher.Jumps,
		Exchange: func() (query.Exchange, error) { return served.Catalogue.Exchange(tables.Metrics, time.Now()) },
		LiveZone: func() *time.Location { return served.Catalogue.CurrentShop().Location() },
		Maturity: cfg.Outcomes.Maturity, OrderRetention: cfg.Orders.Retention,

		AlertsRebuilt: func() event.UnixMilli { return tables.Alerts.Progress().RebuiltAt }})
	w.tasks.Add("rule shares", watcher.Run)
}
