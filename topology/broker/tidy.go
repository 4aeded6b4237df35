package broker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// groupMemory is how long a group without members still counts as a reader: a restart is no reason to lose its input.
	groupMemory = time.Hour
	// backlogWarning is how many times its bound a stream may hold before unread data is reported, at most once in
	// backlogWarningEvery.
	backlogWarning      = 8
	backlogWarningEvery = 10 * time.Minute
)

// tidier keeps memory and disk bounded while the broker serves: streams by retention, tables by compaction.
type tidier struct {
	cfg      Config
	cluster  *kfake.Cluster
	handlers *handlers
	opts     []kgo.Opt
	cl       *kgo.Client
	adm      *kadm.Client
	log      *slog.Logger
	cancel   context.CancelFunc
	done     sync.WaitGroup

	readers map[string]*readers // groups that count
	always  sync.Map            // groups that also count after long without members, with their topics
	tables  *partitionFile[tableState]
	ends    map[partition][]tableEnd // of the last TableLag, the oldest first
	warned  map[string]time.Time     // topics by when their backlog was last reported
	state   *stateLogs
	journal *journal

	producers *producers
	maxNewer  int

	purges  chan *purge // whose tables are to be compacted
	blanked time.Time   // when the streams were last purged
}

// readers is a group: when it last had members, and the topics that they read.
type readers struct {
	live   time.Time
	topics map[string]bool
}

type partition struct {
	topic string
	id    int32
}

type dialer = func(ctx context.Context, network, host string) (net.Conn, error)

func startTidier(cfg Config, h *handlers, state *stateLogs, j *journal, dial dialer) (*tidier, error) {
	t := &tidier{
		cfg: cfg, cluster: h.cluster, handlers: h, log: cfg.Logger,
		readers: map[string]*readers{}, tables: openTableStates(h.cluster, cfg.DataDir, cfg.Logger), ends: map[partition][]tableEnd{}, warned: map[string]time.Time{},
		state: state, journal: j, producers: watchProducers(h), maxNewer: maxNewer,
	}
	t.opts = []kgo.Opt{
		kgo.SeedBrokers("embedded"), // dial does not look at addresses
		kgo.ClientID("weir-broker"),
		kgo.DisableFetchSessions(),
		kgo.DisableClientMetrics(),
		kgo.Dialer(dial),
	}
	var err error
	if t.cl, err = kgo.NewClient(t.opts...); err != nil {
		return nil, err
	}
	t.adm = kadm.NewClient(t.cl)
	t.watchPurges()
	t.watchReplacements()
	ctx, cancel := context.WithCancel(context.Background())
	t.cancel = cancel
	t.done.Go(func() { t.run(ctx) })
	return t, nil
}

func (t *tidier) stop() {
	t.cancel()
	t.done.Wait()
	t.cl.Close()
}

func (t *tidier) run(ctx context.Context) {
	tick := time.NewTicker(t.cfg.TidyEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case p := <-t.purges:
			p.err = t.compactNow(ctx, p.topic, p.erased)
			close(p.compacted)
		case <-tick.C:
			if err := t.tidy(ctx); err != nil && ctx.Err() == nil {
				t.log.Warn("embedded broker: retention or compaction failed; retrying", "error", err, "in", t.cfg.TidyEvery)
			}
		}
	}
}

// tidy looks at every topic once.
func (t *tidier) tidy(ctx context.Context) error {
	topics, err := t.adm.ListTopics(ctx)
	if err != nil {
		return fmt.Errorf("list topics: %w", err)
	}
	unread, err := t.unread(ctx)
	if err != nil {
		return fmt.Errorf("fetch group offsets: %w", err)
	}
	errs := []error{t.state.fit(ctx, t.adm), t.producers.tidy(ctx)}
	for _, name := range topics.Names() {
		info := t.cluster.TopicInfo(name)
		if info == nil || t.isDelivered(name) && isTable(info) || isAmong(name, t.cfg.Kept) {
			continue // deleted meanwhile, or to be left as it is
		}
		if isTable(info) {
			err = errors.Join(t.compactTopic(ctx, name), t.expireRows(ctx, name, info.Configs, unread))
		} else {
			err = t.trimTopic(ctx, name, info.Configs, unread)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("topic %s: %w", name, err))
		}
	}
	return errors.Join(append(errs, t.blankStreams(ctx, topics.Names()))...)
}

