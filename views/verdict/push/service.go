package push

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"weir/topology/assessment"
	"weir/topology/client"
	"weir/topology/table"
	"weir/views/election"
	"weir/views/internal/derived"
	"weir/views/internal/tasks"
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
	Budget    *derived.Budget       // optional
}

// Service pushes verdicts while its view server is elected.
type Service struct {
	cfg     Config
	stats   *stats
	started time.Time
	reach   atomic.Pointer[reach]
}

// New returns a Service. It doesn't connect to anything until Run is called.
func New(cfg Config) *Service {
	return &Service{cfg: cfg, stats: newStats(cfg.Registry, cfg.Targets), started: time.Now()}
}

// Run takes part in the election until ctx ends. If Kafka's ACLs forbid that, it warns and keeps trying.
func (s *Service) Run(ctx context.Context) error {
	for _, t := range s.cfg.Targets {
		defer t.Close()
	}
	loop := election.Loop[map[string][]byte]{
		Election: election.Election{Kafka: s.cfg.Kafka, Topic: s.cfg.Topic.Name, Of: "holds", Session: s.cfg.Session,
			Logger: s.cfg.Logger},
		Topics: []client.TopicSpec{s.cfg.Topic}, Disabled: "no orders are held",
		New:   func() map[string][]byte { return map[string][]byte{} },
		Apply: func(values map[string][]byte, key string, value []byte) error { values[key] = value; return nil },
		Lead:  s.lead}
	return loop.Run(ctx)
}

// lead continues from what earlier leaders have sent, until ctx ends or a write fails.
func (s *Service) lead(ctx context.Context, term election.Term[map[string][]byte]) (err error) {
	write := func(ctx context.Context, values map[string][]byte) error {
		return writeTopic(ctx, term.Writer, s.cfg.Topic.Name, values)
	}
	var active []func(context.Context) error
	for _, name := range targetNames {
		l := &ledger{target: name, write: write}
		if invalid := l.load(term.State); invalid > 0 {
			s.cfg.Logger.Warn("invalid records skipped", "topic", s.cfg.Topic.Name, "records", invalid)
		}
		i := slices.IndexFunc(s.cfg.Targets, func(t Target) bool { return t.Name() == name })
		if i < 0 || s.cfg.Observe {
			err = l.switchOff(ctx, time.Now())
		} else {
			err = l.switchOn(ctx, s.started)
			active = append(active, newReconciler(&s.cfg, s.cfg.Targets[i], l, s.stats).run)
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
	return tasks.Together(ctx, active...)
}
