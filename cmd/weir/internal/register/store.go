package register

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
	"weir/topology/compacted"
	"weir/topology/retry"
	"weir/views/imports"
)

const (
	kafkaWithin = 15 * time.Second
	// barrierKey is the key of a tombstone that changes nothing. Once it is read back, the copy has all earlier changes.
	barrierKey = "barrier"
)

// store is a copy of the topic.
type store struct {
	topic       compacted.Optional
	undoChanged chan struct{} // signalled when an undo is stored or dropped
	writing     chan struct{} // holds a token during an update

	mu      sync.Mutex
	entries map[string]entry // saved is nil if compaction has left an undo ahead of its import
	next    int64            // the offset after the newest record in entries
	loaded  bool
	denied  error
	moved   chan struct{} // closed and replaced when one of these changes
}

func newStore(kafka client.Config, spec client.TopicSpec, log *slog.Logger) *store {
	s := &store{undoChanged: make(chan struct{}, 1), writing: make(chan struct{}, 1), entries: map[string]entry{},
		moved: make(chan struct{})}
	s.topic = compacted.Optional{Spec: spec, Follower: compacted.Follower{Kafka: kafka, Topic: spec.Name,
		Of: "the list of imports", Take: s.take, Logger: log,
		Reset: func() { s.change(func() { s.entries, s.next = map[string]entry{}, 0 }) }}}
	return s
}

// run follows the topic until ctx ends.
func (s *store) run(ctx context.Context) error {
	// With the topic in place, the first import needn't wait until all servers have found it. A write reports failures.
	_ = s.withClient(ctx, func(context.Context, *kgo.Client) error { return nil })
	pauses := retry.Growing{First: time.Second, Longest: 30 * time.Second}
	for hasWarned := false; ; hasWarned = true {
		err := s.topic.Load(ctx)
		s.change(func() {
			if s.loaded, s.denied = err == nil, nil; client.IsDenied(err) {
				s.denied = s.explain(err)
			}
		})
		if err == nil {
			return s.topic.Run(ctx)
		}
		if !hasWarned && ctx.Err() == nil {
			s.topic.Logger.Warn("cannot read the list of imports; retrying", "error", s.explain(err))
		}
		if !retry.Pause(ctx, pauses.Next()) {
			return nil
		}
	}
}

func (s *store) change(edit func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	edit()
	close(s.moved)
	s.moved = make(chan struct{})
}

func (s *store) take(r *kgo.Record) {
	id, isUndo := strings.CutSuffix(string(r.Key), undoSuffix)
	var err error
	s.change(func() {
		e := s.entries[id]
		if s.next = r.Offset + 1; isUndo {
			e.undo, err = decode[undo](r.Value)
		} else {
			e.saved, err = decode[saved](r.Value)
			e.bytes = len(r.Value)
		}
		if s.entries[id] = e; e.saved == nil && e.undo == nil {
			delete(s.entries, id)
		}
		if isUndo || e.undo != nil {
			select {
			case s.undoChanged <- struct{}{}:
			default:
			}
		}
	})
	if err != nil {
		s.topic.Logger.Warn("invalid record of an import skipped", "topic", r.Topic, "offset", r.Offset, "error", err)
	}
}

// decode returns nil for a tombstone.
func decode[T any](value []byte) (v *T, err error) {
	if value == nil {
		return nil, nil
	}
	if err := json.Unmarshal(value, &v); err != nil {
		return nil, err
	}
	return v, nil
}

// all returns the imports, newest first.
func (s *store) all() (all []entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.entries {
		if e.saved != nil {
			all = append(all, e)
		}
	}
	slices.SortFunc(all, newestFirst)
	return all
}

func (s *store) get(id string) (e entry, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e = s.entries[id]
	return e, e.saved != nil
}

// await waits until the copy is loaded, and has the records before an offset.
func (s *store) await(ctx context.Context, next int64) error {
	ctx, cancel := context.WithTimeout(ctx, kafkaWithin)
	defer cancel()
	for {
		s.mu.Lock()
		isThere, denied, moved := s.loaded && s.next >= next, s.denied, s.moved
		s.mu.Unlock()
		if isThere || denied != nil {
			return denied
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return fmt.Errorf("this server is behind on topic %s: %w", s.topic.Topic, ctx.Err())
		}
	}
}

// update waits until the copy has the changes of all servers, writes the records that plan returns, and waits until
// the copy has those too.
func (s *store) update(ctx context.Context, plan func() ([]*kgo.Record, error)) error {
	if err := s.await(ctx, 0); err != nil {
		return err
	}
	return s.withClient(ctx, func(ctx context.Context, cl *kgo.Client) error {
		select {
		case s.writing <- struct{}{}:
			defer func() { <-s.writing }()
		case <-ctx.Done():
			return ctx.Err()
		}
		write := func(records ...*kgo.Record) error {
			if err := cl.ProduceSync(ctx, records...).FirstErr(); err != nil {
				return s.explain(err)
			}
			return s.await(ctx, records[len(records)-1].Offset+1)
		}
		if err := write(&kgo.Record{Key: []byte(barrierKey)}); err != nil {
			return err
		}
		records, err := plan()
		if err != nil || len(records) == 0 {
			return err
		}
		return write(records...)
	})
}

// withClient creates the topic if it is missing, and calls do. Writes are rare, so no connection is kept.
func (s *store) withClient(ctx context.Context, do func(context.Context, *kgo.Client) error) error {
	return produce(ctx, s.topic.Kafka, s.topic.Topic, func(ctx context.Context, cl *kgo.Client) error {
		if err := client.EnsureTopic(ctx, kadm.NewClient(cl), s.topic.Spec); err != nil {
			return s.explain(err)
		}
		return do(ctx, cl)
	})
}

// explain adds the cause and the fix to an error of Kafka.
func (s *store) explain(err error) error {
	if client.IsDenied(err) {
		return fmt.Errorf("%w: topic %s: %w; add the ACLs that `weir topics acls` prints", imports.ErrNoRegister,
			s.topic.Topic, kerr.TopicAuthorizationFailed)
	}
	return client.Diagnose(s.topic.Kafka, err)
}

// encode returns the record that stores a value under a key.
func encode(key string, value any) (*kgo.Record, error) {
	encoded, err := json.Marshal(value)
	return &kgo.Record{Key: []byte(key), Value: encoded}, err
}