func isTable(topic *kfake.TopicInfo) bool {
	policy := topic.Configs["cleanup.policy"]
	return policy != nil && strings.Contains(*policy, "compact")
}

// isDelivered reports whether a topic is one of Config.Delivered.
func (t *tidier) isDelivered(topic string) bool { return isAmong(topic, t.cfg.Delivered) }

// isAmong reports whether a topic has one of the names, with any prefix.
func isAmong(topic string, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(topic, name) })
}

// expireRows applies the retention time of a table that has one, and whose policy is compact,delete.
func (t *tidier) expireRows(ctx context.Context, topic string, configs map[string]*string, unread kadm.Offsets) error {
	keep := configs["retention.ms"]
	if keep == nil || !strings.Contains(*configs["cleanup.policy"], "delete") {
		return nil
	}
	return t.trimTopic(ctx, topic, map[string]*string{"retention.ms": keep, "retention.bytes": new("-1")}, unread)
}

// trimTopic removes what is too old or too much and was read.
func (t *tidier) trimTopic(ctx context.Context, topic string, configs map[string]*string, unread kadm.Offsets) error {
	keep := time.Duration(bound(configs["retention.ms"], t.cfg.Retention.Milliseconds())) * time.Millisecond
	keepBytes := bound(configs["retention.bytes"], t.cfg.RetentionBytes)
	// If nothing is young, kadm returns the ends from a second request. They may include records that have just arrived.
	before := t.cluster.PartitionInfos(topic)
	if !slices.ContainsFunc(before, func(p *kfake.PartitionInfo) bool { return p.HighWatermark-p.LogStartOffset > 1 }) {
		return nil // the last record always stays, so a request would be in vain
	}
	var young kadm.ListedOffsets
	if keep > 0 {
		var err error
		if young, err = t.adm.ListOffsetsAfterMilli(ctx, time.Now().Add(-keep).UnixMilli(), topic); err != nil {
			return fmt.Errorf("list offsets by time: %w", err)
		}
	}
	cut := kadm.Offsets{}
	for _, p := range before {
		if p.HighWatermark == p.LogStartOffset {
			continue
		}
		to := p.LogStartOffset
		if o, ok := young.Lookup(topic, p.Partition); ok && o.Err == nil {
			if to = max(to, o.Offset); o.Offset < 0 || to > p.HighWatermark {
				to = p.HighWatermark // nothing is young enough
			}
		}
		if keepBytes >= 0 && p.NumBytes > keepBytes {
			// Offsets are taken to be equally large, which the next look corrects.
			span := float64(p.HighWatermark-p.LogStartOffset) * (1 - float64(keepBytes)/float64(p.NumBytes))
			to = max(to, p.LogStartOffset+int64(span))
		}
		if at, ok := unread.Lookup(topic, p.Partition); ok && at.At < to {
			to = at.At
			t.warnBacklog(topic, p, keepBytes)
		}
		// The last batch always stays: a log without a file would start again at offset 0.
		if to = min(to, p.LastStableOffset, p.HighWatermark-1); to > p.LogStartOffset {
			cut.Add(kadm.Offset{Topic: topic, Partition: p.Partition, At: to, LeaderEpoch: -1})
		}
	}
	return t.deleteRecords(ctx, cut)
}

func (t *tidier) deleteRecords(ctx context.Context, upTo kadm.Offsets) error {
	if len(upTo) == 0 {
		return nil
	}
	rs, err := t.adm.DeleteRecords(ctx, upTo)
	if err == nil {
		err = rs.Error()
	}
	if err != nil {
		return fmt.Errorf("delete records: %w", err)
	}
	return nil
}

