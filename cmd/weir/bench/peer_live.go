package bench

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"
)

const (
	// peerCommitEvery is weir's interval, and the default of Kafka Streams for exactly-once processing.
	peerCommitEvery = 100 * time.Millisecond
	// peerWarm is added to the warm-up, for Java's compiler.
	peerWarm = 15 * time.Second
)

var errPeerBehind = errors.New("the peer fell behind")

// runLive paces W through instances of Kafka Streams. The result has their CPU time and the delay of their alerts.
func (p Peer) runLive(ctx context.Context, o Options) (l Latency, err error) {
	ctx, cancel := context.WithTimeout(ctx, peerLimit)
	defer cancel()
	cl, err := o.Kafka.Client(kgo.ProducerLinger(time.Millisecond))
	if err != nil {
		return l, err
	}
	defer cl.Close()
	adm, prefix := kadm.NewClient(cl), newPrefix()
	defer o.removeTopics(adm, prefix)
	to := &sender{cl: cl, topics: topicsOf(prefix)}
	if err := createTopics(ctx, adm, o.Partitions, append(p.topics(prefix), to.topics[:]...)...); err != nil {
		return l, err
	}
	all, err := p.startLive(ctx, adm, o, prefix)
	defer func() { _ = all.stop() }() // Java programs exit with an error status on SIGTERM
	if err != nil {
		return l, err
	}
	used := func() (peers, broker time.Duration) {
		for _, c := range all {
			peers += javaCPU(c.cmd.Process.Pid)
		}
		return peers, javaCPU(o.BrokerPID)
	}
	o.Warm += peerWarm
	alerts := newAlarms(time.Now().Add(o.Warm))
	var reader errgroup.Group
	reader.Go(func() error { return readLive(ctx, o.Kafka, p.topics(prefix)[0], alerts.takePeerAlert) })
	err = pace(ctx, to, o, nil, alerts, func() {
		l.Sent = to.sent
		l.ProcessCPU, l.BrokerCPU = used()
	})
	peers, broker := used()
	l.Sent, l.ProcessCPU, l.BrokerCPU = to.sent-l.Sent, peers-l.ProcessCPU, broker-l.BrokerCPU
	cancel()
	if err := errors.Join(err, reader.Wait(), all.check()); err != nil {
		return l, err
	}
	if l.AlertsDue, l.AlertsSeen = alerts.sent, len(alerts.seen); l.AlertsSeen < l.AlertsDue/2 {
		return l, fmt.Errorf("%w: it raised %d of %d alerts", errPeerBehind, l.AlertsSeen, l.AlertsDue)
	}
	slices.Sort(alerts.seen)
	l.AlertP50, l.AlertP99 = quantile(alerts.seen, .5), quantile(alerts.seen, .99)
	return l, nil
}

// startLive starts the instances, and waits until each has partitions. The caller must stop them, even after an error.
func (p Peer) startLive(ctx context.Context, adm *kadm.Client, o Options, prefix string) (all children, err error) {
	for i := range o.Instances {
		c, err := StartProcess("bench "+p.name, p.program, nil, "", strings.Join(o.Kafka.Brokers, ","), prefix,
			filepath.Join(o.Dir, p.name+strconv.Itoa(i)), strconv.FormatInt(peerCommitEvery.Milliseconds(), 10))
		if err != nil {
			return all, err
		}
		all = append(all, c)
	}
	isWithout := func(m kadm.DescribedGroupMember) bool {
		assigned, ok := m.Assigned.AsConsumer()
		return !ok || len(assigned.Topics) == 0
	}
	for {
		if err := errors.Join(wait(ctx, sampleEvery), all.check()); err != nil {
			return all, err
		}
		groups, _ := adm.DescribeGroups(ctx, prefix+p.name) // it fails until the group exists
		if g := groups[prefix+p.name]; len(g.Members) == len(all) && !slices.ContainsFunc(g.Members, isWithout) {
			return all, nil
		}
	}
}

// takePeerAlert notes an alert of .ci/peer/Peer.java about a customer. Its value starts with the time of the order.
func (a *alarms) takePeerAlert(r *kgo.Record, now time.Time) error {
	if !strings.HasPrefix(string(r.Key), "!velocity") || len(r.Value) < 8 {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if at := time.UnixMilli(int64(binary.BigEndian.Uint64(r.Value))); at.After(a.from) {
		a.seen = append(a.seen, now.Sub(at))
	}
	return nil
}
