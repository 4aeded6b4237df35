package pipeline

import (
	"context"
	"strings"

	"weir/internal/shops/connections"
	"weir/internal/shops/connections/shopify"
	"weir/internal/shops/connections/stripe"
	"weir/internal/shops/connections/woocommerce"
	"weir/topology"
	"weir/views/incidents"
)

// readers lists the providers that weir can read with a key.
var readers = []connections.Provider{woocommerce.Provider, stripe.Provider, shopify.Provider}

// serveConnections adds the stores and accounts that weir reads with a key. It returns the source of their incidents.
func (w *wiring) serveConnections() func() ([]incidents.Problem, bool) {
	cfg := w.cfg
	if w.deps.Settings == nil {
		return nil
	}
	service := connections.New(connections.Config{Kafka: cfg.Kafka, Topic: cfg.BookTopic(topology.Connections),
		Session: cfg.SessionTimeout, Logger: w.deps.Logger, Providers: readers, Settings: w.deps.Settings,
		Options:   connections.Options{TestOrders: cfg.Providers.TestOrders, Log: w.deps.Logger},
		PublicURL: strings.TrimRight(cfg.Serve.PublicURL, "/"), IsMuted: cfg.Muted, Ingest: w.events,
		Retention: cfg.Orders.Retention, Dial: w.deps.DialProviders,
		Holds: w.holds, ReleaseMethods: cfg.Verdicts.WooCommerce.ReleaseMethods,
		Stream: connections.Stream{Await: w.awaitStream, EachOrder: w.tables.Orders.Each}})
	w.served.Connections = service
	w.tasks.Add("connections", service.Run)
	if w.holds != nil {
		w.tasks.Add("holds", service.RunHolds)
	}
	return service.Problems
}

// awaitStream waits for the metrics too. They are the slowest part of a history, and a backlog of them takes hundreds
// of megabytes.
func (w *wiring) awaitStream(ctx context.Context) error {
	if err := w.status.Await(ctx); err != nil {
		return err
	}
	return w.status.AwaitMetrics(ctx)
}
