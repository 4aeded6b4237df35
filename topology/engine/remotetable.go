package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"weir/topology/remote"
)

// ErrUnreachable means that a read of a remote table failed, because no instance answers for the partition.
var ErrUnreachable = errors.New("no weir process instance answers")

// A remoteTable is a view's access to a table that it doesn't copy. It reads rows from the group's instances, and
// follows the changelog only to learn what changes:
//
//	instance ─► changelog ─► view: which keys changed, and the newest rows
//	    └───── other rows, on request ─────┘
type remoteTable struct {
	name       string
	cacheBytes int  // for all partitions together
	isPolled   bool // see remotepoll.go
	polling    sync.Mutex
	instances  *instances
	topics     *topicManager
	log        *slog.Logger

	ctx     context.Context
	stop    context.CancelFunc
	working sync.WaitGroup

	unreachable atomic.Int32 // partitions that no instance answers for at the moment
	unconfirmed atomic.Int32 // partitions that no instance has ever answered for

	mu       sync.Mutex
	stores   map[int32]*remoteStore
	warnedAt time.Time
}

func openRemoteTable(cfg ViewConfig, name string, log *slog.Logger) (*remoteTable, error) {
	topics, err := newTopicManager(cfg.Kafka)
	if err != nil {
		return nil, err
	}
	t := &remoteTable{name: name, cacheBytes: cmp.Or(cfg.CacheBytes, MostCache), instances: newInstances(cfg.Remote),
		isPolled: cfg.Polled, topics: topics, log: log, stores: map[int32]*remoteStore{}}
	t.ctx, t.stop = context.WithCancel(context.Background())
	t.working.Go(func() { t.instances.follow(t.ctx, topics.adm, strings.TrimSuffix(name, "-table")) })
	return t, nil
}

// Close ends all reads and background work.
func (t *remoteTable) Close() error {
	t.mu.Lock()
	t.stop()
	t.mu.Unlock()
	t.working.Wait()
	return t.topics.Close()
}

// open returns the storage for one partition. It starts at the end of the changelog, so it is ready in the same time
// however large the table is.
func (t *remoteTable) open(partition int32) (*remoteStore, error) {
	identity, _, err := t.topics.identity(t.name)
	if err != nil {
		return nil, err
	}
	partitions, err := t.topics.Partitions(t.name)
	if err != nil {
		return nil, err
	}
	end, err := t.topics.lookUp(t.name, partition, t.topics.adm.ListCommittedOffsets)
	if err != nil {
		return nil, err
	}
	s := newRemoteStore(t, partition, originName(identity), end-1, t.cacheBytes/len(partitions))
	t.mu.Lock()
	t.stores[partition] = s
	t.mu.Unlock()
	t.unconfirmed.Add(1)
	t.probe(s, func() { t.unconfirmed.Add(-1) })
	return s, nil
}

// ask completes a query with the partition's position, and sends it. After a failure, further queries for the partition
// fail at once until an instance answers again, so that a request for many rows doesn't wait for each of them.
func (t *remoteTable) ask(s *remoteStore, q remote.Query) (remote.Answer, error) {
	if !s.isUnreachable.Load() {
		a, err := t.instances.ask(t.ctx, s.position(q))
		if err == nil {
			return a, nil
		}
		t.warn(s, err)
		t.probe(s, func() {})
	}
	return remote.Answer{}, fmt.Errorf("%w for partition %d", ErrUnreachable, s.partition)
}

// probe marks a partition as unreachable, and asks for it in the background until an instance answers.
func (t *remoteTable) probe(s *remoteStore, answered func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ctx.Err() != nil || s.isUnreachable.Swap(true) {
		return
	}
	t.unreachable.Add(1)
	t.working.Go(func() {
		for t.ctx.Err() == nil {
			_, err := t.instances.ask(t.ctx, s.position(remote.Query{Key: MarksKey}))
			if err != nil {
				t.warn(s, err)
				continue
			}
			s.isUnreachable.Store(false)
			t.unreachable.Add(-1)
			answered()
			return
		}
	})
}

// warn logs why a partition is unreachable, at most once a minute for the table. Only the log names addresses, since
// errors also reach the API's users.
func (t *remoteTable) warn(s *remoteStore, why error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ctx.Err() == nil && time.Since(t.warnedAt) > warnAgainAfter {
		t.warnedAt = time.Now()
		t.log.Warn("no instance answers for a partition; retrying", "partition", s.partition,
			"error", strings.ReplaceAll(why.Error(), "\n", "; "))
	}
}

