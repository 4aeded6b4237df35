package push

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"weir/topology/assessment"
	"weir/topology/client"
	"weir/topology/retry"
	"weir/topology/table"
	"weir/views/election"
	"weir/views/verdict"
)

// Source is what a view server knows about orders.
type Source interface {
	// CaughtUpAt returns the time up to which the tables include every event. It is zero while they are incomplete.
	CaughtUpAt() time.Time
	// Watch starts collecting changes, until stop is called. Each call of take returns the new ones.
	Watch() (take func() Changes, stop func())
	EachOrder(ctx context.Context, fn func(id string, row *table.Order)) error
	// Order and Of return nil for an unknown order.
	Order(id string) (*table.Order, error)
	Of(id string, now time.Time) (*verdict.Verdict, error)
	Affected(entity string) ([]string, error)
	// Counts reports whether an alert exists and still has an effect.
	Counts(alertID string) (bool, error)
}

// Changes lists the orders whose rows have changed, and the entities whose alerts or list entries have.
type Changes struct {
	Orders, Entities []string
	All              bool // too many orders to list
	Sweep            bool // the entities may affect orders that Affected doesn't return
}

// Config holds the settings and dependencies of a Service.
type Config struct {
	Kafka     client.Config
	Topic     client.TopicSpec
	Session   time.Duration // after which another view server replaces a dead leader
	Source    Source
	Targets   []Target
	Hold      assessment.Action // the weakest verdict that holds an order
	Within    time.Duration     // the maximum age of an order that is held
	Observe   bool              // send nothing, and never hold the orders placed meanwhile
	PublicURL string
	Logger    *slog.Logger
	Registry  prometheus.Registerer // may be nil
}

// Service pushes verdicts while its view server is elected.
type Service struct {
	cfg      Config
	election *election.Election
	stats    *stats
	started  time.Time
}

// New returns a Service. It doesn't connect to anything until Run is called.
func New(cfg Config) *Service {
	return &Service{cfg: cfg, stats: newStats(cfg.Registry, cfg.Targets), started: time.Now(),
		election: &election.Election{Kafka: cfg.Kafka, Topic: cfg.Topic.Name, Of: "holds", Session: cfg.Session,
			Logger: cfg.Logger}}
}

// Run takes part in the election until ctx ends. If Kafka's ACLs forbid that, it warns and keeps trying.
func (s *Service) Run(ctx context.Context) error {
	for _, t := range s.cfg.Targets {
		defer t.Close()
	}
	for pauses := (retry.Growing{First: time.Second, Longest: time.Minute}); ; {
		err := s.election.Prepare(ctx, s.cfg.Topic)
		if err == nil {
			return s.election.Run(ctx, s.lead)
		}
		if ctx.Err() == nil && !client.IsOutage(err) {
			s.cfg.Logger.Warn("no orders are held; grant the ACLs from `weir topics acls`",
				"error", client.Diagnose(s.cfg.Kafka, err))
		}
		if !retry.Pause(ctx, pauses.Next()) {
			return nil
		}
	}
}

// lead fences earlier leaders, reads what they have sent, and continues from there until a write fails.
func (s *Service) lead(ctx context.Context) error {
	w, err := s.election.Fence(ctx)
	if err != nil {
		return err
	}
	defer w.Close()
	values, err := readTopic(ctx, s.cfg.Kafka, s.cfg.Topic.Name)
	if err != nil {
		return err
	}
	write := func(ctx context.Context, values map[string][]byte) error {
		return writeTopic(ctx, w, s.cfg.Topic.Name, values)
	}
	var active []*reconciler
	for _, name := range targetNames {
		l := &ledger{target: name, write: write}
		if invalid := l.load(values); invalid > 0 {
			s.cfg.Logger.Warn("invalid records skipped", "topic", s.cfg.Topic.Name, "records", invalid)
		}
		i := slices.IndexFunc(s.cfg.Targets, func(t Target) bool { return t.Name() == name })
		if i < 0 || s.cfg.Observe {
			err = l.switchOff(ctx, time.Now())
		} else {
			err = l.switchOn(ctx, s.started)
			active = append(active, newReconciler(&s.cfg, s.cfg.Targets[i], l, s.stats))
		}
		if err != nil {
			return err
		}
	}
	s.stats.leader.Set(1)
	defer s.stats.leader.Set(0)
	if s.cfg.Observe {
		s.cfg.Logger.Info("decide.mode is observe; no orders are held or released")
		<-ctx.Done()
		return nil
	}
	s.cfg.Logger.Info("this view server holds and releases orders")
	g, ctx := errgroup.WithContext(ctx)
	for _, r := range active {
		g.Go(func() error { return r.run(ctx) })
	}
	return g.Wait()
}
