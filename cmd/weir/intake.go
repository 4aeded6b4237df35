package main

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"weir/cmd/weir/internal/backup"
	"weir/cmd/weir/internal/rekey"
	"weir/configs"
	"weir/topology/client"
	"weir/topology/retry"
)

// chooseIntake queries the cluster to decide which sources need an intake group, and whether to run the aliases group.
func (a *app) chooseIntake(ctx context.Context) error {
	return a.onCluster(ctx, func(c *rekey.Cluster) error {
		choice, err := c.Choose(ctx, &a.Config)
		if err != nil {
			return err
		}
		for _, r := range choice.Intake {
			if r.New {
				a.log.Info("source topic needs an intake group", "topic", r.Topic, "reason", r.Why)
			}
		}
		if choice.Aliases != "" && choice.New && !a.newAliases {
			a.log.Info("using the aliases group to find the order of events without an order_id", "reason", choice.Aliases)
		}
		a.Rekeyed, a.Aliases.On = rekey.Topics(choice.Intake), choice.Aliases != ""
		a.newAliases = a.Aliases.On && choice.New
		a.Forwards, a.AnyKeys = choice.Forwards, choice.AnyKeys
		return nil
	})
}

// followIntake detects how the processors, which run elsewhere, read the sources. A failure is only a warning, because
// this process may have fewer permissions.
func (a *app) followIntake(ctx context.Context) {
	if err := a.despiteOutages(ctx, a.chooseIntake); err != nil {
		a.log.Warn("cannot determine which sources have an intake group; assuming none", "error", err)
	}
	if a.newAliases {
		a.Aliases.On = false // only weir process enables it, and its settings may differ
	}
}

// assumeIntake derives the intake groups from the settings alone, for when there is no cluster to query. If the aliases
// argument is true, events without an order id are matched to their order by payment or shipment id.
func (a *app) assumeIntake(aliases bool) error {
	inputs, err := a.Inputs()
	if err != nil {
		return err
	}
	a.Aliases.On, a.Rekeyed = aliases, nil
	for _, in := range inputs {
		if in.Intake == configs.IntakeAlways || aliases && in.NamesPayments(&a.Config) {
			a.Rekeyed = append(a.Rekeyed, in.Topic)
		}
	}
	return nil
}

// addForwarding creates the topic that lets the orders group accept labels and records with any key, unless that would
// disrupt an existing installation. The other topics must already exist.
func (a *app) addForwarding(ctx context.Context, topic client.TopicSpec) error {
	if a.AnyKeys && a.Forwards || a.Process.StockGoka {
		return nil
	}
	return a.onCluster(ctx, func(c *rekey.Cluster) error {
		forwards, obstacle, err := c.AddForwarding(ctx, &a.Config, topic)
		if obstacle != "" {
			a.log.Info("re-keying topic not created; key records by order_id, or set intake: always",
				"topic", topic.Name, "reason", obstacle)
		}
		a.Forwards, a.AnyKeys = forwards, a.AnyKeys || obstacle == "" && err == nil
		return err
	})
}

// takeOver makes new intake groups start where the orders group stopped. The intake tables must already exist.
func (a *app) takeOver(ctx context.Context) error {
	if len(a.Rekeyed) == 0 {
		return nil
	}
	return a.onClusterWithin(ctx, rekey.TakesWithin, func(c *rekey.Cluster) error {
		return c.TakeOver(ctx, a.Rekeyed, a.log)
	})
}

// coordinatorWithin is how long to wait for a new cluster to have a group coordinator.
const coordinatorWithin = 30 * time.Second

// onCluster connects to the cluster and calls fn. It retries while Kafka returns a retriable error.
func (a *app) onCluster(ctx context.Context, fn func(*rekey.Cluster) error) error {
	return a.onClusterWithin(ctx, coordinatorWithin, fn)
}

func (a *app) onClusterWithin(ctx context.Context, within time.Duration, fn func(*rekey.Cluster) error) error {
	cl, err := a.connect()
	if err != nil {
		return err
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	cluster := &rekey.Cluster{Kafka: a.Kafka, Admin: kadm.NewClient(cl), Names: a.Names()}
	backoff := retry.Growing{First: 50 * time.Millisecond, Longest: time.Second}
	return client.Diagnose(a.Kafka, withRetries(ctx, backoff, func() error { return fn(cluster) }, kerr.IsRetriable))
}

// prepareTopics creates the topics that the processor groups need.
func (a *app) prepareTopics(ctx context.Context) error {
	restored := func(c *rekey.Cluster) error { return backup.CheckRestored(ctx, c.Admin, c.Names) }
	if err := a.onCluster(ctx, restored); err != nil {
		return err
	}
	if err := a.chooseIntake(ctx); err != nil {
		return err
	}
	specs, err := a.TopicSpecs()
	if err != nil {
		return err
	}
	if err := a.ensureTopics(ctx, specs); err != nil {
		return err
	}
	if err := a.addForwarding(ctx, a.ForwardedTopic()); err != nil {
		return err
	}
	return a.takeOver(ctx)
}
