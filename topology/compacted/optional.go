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
)

// Optional follows a topic that doesn't exist until the first write. Callers must set Follower and Spec.
type Optional struct {
	Follower
	Spec client.TopicSpec
	// LoadTimeout limits reading the whole topic. The default suits small topics.
	LoadTimeout time.Duration

	beforeFollow func(context.Context) error // if set, must succeed before Run follows the loaded topic
}

const (
	readTimeout  = 15 * time.Second
	loadTimeout  = time.Minute // for topics of unknown size
	writeTimeout = 15 * time.Second
	checkEvery   = 2 * time.Second // how often to check whether the topic exists
)

// Load reads the topic's current contents. A missing topic counts as empty.
func (o *Optional) Load(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(o.LoadTimeout, readTimeout))
	defer cancel()
	o.read = nil
	err := o.Follower.Load(ctx)
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		o.endLoad()
		return nil
	}
	if err == nil {
		return nil
	}
	return fmt.Errorf("read %s from topic %s: %w", o.Of, o.Topic, client.Diagnose(o.Kafka, err))
}

// Run follows the topic until ctx ends.
func (o *Optional) Run(ctx context.Context) error {
	warned := false
	warnOnce := func(err error) bool {
		if !warned {
			warned = true
			o.Logger.Warn("cannot read "+o.Of+"; retrying", "topic", o.Topic, "error", client.Diagnose(o.Kafka, err))
		}
		return true
	}
	return o.repeat(ctx, func(ctx context.Context) error {
		if o.isLost { // unlike Await, Load empties the copy if the topic is gone
			if err := o.Load(ctx); err != nil {
				return err
			}
		}
		if o.beforeFollow != nil {
			if err := o.beforeFollow(ctx); err != nil {
				return err
			}
		}
		if o.read == nil {
			if err := o.Await(ctx, checkEvery, cmp.Or(o.LoadTimeout, readTimeout), warnOnce); err != nil {
				return err
			}
		}
		return o.Follow(ctx)
	})
}

// Write stores value under key, or deletes the key if value is nil. It creates the topic if necessary.
func (o *Optional) Write(ctx context.Context, key string, value []byte) error {
	return o.write(ctx, &kgo.Record{Key: []byte(key), Value: value})
}

func (o *Optional) write(ctx context.Context, records ...*kgo.Record) error {
	return o.withClient(ctx, func(ctx context.Context, cl *kgo.Client) error { return o.produce(ctx, cl, records...) })
}

// withClient creates the topic if it is missing, and calls do. Writes are rare, so no connection is kept.
func (o *Optional) withClient(ctx context.Context, do func(context.Context, *kgo.Client) error, opts ...kgo.Opt) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	cl, err := o.Kafka.Client(append(opts, kgo.DefaultProduceTopic(o.Topic), kgo.ProducerLinger(0),
		kgo.RecordDeliveryTimeout(writeTimeout))...)
	if err != nil {
		return err
	}
	defer cl.Close()
	defer context.AfterFunc(ctx, cl.Close)() // a record that was sent doesn't give up with its context
	if err := client.EnsureTopic(ctx, kadm.NewClient(cl), o.Spec); err != nil {
		return o.explain(err)
	}
	return do(ctx, cl)
}

func (o *Optional) produce(ctx context.Context, cl *kgo.Client, records ...*kgo.Record) error {
	return o.explain(cl.ProduceSync(ctx, records...).FirstErr())
}

// explain adds the cause and the fix to an error from Kafka.
func (o *Optional) explain(err error) error {
	if client.IsDenied(err) {
		return fmt.Errorf("topic %s: %w; add the ACLs that `weir topics acls` prints", o.Topic,
			kerr.TopicAuthorizationFailed)
	}
	return client.Diagnose(o.Kafka, err)
}

// Read returns each key's latest value, which is nil if the key was deleted. A missing topic counts as empty.
func Read(ctx context.Context, kafka client.Config, topic string) (map[string][]byte, error) {
	values := map[string][]byte{}
	reader := Optional{LoadTimeout: loadTimeout, Follower: Follower{Kafka: kafka, Topic: topic, Of: "records",
		Take: func(r *kgo.Record) { values[string(r.Key)] = r.Value }}}
	return values, reader.Load(ctx)
}
