// Package status tells how an installation does: its groups and how far behind they are, the ways between them, and whether
// this process is ready.
//
// Requests for verdicts share their wait. One poller follows the groups' offsets from the source topics to this
// server's copies, and only while a request is waiting.
package status

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/internal/domain/metric"
	"weir/internal/domain/rule"
	"weir/internal/event"
	"weir/processors/aliases"
	"weir/processors/metrics"
	"weir/processors/orders"
	"weir/topology"
	"weir/topology/engine"
	"weir/views/faults/flow"
	"weir/views/query"
	"weir/views/tables"
)

// Config is what a Source asks. Now is the clock; nil: time.Now.
type Config struct {
	Admin     *kadm.Client
	Client    *kgo.Client                 // the one that Admin uses
	Ping      func(context.Context) error // whether any broker answers
	Names     topology.Names
	Graph     topology.Graph
	Views     *tables.Views
	Rows      RowReader           // of the orders table, for the watermarks of its sources
	Registry  prometheus.Gatherer // of this process, for the websocket; nil: it is not told
	Receivers []string            // of webhooks
	Warnings  []string            // about the cluster
	Hurry     *engine.Hurry       // of the groups in this process; may be nil
	Rules     *rule.Current       // nil if fraud detection is off
	Metrics   *metric.Current     // may be nil
	Now       func() time.Time
	IsMuted   bool
	Probes    Probes // may be set until the first request
	// OnSample, if set, gets each status that Follow fetches, so that a history of it needs no further requests.
	OnSample func(*Status)
}

// Source asks the cluster about the groups and the views about exact counts. However many ask it, it asks Kafka once a
// second at most: what it found last is the answer for all who come within that second, also if it was an error.
type Source struct {
	Config

	turn chan struct{} // of who may ask Kafka: one at a time

	isMeasured atomic.Bool // measureAtStart has ended

	mu      sync.Mutex
	last    Status
	lastErr error
	lastAt  time.Time
	lags    []LagPoint
	away    string // why Kafka cannot be reached; "": it can

	observed observed

	ordersCountedAt, metricsCountedAt time.Time // see CountedAt

	history flow.History // with the fields below only touched by whoever has the turn
	delays  delays
	watch   watch
	members map[string]map[string]bool
	changes []GroupChange
	begun   map[behindKey]int64 // how far behind a partition was when it was first seen so

	waiters, deciders, counters, readers waiters

	within time.Duration // the cluster has to answer
}

var _ StatusSource = (*Source)(nil)

// RowReader reads one partition of a table's copy; nil without an error where there is no such row.
type RowReader interface {
	Row(table string, partition int32, key string) ([]byte, error)
}

// statusTimeout bounds how long a request for the status waits for the cluster; statusEvery how often the cluster is asked.
const (
	statusTimeout = 5 * time.Second
	statusEvery   = time.Second
)

// New is a source that has asked nothing yet.
func New(c Config) *Source {
	if c.Now == nil {
		c.Now = time.Now
	}
	return &Source{Config: c, turn: make(chan struct{}, 1), members: map[string]map[string]bool{}, begun: map[behindKey]int64{},
		within: statusTimeout}
}

// Status implements StatusSource. The result has its faults even if there is an error.
func (s *Source) Status(ctx context.Context) (Status, error) {
	st, err := s.cached(ctx)
	st.Faults = s.allFaults()
	return st, err
}

func (s *Source) cached(ctx context.Context) (Status, error) {
	if st, err, ok := s.recent(); ok {
		return st, err
	}
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return Status{}, ctx.Err()
	}
	if st, err, ok := s.recent(); ok { // somebody asked while this request waited
		return st, err
	}
	ask, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.within) // others wait for the same answer
	defer cancel()
	st, found, err := s.ask(ask)
	st.Unjudged = s.findUnjudged(&st, err)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last, s.lastErr, s.lastAt, s.observed = st, err, s.Now(), found
	return st, err
}

func (s *Source) recent() (Status, error, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last, s.lastErr, !s.lastAt.IsZero() && s.Now().Sub(s.lastAt) < statusEvery
}

func (s *Source) ask(ctx context.Context) (Status, observed, error) {
	st := Status{Groups: []GroupStatus{}, Counters: map[string]int64{}, Edges: []EdgeStatus{}, Webhooks: []WebhookStatus{}, Warnings: s.Warnings}
	groups := groupViews(s.Views)
	asked, err := s.sample(ctx, groups)
	if err != nil {
		s.watch.emptySince, s.watch.tables = nil, nil // instances and copies need time to come back after an outage
		return st, observed{}, err
	}
	for _, g := range groups {
		name := s.Names.In(g.name)
		group := s.groupStatus(g.name, asked.lags[name])
		group.Counters = g.view.Counters()
		if at := g.view.Progress().Watermark.Time(); at.Unix() > 0 {
			group.Watermark = &at
		}
		for name, n := range group.Counters {
			st.Counters[name] += n
		}
		st.Groups = append(st.Groups, group)
		s.noteMembers(g.name, asked)
	}
	for _, name := range s.intake() {
		group := s.groupStatus(name, asked.lags[s.Names.In(name)])
		group.Counters = map[string]int64{}
		st.Groups = append(st.Groups, group)
		s.noteMembers(name, asked)
	}
	for _, t := range s.Views.Tables() {
		if t.Group.Runs != topology.WithAliases {
			st.Tables = append(st.Tables,
				TableStatus{Name: t.Group.Table(), Meta: t.Progress().Meta(), Missing: t.Missing()})
		}
	}
	st.Warnings = append(s.rebuildWarnings(), st.Warnings...)
	if facts := s.Views.Facts.Status(); !facts.ClickHouse {
		st.Facts = new(FactsStatus(facts))
	}
	st.Orphans = st.Counters[orders.CounterWaiting]
	st.Strays = st.Counters[aliases.CounterWaiting]
	st.Duplicates = st.Counters[orders.CounterDuplicates]
	st.Dead = st.Counters[event.CounterDeadLetters]
	st.Late = st.Counters[metrics.CounterLate]
	st.Missed = engine.Missed(st.Counters)
	st.Misplaced = st.Counters[engine.CounterMisplaced]
	st.Edges = s.edges(st.Groups)
	st.Sources = s.sources()
	withWatermarks(st.Groups[0].Partitions, st.Sources)
	st.Recoveries = s.recoveries(st.Groups, groups)
	st.Changes = append([]GroupChange{}, s.changes...)
	for _, r := range s.Receivers {
		st.Webhooks = append(st.Webhooks, s.webhookStatus(r, asked.lags[s.webhookGroup(r)]))
	}
	st.Live = s.live(asked)
	st.Measured = Measured{At: &asked.at, Over: s.history.Over().Seconds()}
	st.OpenTransactions = s.watch.transactions.Lasting(asked.at)
	return st, s.observe(ctx, asked, groups, st.OpenTransactions), nil
}

