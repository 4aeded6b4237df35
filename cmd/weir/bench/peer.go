package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"weir/internal/lib/retry"
)

const peerLimit = 10 * time.Minute

// Peer is another program that processes W. Its arguments are the brokers, the run's prefix and a folder, and it runs
// until SIGTERM. For a live stream, Kafka Streams also gets its commit interval in milliseconds.
type Peer struct {
	Title   string
	program string
	name    string   // of its consumer group, without the run's prefix
	outputs []string // topics to create for it, each named PREFIX + name + "-" + output
	env     []string
	// verify compares its results with weir's; nil if it doesn't publish them.
	verify func(t *Throughput, ctx context.Context, o Options, topicPrefix string) error
}

// PeerResult is the total CPU time that a peer took.
type PeerResult struct {
	Peer
	CPU time.Duration
}

// KafkaStreams returns the peer for a program that works like .ci/peer/run.
func KafkaStreams(program string) Peer {
	return Peer{Title: "Kafka Streams", program: program, name: "peer", outputs: []string{"alerts"}}
}

// Flink returns the peer for a program that works like .ci/flink/run.
func Flink(program string) Peer {
	return Peer{Title: "Flink", program: program, name: "flink", outputs: []string{"orders", "sums", "alerts"},
		verify: (*Throughput).verifyPeer}
}

// withWindows returns a Kafka Streams that also writes the topic of wOutputs.
func (p Peer) withWindows() Peer {
	p.outputs = append(slices.Clip(p.outputs), windowsTopic)
	p.env = []string{"PEER_WRITES_WINDOWS=true"}
	return p
}

func (p Peer) topics(prefix string) (all []string) {
	for _, output := range p.outputs {
		all = append(all, prefix+p.name+"-"+output)
	}
	return all
}

func (o *Options) peerGroups(prefix string) (all []string) {
	for _, p := range o.Peers {
		all = append(all, prefix+p.name)
	}
	return all
}

// runPeer measures a peer on a run's topics.
func (t *Throughput) runPeer(ctx context.Context, adm *kadm.Client, o Options, prefix string, p Peer) error {
	ctx, cancel := context.WithTimeout(ctx, peerLimit)
	defer cancel()
	if err := createTopics(ctx, adm, o.Partitions, p.topics(prefix)...); err != nil {
		return err
	}
	c, err := StartProcess("bench "+p.name, p.program, p.env, "",
		strings.Join(o.Kafka.Brokers, ","), prefix, filepath.Join(o.Dir, p.name))
	if err != nil {
		return err
	}
	err = p.await(ctx, adm, o, c, prefix, t.Events)
	if err == nil && slices.Contains(p.outputs, windowsTopic) {
		var hash string
		hash, err = awaitWindows(ctx, o, c, prefix+p.name+"-"+windowsTopic)
		err = cmp.Or(err, t.checkWindows(hash))
	}
	cpu, _, stopErr := c.Stop()
	if err != nil {
		return errors.Join(fmt.Errorf("running the peer: %w; last output:\n%s", err, c.log), stopErr)
	}
	t.Peers = append(t.Peers, PeerResult{p, cpu}) // ignore stopErr: Java programs exit with an error status on SIGTERM
	if p.verify == nil {
		return nil
	}
	return p.verify(t, ctx, o, prefix+p.name+"-")
}

// await waits until the peer has committed all of its input, including its internal topics, and all of its output.
// Flink commits the two separately.
func (p Peer) await(ctx context.Context, adm *kadm.Client, o Options, c *Child, prefix string, events int) error {
	for quiet := 0; quiet < settledLooks; {
		if err := c.Check(); err != nil {
			return err
		}
		done, left, err := Progress(ctx, adm, prefix+p.name)
		if err == nil && done >= int64(events) && left == 0 && allCommitted(ctx, adm, p.topics(prefix)) {
			quiet++
		} else {
			quiet = 0
		}
		o.Progress(p.name, int(done), events)
		if !retry.Pause(ctx, sampleEvery) {
			return ctx.Err()
		}
	}
	return nil
}

// allCommitted reports whether the topics are known to have no open transaction.
func allCommitted(ctx context.Context, adm *kadm.Client, topics []string) bool {
	committed, err1 := adm.ListCommittedOffsets(ctx, topics...)
	ends, err2 := adm.ListEndOffsets(ctx, topics...)
	all := errors.Join(err1, err2, committed.Error(), ends.Error()) == nil
	ends.Each(func(end kadm.ListedOffset) {
		at, _ := committed.Lookup(end.Topic, end.Partition)
		all = all && at.Offset == end.Offset
	})
	return all
}

// verifyPeer compares a peer's orders, sums and alerts with weir's. .ci/flink/Peer.java describes the records.
func (t *Throughput) verifyPeer(ctx context.Context, o Options, topicPrefix string) error {
	orders, err1 := readTable(ctx, o.Kafka, topicPrefix+"orders")
	sums, err2 := readTable(ctx, o.Kafka, topicPrefix+"sums")
	alerts, err3 := readTable(ctx, o.Kafka, topicPrefix+"alerts")
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	var sumLines, alertLines []string
	for key, value := range sums {
		sumLines = append(sumLines, key+","+string(value)+"\n")
	}
	for key := range alerts {
		alertLines = append(alertLines, key+"\n")
	}
	sumsHash, alertsHash := hashOf(sumLines), hashOf(alertLines)
	if len(orders) != t.OrderRows || sumsHash != t.sumsHash || o.Fraud && alertsHash != t.alertsHash {
		return fmt.Errorf("wrong result: order_rows=%d agg_rows=%d agg_sha=%s alerts=%d alerts_sha=%s, "+
			"but weir has order_rows=%d %s",
			len(orders), len(sums), sumsHash, len(alerts), alertsHash, t.OrderRows, t.Facts)
	}
	return nil
}