// partitions returns the open partitions, in order.
func (t *remoteTable) partitions() []*remoteStore {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.SortedFunc(maps.Values(t.stores), func(a, b *remoteStore) int {
		return cmp.Compare(a.partition, b.partition)
	})
}

func (t *remoteTable) store(partition int32) (*remoteStore, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if s := t.stores[partition]; s != nil {
		return s, nil
	}
	return nil, fmt.Errorf("%w for partition %d yet", ErrUnreachable, partition)
}

// page returns the rows in a query's range from one partition.
func (t *remoteTable) page(partition int32, q remote.Query) (rows []remote.Row, err error) {
	s, err := t.store(partition)
	if err != nil {
		return nil, err
	}
	return t.read(s, q)
}

// read returns all rows that a query asks for, which can take several answers.
func (t *remoteTable) read(s *remoteStore, q remote.Query) (rows []remote.Row, err error) {
	for {
		a, err := t.ask(s, q)
		if err != nil {
			return nil, err
		}
		if rows = append(rows, a.Rows...); !a.More {
			return rows, nil
		}
		q.Key, q.Limit = rows[len(rows)-1].Key+"\x00", q.Limit-len(a.Rows)
	}
}

// pages returns the rows in a query's range from all partitions.
func (t *remoteTable) pages(q remote.Query) ([]remote.Row, error) {
	if q.Limit <= 0 {
		return nil, nil
	}
	rows, err := t.readAll(t.partitions(), q)
	return slices.Concat(rows...), err
}

// readAll runs the same query on several partitions, usually with one call per instance. If some partitions fail, it
// still returns the rows of the others.
func (t *remoteTable) readAll(stores []*remoteStore, q remote.Query) ([][]remote.Row, error) {
	rows, errs := t.readEach(stores, slices.Repeat([]remote.Query{q}, len(stores)))
	return rows, cmp.Or(errs...)
}

// readEach is like readAll, with a query and an error for each of the partitions. These may repeat.
func (t *remoteTable) readEach(stores []*remoteStore, queries []remote.Query) ([][]remote.Row, []error) {
	together := map[int]remote.Query{}
	for i, s := range stores {
		if !s.isUnreachable.Load() {
			together[i] = s.position(queries[i])
		}
	}
	answers := t.instances.askTogether(t.ctx, together)
	rows, errs := make([][]remote.Row, len(stores)), make([]error, len(stores))
	var retries sync.WaitGroup
	for i, s := range stores {
		if a, ok := answers[i]; ok && !a.More {
			rows[i] = a.Rows
			continue
		}
		retries.Go(func() { rows[i], errs[i] = t.read(s, queries[i]) })
	}
	retries.Wait()
	return rows, errs
}

// remote returns the table if its view reads it from the group's instances, and otherwise nil.
func (c *Copies) remote(table string) *remoteTable {
	if c == nil {
		return nil
	}
	found, _ := c.remotes.Load(table)
	t, _ := found.(*remoteTable)
	return t
}

// IsRemote reports whether the table's view reads it from the group's instances.
func (c *Copies) IsRemote(table string) bool { return c.remote(table) != nil }

// Unreachable returns for how many partitions of a remote table no instance answers at the moment, and for how many
// none has answered since the view started. Both are 0 for a local table.
func (c *Copies) Unreachable(table string) (now, sinceStart int) {
	t := c.remote(table)
	if t == nil {
		return 0, 0
	}
	return int(t.unreachable.Load()), int(t.unconfirmed.Load())
}

// Rows reads a key's row in each of the given partitions. A row is nil where there is none, or where the read failed.
func (c *Copies) Rows(table string, partitions []int32, key string) (rows [][]byte, err error) {
	rows = make([][]byte, len(partitions))
	t := c.remote(table)
	if t == nil {
		for i, p := range partitions {
			if rows[i], err = c.Row(table, p, key); err != nil {
				break
			}
		}
		return rows, err
	}
	stores := slices.DeleteFunc(t.partitions(), func(s *remoteStore) bool {
		return !slices.Contains(partitions, s.partition)
	})
	found, err := t.readAll(stores, remote.Query{Key: key})
	for i, s := range stores {
		rows[slices.Index(partitions, s.partition)] = valueOf(found[i])
	}
	return rows, err
}

// valueOf returns the value in the answer to a query for one key, or nil if the key has no row.
func valueOf(rows []remote.Row) []byte {
	switch {
	case len(rows) == 0:
		return nil
	case rows[0].Value == nil: // gob decodes an empty slice as nil
		return []byte{}
	}
	return rows[0].Value
}