// groupView is a group with the view of its table.
type groupView struct {
	name string
	view interface {
		Counters() map[string]int64
		Damaged() int
		Missing() bool
		Progress() query.Progress
		Partitions() ([]tables.PartitionState, error)
		NoteEnds(ends []int64)
		NoteCaughtUp(at time.Time)
		NoteWaiting(records int64)
	}
	table string
}

// groupViews returns the installation's groups. Optional groups are left out while their table doesn't exist.
func groupViews(v *tables.Views) (all []groupView) {
	for _, t := range v.Tables() {
		if t.Group.Runs == topology.Always || !t.Missing() {
			all = append(all, groupView{t.Group.Name, t, t.Group.Table()})
		}
	}
	return all
}

// asked is one answer of the cluster.
type asked struct {
	at      time.Time
	lags    kadm.DescribedGroupLags
	metrics map[string]float64 // of this process
}

// sample asks the cluster: what the groups have committed, who is in them, and what every topic ends with. Three kinds of requests,
// however many partitions there are.
func (s *Source) sample(ctx context.Context, groups []groupView) (*asked, error) {
	var names []string
	for _, g := range groups {
		names = append(names, s.Names.In(g.name))
	}
	for _, name := range s.intake() {
		names = append(names, s.Names.In(name))
	}
	for _, r := range s.Receivers {
		names = append(names, s.webhookGroup(r))
	}
	askedAt := withFraction(s.Now())
	lags, err := s.Admin.Lag(ctx, names...)
	if err != nil {
		return nil, fmt.Errorf("fetching consumer group lag: %w", err)
	}
	s.watch.transactions.Exclude(ctx, s.Admin, s.Graph, lags, askedAt)
	var topics []string
	for _, t := range s.Graph.Topics {
		if t.Name != s.Names.In(topology.Archive) { // older ACLs don't cover it, which would fail the whole request
			topics = append(topics, t.Name)
		}
	}
	ends, err := s.Admin.ListEndOffsets(ctx, topics...)
	if err != nil {
		return nil, fmt.Errorf("fetching end offsets: %w", err)
	}
	a := &asked{at: s.Now(), lags: lags, metrics: gathered(s.Registry)}
	sample := flow.Sample{At: a.at, AskedAt: askedAt, Offsets: map[flow.Key][]int64{}, Counts: a.metrics}
	ends.Each(func(o kadm.ListedOffset) {
		switch {
		case o.Err == nil:
			sample.Set(flow.Key{Topic: o.Topic}, o.Partition, o.Offset)
		case o.Partition >= 0:
			sample.Set(flow.Key{Topic: o.Topic}, o.Partition, -1)
		}
	})
	NoteLags(&sample, lags)
	sample.ReadableAt = s.watch.transactions.ReadableAt()
	for _, g := range groups {
		s.sampleCopy(&sample, s.Names.In(g.table), g)
		for name, n := range g.view.Counters() {
			sample.Counts[g.name+" "+name] = float64(n)
		}
	}
	s.history.Add(sample)
	s.updateViews(&sample, groups)
	return a, nil
}

// NoteLags notes what groups have committed, and where the topics that they read end.
func NoteLags(sample *flow.Sample, lags kadm.DescribedGroupLags) {
	for group, lag := range lags {
		for topic, byPartition := range lag.Lag {
			for p, m := range byPartition {
				if m.End.Err == nil {
					sample.Set(flow.Key{Topic: topic}, p, m.End.Offset) // beside the commit, so that the two fit
				}
				if m.Err == nil {
					sample.Set(flow.Key{Group: group, Topic: topic}, p, m.Commit.At)
				}
			}
		}
	}
}

// sampleCopy notes how far this server has read a table.
func (s *Source) sampleCopy(sample *flow.Sample, table string, g groupView) {
	states, err := g.view.Partitions()
	if err != nil {
		return // readiness says why
	}
	for _, p := range states {
		sample.Set(flow.Key{Group: copyOf, Topic: table}, p.Partition, p.Next)
	}
}

// copyOf stands for a group where this server itself reads a table.
const copyOf = "\x00copy"
