package pipeline

import (
	"context"
	"time"

	"weir/internal/files/register"
	"weir/topology"
)

// serveImports adds the list of imports, and the task that takes them back.
func (w *wiring) serveImports() {
	cfg := w.cfg
	service := register.New(register.Config{Kafka: cfg.Kafka, Topic: cfg.BookTopic(topology.Imports),
		Retention: cfg.Orders.Retention, Orders: w.tables.Orders, AwaitFigures: w.awaitFigures,
		Erasures: w.tables.Orders.Erasures,
		Send:     register.Forward(cfg.Kafka, cfg.Names().In(topology.Forwarded)), Logger: w.deps.Logger, Now: time.Now})
	w.served.Register, w.events.Orders = service, w.tables.Orders
	w.tasks.Add("imports", service.Follow)
	w.tasks.Add("undoing imports", service.RunUndos)
}

// awaitFigures waits until this server's metrics and features have everything that the orders group has committed.
func (w *wiring) awaitFigures(ctx context.Context) error {
	if w.deps.Rules != nil { // otherwise no group computes features
		if err := w.status.Await(ctx); err != nil {
			return err
		}
	}
	return w.status.AwaitCopyOfMetrics(ctx)
}
