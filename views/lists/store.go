package lists

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
	"weir/topology/compacted"
	"weir/topology/lists"
)

// Store keeps Table up to date with the topic, and writes changes to the topic.
type Store struct {
	Table *lists.Table
	topic compacted.Optional

	mu    sync.Mutex
	next  int64         // the offset after the newest record in Table
	moved chan struct{} // closed when next changes; nil if nobody waits
}

const (
	loadTimeout  = 3 * time.Minute
	writeTimeout = 15 * time.Second
	maxWritten   = 100_000 // records within one writeTimeout
	// barrierKey is the key of a tombstone that changes nothing. Once it is read back, Table has all earlier changes.
	barrierKey = "barrier"
)

// NewStore returns an empty store. It doesn't connect to Kafka.
func NewStore(kafka client.Config, spec client.TopicSpec, log *slog.Logger) *Store {
	s := &Store{Table: new(lists.Table)}
	s.topic = compacted.Optional{Spec: spec, LoadTimeout: loadTimeout,
		Follower: compacted.Follower{Kafka: kafka, Topic: spec.Name, Of: "lists", Take: s.take, Logger: log}}
	return s
}

// Load reads all entries. If the Kafka user may not read the topic, it logs a warning and leaves the lists empty.
func (s *Store) Load(ctx context.Context) error {
	err := s.topic.Load(ctx)
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		s.topic.Logger.Warn("cannot read lists; stored entries have no effect until you add the ACLs that "+
			"`weir topics acls` prints", "topic", s.topic.Topic)
		return nil
	}
	return err
}

// Create creates the topic if it is missing. View servers do that at startup, so that all processes already follow
// the topic when the first entry is added. After a failure, the next write tries again.
func (s *Store) Create(ctx context.Context) {
	err := s.withClient(ctx, func(context.Context, *kgo.Client) error { return nil })
	if err != nil && ctx.Err() == nil {
		s.topic.Logger.Warn("cannot create the topic of lists; retrying at the first change", "error", err)
	}
}

// Run follows the topic until ctx ends.
func (s *Store) Run(ctx context.Context) error { return s.topic.Run(ctx) }

func (s *Store) take(r *kgo.Record) {
	switch e, err := lists.Decode(string(r.Key), r.Value); {
	case string(r.Key) == barrierKey:
	case err != nil:
		s.topic.Logger.Warn("invalid list entry skipped", "topic", r.Topic, "offset", r.Offset, "error", err)
	case r.Value == nil:
		s.Table.Delete(e)
	default:
		s.Table.Put(e)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.next = r.Offset + 1; s.moved != nil {
		close(s.moved)
		s.moved = nil
	}
}

// Changes is a set of writes.
type Changes struct{ Put, Delete []lists.Entry }

// Len returns the number of changed entries.
func (c Changes) Len() int { return len(c.Put) + len(c.Delete) }

// Records returns the Kafka records of the changes, without a topic.
func (c Changes) Records() (records []*kgo.Record) {
	for _, e := range c.Put {
		value, _ := json.Marshal(e) // can't fail for strings and numbers
		records = append(records, &kgo.Record{Key: []byte(e.Key()), Value: value})
	}
	for _, e := range c.Delete {
		records = append(records, &kgo.Record{Key: []byte(e.Key())})
	}
	return records
}

// Write stores changes without waiting for Table to have them.
func (s *Store) Write(ctx context.Context, c Changes) error {
	for records := range slices.Chunk(c.Records(), maxWritten) {
		err := s.withClient(ctx, func(ctx context.Context, cl *kgo.Client) error {
			return cl.ProduceSync(ctx, records...).FirstErr()
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Sync waits until Table has all changes that any server stored before the call.
func (s *Store) Sync(ctx context.Context) error {
	return s.update(ctx, func() (Changes, error) { return Changes{}, nil })
}

// update waits until Table has the changes of all servers, writes the changes that plan returns, and waits until
// Table has those too. Without the first wait, a server that is behind could undo another's change.
func (s *Store) update(ctx context.Context, plan func() (Changes, error)) error {
	return s.withClient(ctx, func(ctx context.Context, cl *kgo.Client) error {
		if err := s.writeAndWait(ctx, cl, &kgo.Record{Key: []byte(barrierKey)}); err != nil {
			return err
		}
		changes, err := plan()
		if err != nil || changes.Len() == 0 {
			return err
		}
		return s.writeAndWait(ctx, cl, changes.Records()...)
	})
}

func (s *Store) withClient(ctx context.Context, do func(context.Context, *kgo.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	cl, err := s.topic.Kafka.Client(kgo.DefaultProduceTopic(s.topic.Topic), kgo.ProducerLinger(0),
		kgo.RecordDeliveryTimeout(writeTimeout),
		kgo.RecordPartitioner(kgo.ManualPartitioner())) // one partition orders all changes
	if err != nil {
		return err
	}
	defer cl.Close()
	defer context.AfterFunc(ctx, cl.Close)() // a record that was sent doesn't give up with its context
	if err = client.EnsureTopic(ctx, kadm.NewClient(cl), s.topic.Spec); err == nil {
		err = do(ctx, cl)
	}
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		return fmt.Errorf("topic %s: %w; add the ACLs that `weir topics acls` prints", s.topic.Topic, err)
	}
	if errors.Is(err, kerr.UnknownServerError) { // such as a full disk
		return client.Diagnose(s.topic.Kafka, err)
	}
	return err
}

func (s *Store) writeAndWait(ctx context.Context, cl *kgo.Client, records ...*kgo.Record) error {
	if err := cl.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	for last := records[len(records)-1].Offset; ; {
		s.mu.Lock()
		if s.moved == nil {
			s.moved = make(chan struct{})
		}
		next, moved := s.next, s.moved
		s.mu.Unlock()
		if next > last {
			return nil
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return fmt.Errorf("this server is behind on topic %s: %w", s.topic.Topic, ctx.Err())
		}
	}
}
