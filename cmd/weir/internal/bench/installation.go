package bench

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// installation is a running weir with empty topics, and a producer for them.
type installation struct {
	sender
	options   Options  // Kafka is the broker in use
	prefix    string   // of its topics; empty for `weir up`
	instances children // that run the groups; none for `weir up`
	server    *child   // the view server, or `weir up`
}

// install starts weir, and waits until it is ready. The caller must call stop, even after an error.
func install(ctx context.Context, o Options) (in *installation, err error) {
	in = &installation{options: o}
	if o.Embedded {
		if in.server, in.options.Kafka, err = startEmbedded(ctx, o); err != nil {
			return in, err
		}
	} else {
		in.prefix = newPrefix()
	}
	in.topics = topicsOf(in.prefix)
	if in.cl, err = in.options.Kafka.Client(kgo.ProducerLinger(time.Millisecond)); err != nil || o.Embedded {
		return in, err
	}
	return in, in.startOnKafka(ctx)
}

func (in *installation) startOnKafka(ctx context.Context) error {
	o := &in.options
	if err := in.topics.create(ctx, kadm.NewClient(in.cl), o.Partitions); err != nil {
		return err
	}
	listens, err := o.listens()
	if err != nil {
		return err
	}
	if in.instances, err = o.start(in.prefix, listens); err != nil {
		return err
	}
	listen, err := freeAddress()
	if err != nil {
		return err
	}
	in.server, err = o.startRole("serve", in.prefix, listen, o.partitionsSetting())
	if err == nil {
		err = awaitReady(ctx, in.server)
	}
	if err == nil && len(in.instances) > 1 {
		err = o.awaitBalance(ctx, in.instances)
	}
	return err
}

// stop ends all processes and removes their topics. It also returns the producer's first failure.
func (in *installation) stop() error {
	all := in.instances
	if in.server != nil {
		all = append(all, in.server)
	}
	for _, c := range all {
		c.terminate()
	}
	err := errors.Join(in.err(), all.stop())
	if in.cl != nil {
		if in.prefix != "" {
			in.options.removeTopics(kadm.NewClient(in.cl), in.prefix)
		}
		in.cl.Close()
	}
	return err
}
