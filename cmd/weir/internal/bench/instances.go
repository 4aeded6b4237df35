package bench

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Kafka gives all partitions of a group to the first instance, and moves some once another joins. So instances that are
// to share a backlog from its first event join before there is one, stop, and come back to their partitions.

const (
	// awayFor is how long an instance may stay away from its partitions: until the backlog is produced.
	awayFor     = "WEIR_SESSION_TIMEOUT=10m"
	sharedAfter = 2 * time.Minute // at most
)

// listens are the HTTP addresses of the instances.
func (o *Options) listens() (all []string, err error) {
	for range max(o.Instances, 1) {
		listen, err := freeAddress()
		if err != nil {
			return nil, err
		}
		all = append(all, listen)
	}
	return all, nil
}

// start starts an instance for each address. What was started is to be stopped after an error, too.
func (o *Options) start(prefix string, listens []string) (all children, err error) {
	var env []string
	if len(listens) > 1 {
		env = []string{awayFor}
	}
	if o.Takeover {
		env = append(env, "WEIR_STANDBY=true")
	}
	for _, listen := range listens {
		c, err := startChild("process", o.Binary, sourcesOf(prefix, *o), env, listen, o.Process(prefix, listen)...)
		if err != nil {
			return all, err
		}
		all = append(all, c)
	}
	return all, nil
}

// share lets the instances divide the partitions among them.
func (o *Options) share(ctx context.Context, prefix string, listens []string) (err error) {
	all, err := o.start(prefix, listens)
	defer func() { err = errors.Join(err, all.stop()) }()
	if err != nil {
		return err
	}
	for deadline := time.Now().Add(sharedAfter); time.Now().Before(deadline); {
		if err := errors.Join(wait(ctx, sampleEvery), all.check()); err != nil {
			return err
		}
		if all.evenly(ctx, o.allPartitions()) {
			return nil
		}
	}
	return fmt.Errorf("%d instances did not share the partitions evenly within %v", len(all), sharedAfter)
}

// allPartitions counts those of all groups.
func (o *Options) allPartitions() int { return (1 + len(o.groupsBeside(""))) * int(o.Partitions) }

// evenly tells whether all partitions are assigned, to each instance its part.
func (c children) evenly(ctx context.Context, partitions int) bool {
	for _, one := range c {
		counters, err := one.counters(ctx)
		if err != nil || int(counters["weir_engine_partitions_assigned"])*len(c) != partitions {
			return false // also as long as it does not listen yet
		}
	}
	return true
}
