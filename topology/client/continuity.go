package client

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Continuity checks that the records that a consumer fetches continue the history that it has read so far. A log can
// only change under a consumer if the broker restarts or the leader changes. So the consumer's proof is verified after
// a new connection and in a new leader epoch, and costs nothing in between. It is not safe for concurrent use.
type Continuity struct {
	kafka       Config
	cl          *kgo.Client // not the consumer's, whose fetches wait for records; nil until it is needed
	connections connectionCounter
	beforePoll  int64 // the count of connections when the last poll began
	verified    map[topicPartition]verification
}

type topicPartition struct {
	topic     string
	partition int32
}

// verification holds the conditions under which a partition was last verified.
type verification struct {
	connections int64
	leaderEpoch int32
}

type connectionCounter struct{ atomic.Int64 }

func (c *connectionCounter) OnBrokerConnect(kgo.BrokerMetadata, time.Duration, net.Conn, error) {
	c.Add(1)
}

// NewContinuity returns a Continuity for one consumer at a time, which must be created with its Option.
func NewContinuity(kafka Config) *Continuity {
	return &Continuity{kafka: kafka, verified: map[topicPartition]verification{}}
}

// Option returns the option that reports a consumer's connections.
func (c *Continuity) Option() kgo.Opt { return kgo.WithHooks(&c.connections) }

// BeforePoll must be called before each poll. A poll may return records from before a new connection, so that
// connection must also count for the next poll.
func (c *Continuity) BeforePoll() { c.beforePoll = c.connections.Load() }

// Check is like Verify, but asks Kafka only if the log may have changed. Call it with the first record that a poll has
// returned for a partition, before taking that record. A broker in this process can't change its log meanwhile.
func (c *Continuity) Check(ctx context.Context, had Proof, first *kgo.Record) error {
	at := topicPartition{first.Topic, first.Partition}
	if c.kafka.Dial != nil || c.verified[at] == (verification{c.connections.Load(), first.LeaderEpoch}) {
		return nil
	}
	if err := c.Verify(ctx, had, first.Topic, first.Partition); err != nil {
		return err
	}
	c.verified[at] = verification{c.beforePoll, first.LeaderEpoch}
	return nil
}

// Verify calls Proof.Verify with a client of its own.
func (c *Continuity) Verify(ctx context.Context, had Proof, topic string, partition int32) (err error) {
	if had == (Proof{}) {
		return nil
	}
	if c.cl == nil {
		if c.cl, err = c.kafka.Client(); err != nil {
			return err
		}
	}
	return had.Verify(ctx, c.cl, topic, partition)
}

// Close closes the client. A later call opens another one.
func (c *Continuity) Close() {
	if c.cl != nil {
		c.cl.Close()
		c.cl = nil
	}
}
