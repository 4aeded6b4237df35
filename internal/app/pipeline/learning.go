package pipeline

import (
	"context"
	"time"

	"weir/topology"
	"weir/views/learning"
)

// weeklyLearning returns the task that looks for better rules and a better model, or nil if that is turned off.
func (w *wiring) weeklyLearning() func(context.Context) error {
	cfg, served := w.cfg, w.served
	if !cfg.Outcomes.LearnWeekly || served.Learning == nil {
		return nil
	}
	weekly := learning.Weekly{Kafka: cfg.Kafka, Topic: cfg.BookTopic(topology.Learning), Session: cfg.SessionTimeout,
		Logger: w.deps.Logger, Request: func() (r learning.Request, err error) {
			r.Book, _ = served.RuleBook.Newest()
			r.Zone = served.Catalogue.CurrentShop().Location()
			r.Exchange, err = served.Catalogue.Exchange(served.Metrics, time.Now())
			return r, err
		}}
	return func(ctx context.Context) error { return served.Learning.RunWeekly(ctx, weekly) }
}
