package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology"
)

const (
	pausesEvery   = 20 * time.Millisecond // bounds the error of a pause
	ordersPerLook = 20                    // so that each partition has something to commit
	calmLooks     = 250                   // before and after each move of partitions
)

// takeover keeps orders coming while partitions move, and watches the commits of group orders.
type takeover struct {
	cl      *kgo.Client
	prefix  string
	orders  *workload
	next    int // order
	commits map[int32]commit
	longest time.Duration // that a partition had no commit
}

// commit is a partition's position, and when it was first seen.
type commit struct {
	offset int64
	at     time.Time
}

// runTakeover replaces an instance that has processed the backlog: a second one joins, then the first stops. It returns
// the longest pause of any partition.
func runTakeover(
	ctx context.Context, cl *kgo.Client, o Options, prefix string, first *child,
) (_ time.Duration, err error) {
	t := takeover{cl: cl, prefix: prefix, orders: newWorkload(), next: o.Orders, commits: map[int32]commit{}}
	if err := t.watch(ctx, o, first); err != nil {
		return 0, err
	}
	t.longest = 0 // the backlog's last transactions were long
	listens, err := o.listens()
	if err != nil {
		return 0, err
	}
	second, err := o.start(prefix, listens)
	defer func() { err = errors.Join(err, second.stop()) }()
	if err != nil {
		return 0, err
	}
	if err := t.watch(ctx, o, first, second[0]); err != nil {
		return 0, err
	}
	first.terminate()
	err = t.watch(ctx, o, second[0])
	return t.longest, err
}

// watch goes on until the instances have had equal shares of all partitions for a while.
func (t *takeover) watch(ctx context.Context, o Options, instances ...*child) error {
	ctx, cancel := context.WithTimeout(ctx, sharedAfter)
	defer cancel()
	for all := children(instances); ; {
		isShared := all.evenly(ctx, o.allPartitions())
		for range calmLooks {
			if err := errors.Join(t.look(ctx), all.check(), wait(ctx, pausesEvery)); err != nil {
				return fmt.Errorf("waiting for %d instances to share the partitions: %w", len(all), err)
			}
		}
		if isShared {
			return nil
		}
	}
}

// look sends some orders, and notes which partitions have committed.
func (t *takeover) look(ctx context.Context) error {
	topic, records := topicsOf(t.prefix)[0], make([]*kgo.Record, ordersPerLook)
	for i := range records {
		r := t.orders.nthOrder(t.next)
		records[i] = &kgo.Record{Topic: topic, Key: []byte(r.key), Value: []byte(r.value)}
		t.next++
	}
	if err := t.cl.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	offsets, err := kadm.NewClient(t.cl).FetchOffsets(ctx, t.prefix+topology.GroupOrders)
	now := time.Now()
	for _, last := range t.commits {
		t.longest = max(t.longest, now.Sub(last.at))
	}
	for partition, committed := range offsets[topic] {
		if committed.At > t.commits[partition].offset {
			t.commits[partition] = commit{committed.At, now}
		}
	}
	return err
}