func bound(config *string, or int64) int64 {
	if config == nil {
		return or
	}
	n, err := strconv.ParseInt(*config, 10, 64)
	if err != nil {
		return or
	}
	return min(n, math.MaxInt64/int64(time.Millisecond))
}

func (t *tidier) warnBacklog(topic string, p *kfake.PartitionInfo, keepBytes int64) {
	if keepBytes < 0 || p.NumBytes < backlogWarning*keepBytes || time.Since(t.warned[topic]) < backlogWarningEvery {
		return
	}
	t.warned[topic] = time.Now()
	t.log.Warn("embedded broker: stream is far over its size limit because a group is lagging; "+
		"unread records are kept",
		"topic", topic, "partition", p.Partition, "bytes", p.NumBytes, "bound", keepBytes)
}

func (t *tidier) isAlways(group string) bool {
	_, ok := t.always.Load(group)
	return ok
}

// unread returns for each partition the first offset that some live group has not read. A group is live while it has
// members, and for groupMemory after, or always; what it subscribes to and never committed, it has not read at all.
func (t *tidier) unread(ctx context.Context) (kadm.Offsets, error) {
	groups, err := t.adm.ListGroups(ctx)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	var live, members []string
	for _, g := range groups.Sorted() {
		r := t.readers[g.Group]
		if r == nil { // one that is new to this process was live a moment ago, for all that is known
			r = &readers{live: now, topics: map[string]bool{}}
			t.readers[g.Group] = r
		}
		if g.State != "Empty" && g.State != "Dead" {
			r.live = now
			members = append(members, g.Group)
		}
		if t.isAlways(g.Group) || now.Sub(r.live) <= groupMemory {
			live = append(live, g.Group)
		}
	}
	maps.DeleteFunc(t.readers, func(g string, _ *readers) bool { _, ok := groups[g]; return !ok })
	if len(members) > 0 {
		described, err := t.adm.DescribeGroups(ctx, members...)
		if err != nil {
			return nil, err
		}
		for _, g := range described {
			for topic := range g.AssignedPartitions() {
				t.readers[g.Group].topics[topic] = true
			}
		}
	}
	unread := kadm.Offsets{}
	lower := func(topic string, p int32, at int64) {
		if old, ok := unread.Lookup(topic, p); !ok || at < old.At {
			unread.Delete(topic, p) // Add never lowers an offset
			unread.Add(kadm.Offset{Topic: topic, Partition: p, At: at, LeaderEpoch: -1})
		}
	}
	var committed kadm.FetchOffsetsResponses
	if len(live) > 0 {
		committed = t.adm.FetchManyOffsets(ctx, live...)
	}
	// A group hasn't read a partition of its topics for which it has no offset.
	keepUncommitted := func(group string, topics []string) {
		for _, topic := range topics {
			for _, p := range t.cluster.PartitionInfos(topic) {
				if o, ok := committed[group].Fetched.Lookup(topic, p.Partition); !ok || o.At < 0 {
					lower(topic, p.Partition, 0)
				}
			}
		}
	}
	for group, topics := range t.always.Range {
		keepUncommitted(group.(string), topics.([]string))
	}
	for _, r := range committed {
		if errors.Is(r.Err, kerr.GroupIDNotFound) {
			continue // deleted meanwhile
		}
		if r.Err != nil {
			return nil, fmt.Errorf("group %s: %w", r.Group, r.Err)
		}
		for topic, ps := range r.Fetched {
			if t.isAlways(r.Group) { // it reads partitions that were added while it waits, too
				t.readers[r.Group].topics[topic] = true
			}
			for p, o := range ps {
				if o.Err == nil && o.At >= 0 {
					lower(topic, p, o.At)
				}
			}
		}
		keepUncommitted(r.Group, slices.Collect(maps.Keys(t.readers[r.Group].topics)))
	}
	return unread, nil
}
