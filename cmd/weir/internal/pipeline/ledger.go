package pipeline

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"weir/configs"
	"weir/topology/event"
	"weir/views"
	"weir/views/api"
	"weir/views/assessments"
	"weir/views/ledger"
	"weir/views/query"
)

// serveLedger adds the ledger to the API if there are rules, and returns the function that runs it.
func serveLedger(cfg *configs.Config, deps Deps, tables *views.Views, records *assessments.Service,
	served *api.Deps) func(context.Context) error {
	if deps.Book == nil {
		return func(context.Context) error { return nil }
	}
	watcher := &ledger.Watcher{Alerts: tables.Alerts, Catalogue: served.Catalogue, Metrics: tables.Metrics,
		Progress: tables.Orders.Progress, Rules: deps.Book.InForce, Logger: deps.Logger}
	if deps.Registry != nil {
		deps.Registry.MustRegister(watcher)
	}
	served.Ledger = ledger.New(ledger.Config{Orders: tables.Orders.Each, Alerts: tables.CaseTables().EachAlerts,
		Answers: records.EachNotable, Progress: tables.Orders.Progress, Rules: deps.Book.InForce, Jumps: watcher.Jumps,
		Exchange: func() (query.Exchange, error) { return served.Catalogue.Exchange(tables.Metrics, time.Now()) },
		Zone:     served.Catalogue.Shop.Location(), Maturity: cfg.Outcomes.Maturity, OrderRetention: cfg.Orders.Retention,

		AlertsRebuilt: func() event.UnixMilli { return tables.Alerts.Progress().RebuiltAt }})
	return func(ctx context.Context) error {
		var parts errgroup.Group
		parts.Go(func() error { return watcher.Run(ctx) })
		parts.Go(func() error { return served.Ledger.Run(ctx) })
		return parts.Wait()
	}
}
