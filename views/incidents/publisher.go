package incidents

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/alert"
	"weir/topology/compacted"
	"weir/topology/retry"
	"weir/views/election"
)

const (
	checkEvery     = 10 * time.Second
	sessionTimeout = 10 * time.Second
	kafkaTimeout   = 15 * time.Second
)

// election returns the election of the publisher.
func (cfg *Config) election() *election.Election {
	return &election.Election{Kafka: cfg.Kafka, Topic: cfg.Topic.Name, Of: "incidents", Session: cfg.Session,
		Logger: cfg.Logger}
}

// publish fences earlier publishers, reads what they have committed, and continues from there until a write fails.
func (s *Service) publish(ctx context.Context) error {
	w, err := s.cfg.election().Fence(ctx)
	if err != nil {
		return err
	}
	defer w.Close()
	starting, cancel := context.WithTimeout(ctx, kafkaTimeout)
	defer cancel()
	own := newBook()
	follower := s.follower(own)
	if err := follower.Load(starting); err != nil {
		return fmt.Errorf("read topic %s: %w", s.cfg.Topic.Name, err)
	}
	// From here on the publisher applies its own writes. Reading them back later would undo newer ones.
	take := follower.Take
	follower.Reset, follower.Take = nil, func(r *kgo.Record) {
		if key := string(r.Key); strings.HasPrefix(key, decisionKey) || strings.HasPrefix(key, markKey) {
			take(r)
		}
	}
	defer election.Background(ctx, func(ctx context.Context) { _ = follower.Run(ctx) })() // Run logs its errors
	s.cfg.Logger.Info("this view server publishes incidents")
	s.publishing.Store(true)
	defer s.publishing.Store(false)
	return s.checkRepeatedly(ctx, own, func(changes []change, events []*Event) error {
		return s.commit(ctx, w, changes, events)
	})
}

// follower returns a Follower that copies the topic of incidents into b.
func (s *Service) follower(b *book) *compacted.Follower {
	return &compacted.Follower{Kafka: s.cfg.Kafka, Topic: s.cfg.Topic.Name, Of: "incidents", Logger: s.cfg.Logger,
		Reset: b.reset, Take: func(r *kgo.Record) {
			if err := b.apply(string(r.Key), r.Value); err != nil {
				s.cfg.Logger.Warn("invalid record skipped", "topic", r.Topic, "offset", r.Offset, "error", err)
			}
		}}
}

// checkRepeatedly checks the shop and keeps b up to date, until ctx ends or a write fails.
func (s *Service) checkRepeatedly(ctx context.Context, b *book, write func([]change, []*Event) error) error {
	k := &checker{&s.cfg, s.cfg.NewDetector()}
	var wasReady, wasFailing bool
	for {
		now, before := s.cfg.Now(), b.snapshot()
		after := before.clone()
		m, ready := momentOf(s.cfg.Metrics.Progress(), now)
		wait := s.cfg.Every
		// Lag is only measured every 2 s, so an import that has just begun can look finished once.
		if ready && (m.live || wasReady) {
			err := k.check(after, m.at, now)
			if err != nil && !wasFailing {
				s.cfg.Logger.Warn("cannot complete the check for incidents; retrying", "error", err)
			}
			wasFailing = err != nil
		} else {
			m, wait = moment{at: before.verdict.At}, wait/4
		}
		wasReady = ready
		events := after.announceAll(s.cfg.Events.Name, m)
		after.prune(now)
		changes, err := after.changesSince(before)
		if err == nil && len(changes) > 0 {
			err = write(changes, events)
		}
		for i := 0; err == nil && i < len(changes); i++ {
			err = b.apply(changes[i].key, changes[i].value)
		}
		if err != nil || !retry.Pause(ctx, wait) {
			return err
		}
	}
}

// commit writes changes and their events in one transaction. If it fails, the next publisher aborts the transaction.
func (s *Service) commit(ctx context.Context, w *election.Writer, changes []change, events []*Event) error {
	var records []*kgo.Record
	for _, c := range changes {
		records = append(records, &kgo.Record{Topic: s.cfg.Topic.Name, Key: []byte(c.key), Value: c.value})
	}
	for _, e := range events {
		value, err := json.Marshal(e)
		if err != nil {
			return err
		}
		records = append(records, &kgo.Record{Topic: s.cfg.Events.Name, Key: []byte(e.Subject), Value: value,
			Headers: []kgo.RecordHeader{{Key: "content-type", Value: []byte(alert.ContentType)}}})
	}
	if err := w.Commit(ctx, records...); err != nil {
		return err
	}
	for _, e := range events {
		s.cfg.Logger.Info("incident "+e.Type[strings.LastIndex(e.Type, ".")+1:], "id", e.Subject, "title", e.Data.Title)
	}
	return nil
}
