package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology"
	"weir/topology/broker"
	"weir/topology/client"
	"weir/topology/engine"
)

// probe tells whether the cluster answers, before anything is opened. The error names cause and remedy, and where the
// address was given.
func (a *app) probe(ctx context.Context) (client.ClusterInfo, error) {
	if a.Kafka.Dial == nil && a.isGiven("up.kafka_listen") && !a.isGiven("kafka.brokers") &&
		!areLocal(a.Kafka.Brokers, a.Up.KafkaListen) {
		a.log.Warn("using the default brokers; to reach weir up instead, set kafka.brokers or --brokers to its address",
			"brokers", a.Kafka.Brokers, "up.kafka_listen", a.Up.KafkaListen)
	}
	info, err := client.Probe(ctx, a.Kafka)
	if err != nil {
		return info, fmt.Errorf("%w\nkafka.brokers is %s (%s)", err, strings.Join(a.Kafka.Brokers, ","), a.Origin("kafka.brokers"))
	}
	for _, err := range info.Away {
		a.log.Warn("broker unreachable; continuing without it", "error", err)
	}
	if info.LateCommits && a.Guarantee == string(engine.ExactlyOnce) {
		a.log.Warn(client.LateCommitsWarning, "version", info.Version)
		a.warnings = append(a.warnings, client.LateCommitsWarning)
	}
	a.log.Debug("connected to Kafka", "cluster", info.ID, "version", info.Version, "brokers", strings.Join(info.Brokers,
		","))
	return info, nil
}

// connect opens a client of the cluster.
func (a *app) connect(more ...kgo.Opt) (*kgo.Client, error) {
	return a.Kafka.Client(more...)
}

// ensureTopics creates what is missing of the installation's topics, for groups that run. Each of them checks the partition counts of
// its own topics and waits until they fit, see engine.
func (a *app) ensureTopics(ctx context.Context, specs []client.TopicSpec) error {
	cl, err := a.connect()
	if err != nil {
		return err
	}
	defer cl.Close()
	adm := kadm.NewClient(cl)
	_, err = client.PrepareTopics(ctx, adm, specs)
	if err = a.checked(err); err != nil || !a.isGiven("topics.retention") {
		return err
	}
	commands, err := otherRetentions(ctx, adm, a.Names().Own(), specs)
	if err != nil {
		a.log.Warn("cannot compare topics.retention with the existing topics", "error", client.Diagnose(a.Kafka, err))
	}
	for _, command := range commands {
		a.log.Warn("topics.retention only applies to new topics; run this command to update the existing one",
			"command", command)
	}
	return nil
}

// otherRetentions are the commands that give weir's existing streams the retention that the specs ask for.
func otherRetentions(
	ctx context.Context, adm *kadm.Client, own []topology.Topic, specs []client.TopicSpec,
) (commands []string, err error) {
	want := map[string]time.Duration{}
	for _, s := range specs {
		if s.Retention > 0 && slices.ContainsFunc(own, func(t topology.Topic) bool { return t.Name == s.Name }) {
			want[s.Name] = s.Retention
		}
	}
	infos, err := client.Describe(ctx, adm, slices.Sorted(maps.Keys(want))...)
	if err != nil {
		return nil, err
	}
	for _, t := range infos {
		if !t.Missing && !t.Denied && t.Retention != want[t.Name] {
			commands = append(commands, fmt.Sprintf("kafka-configs.sh --alter --topic %s --add-config retention.ms=%d",
				t.Name, want[t.Name].Milliseconds()))
		}
	}
	return commands, nil
}

// ensure creates what is missing and checks the rest, partition counts included.
func (a *app) ensure(ctx context.Context, specs []client.TopicSpec) error {
	cl, err := a.connect()
	if err != nil {
		return err
	}
	defer cl.Close()
	return a.checked(client.EnsureTopics(ctx, kadm.NewClient(cl), specs))
}

// checked reports what is wrong with topics. What weir can work with is only a warning.
func (a *app) checked(err error) error {
	var unchecked *client.UncheckedError
	if errors.As(err, &unchecked) {
		a.log.Warn("topic settings need attention; continuing", "error", err)
		return nil
	}
	if err != nil {
		return client.Diagnose(a.Kafka, err)
	}
	return nil
}

// needTopics fails where a topic does not exist, or may not be written to although that is the intention. A producer that
// creates topics by accident gives them the wrong partition count.
func (a *app) needTopics(ctx context.Context, cl *kgo.Client, writes bool, names ...string) error {
	slices.Sort(names)
	infos, err := client.Describe(ctx, kadm.NewClient(cl), slices.Compact(names)...)
	if err != nil {
		return client.Diagnose(a.Kafka, err)
	}
	var missing, denied []string
	partitions := map[int32][]string{}
	for _, t := range infos {
		if writes && t.ReadOnly {
			denied = append(denied, t.Name)
		}
		if t.Missing {
			missing = append(missing, t.Name)
		} else {
			partitions[t.Partitions] = append(partitions[t.Partitions], t.Name)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("missing on %s: topic %s; create weir's topics with `weir topics --ensure`",
			strings.Join(a.Kafka.Brokers, ","), strings.Join(missing, ", "))
	}
	if len(denied) > 0 {
		return fmt.Errorf("this Kafka user is not allowed to write to %s; grant it the Write permission",
			strings.Join(denied, ", "))
	}
	if len(partitions) > 1 { // which matters for those that group orders reads
		if err := a.chooseIntake(ctx); err != nil {
			return err
		}
		for n, topics := range partitions {
			partitions[n] = slices.DeleteFunc(topics, func(topic string) bool { return slices.Contains(a.Rekeyed, topic) })
		}
		maps.DeleteFunc(partitions, func(_ int32, topics []string) bool { return len(topics) == 0 })
	}
	if len(partitions) > 1 {
		var counts []string
		for n, topics := range partitions {
			counts = append(counts, fmt.Sprintf("%s: %d", strings.Join(topics, ", "), n))
		}
		slices.Sort(counts)
		return fmt.Errorf("the topics have different partition counts (%s), so an order's events can't be joined; "+
			"run `%s --partitions %d` to give them all %d",
			strings.Join(counts, "; "), client.RepartitionCommand, slices.Max(slices.Collect(maps.Keys(partitions))), slices.Max(slices.Collect(maps.Keys(partitions))))
	}
	return nil
}

// listen opens an address; the error tells what to do.
func listen(address, flag string) (net.Listener, error) {
	return listenOn(broker.Sockets, address, flag)
}

func listenOn(network broker.Network, address, flag string) (net.Listener, error) {
	ln, err := network.Listen("tcp", address)
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, fmt.Errorf("%s is already in use; stop the other program (find it with `ss -ltnp`), "+
			"or choose another port with %s", address, flag)
	case errors.Is(err, syscall.EACCES):
		return nil, fmt.Errorf("no permission to listen on %s; choose a port above 1023 with %s", address, flag)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return nil, fmt.Errorf("%s is not an address of this machine; choose another with %s, "+
			"or use :PORT for all interfaces", address, flag)
	case err != nil:
		return nil, fmt.Errorf("listening on %s: %w; choose another address with %s", address, err, flag)
	}
	return ln, nil
}
