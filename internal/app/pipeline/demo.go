package pipeline

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/url"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"weir/topology/alert"
	"weir/topology/event"
	"weir/topology/outcome"
	"weir/topology/retry"
	"weir/topology/table"
	"weir/views/dataset"
	"weir/views/demo"
	"weir/views/panels"
	"weir/views/query"
	"weir/views/queue"
	"weir/views/triage"
)

const (
	demoPoll     = 100 * time.Millisecond
	demoBlockFor = 90 * 24 * time.Hour
	// demoAnalysts is how many decisions wait for their results at once. They are still written one by one.
	demoAnalysts = 8
)

// AwaitEvents implements demo.Output.Await.
func (s *Server) AwaitEvents(ctx context.Context, reached func(time.Time)) {
	judged, done := context.WithCancel(ctx)
	go func() {
		defer done()
		// If these fail, the shop only goes on too early.
		_ = s.parts.status.Await(judged)
		_ = s.parts.status.AwaitCopyOfMetrics(judged)
	}()
	for retry.Pause(judged, demoPoll) {
		reached(s.parts.served.Metrics.Progress().Watermark.Time())
	}
}

// ordersToLearnFrom returns the stored orders, without the demo's import. That has neither fraud nor devices, so
// learners would conclude that an order with a device is suspicious.
func (w *wiring) ordersToLearnFrom() dataset.Source {
	all := dataset.Stored(w.tables.Orders.Each)
	if shop := w.deps.DemoShop; shop == nil || !shop.IsOriginal() {
		return all
	}
	return func(ctx context.Context, add func(string, *table.Order)) (event.UnixMilli, outcome.Maturity, error) {
		return all(ctx, func(id string, row *table.Order) {
			if row.ImportedAtMs == 0 {
				add(id, row)
			}
		})
	}
}

// SetGoal implements demo.Output.SetGoal.
func (s *Server) SetGoal(ctx context.Context, sales float64) {
	goals := panels.Routes{Server: s.parts.served.Server(), PanelBook: s.parts.served.PanelBook}
	if goals.PanelBook == nil {
		return
	}
	if err := goals.SeedGoal(ctx, "Demo owner", "total_sales", sales, demo.BaseCurrency); err != nil && ctx.Err() == nil {
		s.parts.deps.Logger.Warn("cannot set the demo's monthly goal; going on without one", "error", err)
	}
}

// DecideCases implements demo.Output.DecideCases. The decisions take the same way as those on the dashboard, but are
// dated in the past.
func (s *Server) DecideCases(ctx context.Context, decide func(demo.Case) (demo.Decision, bool)) bool {
	open, err := s.openCases(ctx)
	slices.SortFunc(open, func(a, b *queue.Entry) int { return int(b.Last - a.Last) }) // reports show the newest first
	var analysts errgroup.Group
	analysts.SetLimit(demoAnalysts)
	for _, c := range open {
		offered := demo.Case{ID: c.ID, Last: c.Last.Time()}
		for _, o := range c.Orders {
			offered.Orders = append(offered.Orders, o.ID)
		}
		if d, ok := decide(offered); ok && ctx.Err() == nil {
			analysts.Go(func() error { return s.decideCase(ctx, c, d) })
		}
	}
	if err = errors.Join(err, analysts.Wait(), ctx.Err()); err != nil && ctx.Err() == nil {
		s.parts.deps.Logger.Warn("cannot decide the demo's past cases; retrying at the next start", "error", err)
	}
	return err == nil
}

// openCases returns the cases that need a decision, once they are complete.
func (s *Server) openCases(ctx context.Context) ([]*queue.Entry, error) {
	cases := s.parts.served.Cases
	open, err := queue.Parse(url.Values{"status": {alert.Open}})
	if err != nil || s.parts.served.Triage == nil {
		return nil, err
	}
	for {
		if err = cases.Sync(ctx); err == nil {
			return cases.All(ctx, open)
		}
		if !errors.As(err, new(*query.NotReadyError)) || !retry.Pause(ctx, demoPoll) {
			return nil, err
		}
	}
}

func (s *Server) decideCase(ctx context.Context, c *queue.Entry, d demo.Decision) error {
	id, action := sha256.Sum256([]byte("demo "+d.Case)), alert.MarkFalsePositive
	if d.IsFraud {
		action = alert.Confirm
	}
	_, err := s.parts.served.Triage.Decide(ctx, triage.Request{BlockFor: demoBlockFor,
		Decision: &table.Decision{Id: hex.EncodeToString(id[:12]), Action: action, Author: d.Author, Reason: d.Reason,
			SeenAtMs: d.At.UnixMilli()},
		Cases: func(context.Context) ([]triage.Case, error) {
			return []triage.Case{triage.CaseOf(c.Case, []string{"card", "device"}, false)}, nil
		}})
	if errors.Is(err, triage.ErrUnchanged) { // a visitor was faster
		return nil
	}
	return err
}
