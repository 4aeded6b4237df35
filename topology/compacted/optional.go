package compacted

import (
	"cmp"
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

// Optional follows a topic that doesn't exist until the first write. Callers must set Follower and Spec.
type Optional struct {
	Follower
	Spec client.TopicSpec
	// LoadTimeout limits reading the whole topic. The default suits small topics.
	LoadTimeout time.Duration

	loaded bool // the topic exists and has been loaded
}

const (
	readTimeout  = 15 * time.Second
	writeTimeout = 15 * time.Second
	checkEvery   = 2 * time.Second // how often to check whether the topic exists
)

// Load reads the topic's current contents. A missing topic counts as empty.
func (o *Optional) Load(ctx context.Context) error { return o.tryLoad(ctx, o.Follower.Load) }

func (o *Optional) tryLoad(ctx context.Context, load func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(o.LoadTimeout, readTimeout))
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

// await waits for the topic to exist and loads it. That may never happen, so it reuses one client instead of connecting
// and logging in for every check.
func (o *Optional) await(ctx context.Context) {
	var cl *kgo.Client
	load := func(ctx context.Context) (err error) {
		if cl == nil {
			if cl, err = o.Kafka.Client(); err != nil { // retried later; a secret file may be missing for now
				return err
			}
		}
		return o.load(ctx, cl)
	}
	for warned := false; !o.loaded && retry.Pause(ctx, checkEvery); {
		if err := o.tryLoad(ctx, load); err != nil && ctx.Err() == nil && !warned {
			warned = true
			o.Logger.Warn("cannot read "+o.Of+"; retrying", "error", err)
		}
	}
	if cl != nil {
		cl.Close()
	}
}

// Write stores value under key, or deletes the key if value is nil. It creates the topic if necessary.
func (o *Optional) Write(ctx context.Context, key string, value []byte) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	cl, err := o.Kafka.Client(kgo.ProducerLinger(0), kgo.RecordDeliveryTimeout(writeTimeout))
	if err != nil {
		return err
	}
	defer cl.Close()
	if err = client.EnsureTopic(ctx, kadm.NewClient(cl), o.Spec); err == nil {
		err = cl.ProduceSync(ctx, &kgo.Record{Topic: o.Topic, Key: []byte(key), Value: value}).FirstErr()
	}
	return client.Diagnose(o.Kafka, err)
}
