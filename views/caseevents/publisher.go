package caseevents

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/alert"
	"weir/topology/client"
	"weir/topology/compacted"
	"weir/topology/retry"
	"weir/views/election"
)

const (
	defaultSettle   = 15 * time.Second
	defaultSession  = 10 * time.Second
	checksPerSettle = 5
	loadTimeout     = time.Minute
	casesPerCommit  = 1000
	// warnAfter is how long the cases may be unavailable, as after a start, before it is logged.
	warnAfter = 5 * time.Minute
)

// Config holds the dependencies of Run.
type Config struct {
	Kafka         client.Config
	Topic, Events client.TopicSpec // for what has been announced, and for the events
	// Snapshot returns the current cases. It must fail if they may be incomplete. Only the elected server calls it.
	Snapshot func(context.Context) (*Snapshot, error)
	Logger   *slog.Logger
	Settle   time.Duration // how long a case must be unchanged before it is announced; 15 s by default
	Session  time.Duration // after which another view server replaces a dead publisher; 10 s by default
}

// Run takes part in the election until ctx ends, and publishes events while this server is elected.
func Run(ctx context.Context, cfg Config) error {
	cfg.Settle = cmp.Or(cfg.Settle, defaultSettle)
	e := &election.Election{Kafka: cfg.Kafka, Topic: cfg.Topic.Name, Of: "cases",
		Session: cmp.Or(cfg.Session, defaultSession), Logger: cfg.Logger}
	for pauses := (retry.Growing{First: time.Second, Longest: time.Minute}); ; {
		err := e.Prepare(ctx, cfg.Topic, cfg.Events)
		if err == nil {
			return e.Run(ctx, func(ctx context.Context) error { return cfg.publish(ctx, e) })
		}
		if ctx.Err() == nil && !client.IsOutage(err) {
			cfg.Logger.Warn("cases aren't sent to webhooks; grant the ACLs from `weir topics acls`",
				"error", client.Diagnose(cfg.Kafka, err))
		}
		if !retry.Pause(ctx, pauses.Next()) {
			return nil
		}
	}
}

// publish fences earlier publishers, reads what they have committed, and continues from there until a write fails.
func (cfg *Config) publish(ctx context.Context, e *election.Election) error {
	w, err := e.Fence(ctx)
	if err != nil {
		return err
	}
	defer w.Close()
	l, err := cfg.load(ctx)
	if err != nil {
		return fmt.Errorf("read topic %s: %w", cfg.Topic.Name, err)
	}
	for quietSince, started := time.Now(), false; ; {
		if s, err := cfg.Snapshot(ctx); err == nil {
			for updates := range slices.Chunk(l.advance(s, time.Now()), casesPerCommit) {
				if err := cfg.commit(ctx, w, updates); err != nil {
					return err
				}
			}
			if quietSince = time.Now(); !started {
				started = true
				cfg.Logger.Info("this view server publishes cases")
			}
		} else if time.Since(quietSince) > warnAfter {
			quietSince = time.Now()
			cfg.Logger.Warn("cases unavailable; their webhooks are delayed", "error", err)
		}
		if !retry.Pause(ctx, cfg.Settle/checksPerSettle) {
			return nil
		}
	}
}

// load reads the ledger from its topic.
func (cfg *Config) load(ctx context.Context) (*ledger, error) {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	l := &ledger{source: "weir/" + cfg.Events.Name, settle: cfg.Settle}
	follower := compacted.Follower{Kafka: cfg.Kafka, Topic: cfg.Topic.Name, Of: "cases", Logger: cfg.Logger,
		Reset: l.reset, Take: func(r *kgo.Record) {
			if err := l.load(string(r.Key), r.Value); err != nil {
				cfg.Logger.Warn("invalid record skipped", "topic", r.Topic, "offset", r.Offset, "error", err)
			}
		}}
	return l, follower.Load(ctx)
}

// commit writes updates in one transaction.
func (cfg *Config) commit(ctx context.Context, w *election.Writer, updates []update) (err error) {
	var records []*kgo.Record
	for _, u := range updates {
		for _, c := range u.changes {
			r := &kgo.Record{Topic: cfg.Topic.Name, Key: []byte(c.key)}
			if c.value != nil {
				if r.Value, err = json.Marshal(c.value); err != nil {
					return err
				}
			}
			records = append(records, r)
		}
		for _, e := range u.events {
			r := &kgo.Record{Topic: cfg.Events.Name, Key: []byte(e.Subject),
				Headers: []kgo.RecordHeader{{Key: "content-type", Value: []byte(alert.ContentType)}}}
			if r.Value, err = json.Marshal(e); err != nil {
				return err
			}
			records = append(records, r)
		}
	}
	return w.Commit(ctx, records...)
}
