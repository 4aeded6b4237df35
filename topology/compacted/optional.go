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
func (o *Optional) Load(ctx context.Context) error { return o.look(ctx, o.Follower.Load) }

func (o *Optional) look(ctx context.Context, load func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, readWithin)
	defer cancel()
	err := load(ctx)
	if o.loaded = err == nil; o.loaded || errors.Is(err, kerr.UnknownTopicOrPartition) {
		return nil
	}
	return fmt.Errorf("read %s from topic %s: %w", o.Of, o.Topic, client.Diagnose(o.Kafka, err))
}

// Run follows the topic until ctx ends.
func (o *Optional) Run(ctx context.Context) error {
	o.await(ctx)
	return o.Follower.Run(ctx)
}

// await loads the topic once it exists, which may be never. So it keeps its client: a new one would connect and log in
// each time.
func (o *Optional) await(ctx context.Context) {
	var cl *kgo.Client
	load := func(ctx context.Context) (err error) {
		if cl == nil {
			if cl, err = o.Kafka.Client(); err != nil { // its secret may be readable next time
				return err
			}
		}
		return o.load(ctx, cl)
	}
	for warned := false; !o.loaded && retry.Pause(ctx, lookEvery); {
		if err := o.look(ctx, load); err != nil && ctx.Err() == nil && !warned {
			warned = true
			o.Logger.Warn("cannot read "+o.Of+"; retrying", "error", err)
		}
	}
	if cl != nil {
		cl.Close()
	}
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
