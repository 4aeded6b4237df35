package compacted

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
	"weir/topology/retry"
)

// Optional follows a topic that exists once somebody writes to it. The zero value of its fields but Follower and Spec
// is right.
type Optional struct {
	Follower
	Spec client.TopicSpec

	loaded bool // Run continues after Load
}

const (
	readWithin  = 15 * time.Second
	writeWithin = 15 * time.Second
	lookEvery   = 2 * time.Second // for the topic
)

// Load reads what is in the topic now: nothing while it doesn't exist.
func (o *Optional) Load(ctx context.Context) error {
	cl, err := o.Kafka.Client()
	if err != nil {
		return err
	}
	defer cl.Close()
	return o.look(ctx, cl)
}

func (o *Optional) look(ctx context.Context, cl *kgo.Client) error {
	ctx, cancel := context.WithTimeout(ctx, readWithin)
	defer cancel()
	err := o.load(ctx, cl)
	if o.loaded = err == nil; o.loaded || errors.Is(err, kerr.UnknownTopicOrPartition) {
		return nil
	}
	return fmt.Errorf("read %s from topic %s: %w", o.Of, o.Topic, client.Diagnose(o.Kafka, err))
}

// Run follows the topic until ctx ends.
func (o *Optional) Run(ctx context.Context) error {
	if !o.loaded {
		if err := o.await(ctx); err != nil {
			return err
		}
	}
	return o.Follower.Run(ctx)
}

// await loads the topic once it exists, which may be never. So it keeps its client: a new one would connect and log in
// each time.
func (o *Optional) await(ctx context.Context) error {
	cl, err := o.Kafka.Client()
	if err != nil {
		return err
	}
	defer cl.Close()
	for warned := false; !o.loaded && retry.Pause(ctx, lookEvery); {
		if err := o.look(ctx, cl); err != nil && ctx.Err() == nil && !warned {
			warned = true
			o.Logger.Warn("cannot read "+o.Of+"; retrying", "error", err)
		}
	}
	return nil
}

// Write stores a value under a key; nil deletes it. The first one creates the topic.
func (o *Optional) Write(ctx context.Context, key string, value []byte) error {
	ctx, cancel := context.WithTimeout(ctx, writeWithin)
	defer cancel()
	cl, err := o.Kafka.Client(kgo.ProducerLinger(0), kgo.RecordDeliveryTimeout(writeWithin))
	if err != nil {
		return err
	}
	defer cl.Close()
	if err = client.EnsureTopic(ctx, kadm.NewClient(cl), o.Spec); err == nil {
		err = cl.ProduceSync(ctx, &kgo.Record{Topic: o.Topic, Key: []byte(key), Value: value}).FirstErr()
	}
	return client.Diagnose(o.Kafka, err)
}
