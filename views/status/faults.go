package status

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"weir/internal/domain/access"
	"weir/topology"
	"weir/topology/client"
	"weir/views/faults"
	"weir/views/route"
)

// Probes tell a Source how the rest of its view server is doing. Each may be nil, and none may block.
type Probes struct {
	Reporter          *faults.Reporter
	Tasks             func() []route.TaskStatus
	IsDiskFull        func() bool
	HasWrongKey       func() bool
	Restoration       func() access.Restoration
	AreStatusesBehind func() bool
	FailingDuty       func() string         // the leader's duty that has kept failing here, or ""
	Outputs           func() []faults.Fault // of the groups in this process
	Leads             func() bool           // whether this server is elected to record risk statuses
}

const (
	// faultAfter is how long a group may be empty, or a table may fail, before that is a fault.
	faultAfter = 15 * time.Second
	// retryWithin is the longest time between two errors of a table that keeps failing.
	retryWithin = 20 * time.Second
	// electionEvery is how often a server that doesn't lead checks that another one does.
	electionEvery = 15 * time.Second
)

// episode is a series of failures. A table that fails is opened again and again, and looks healthy in between.
type episode struct{ first, last time.Time }

// note takes one observation, and reports whether the failures have lasted long enough to be a fault.
func (e *episode) note(hasFailed bool, now time.Time) bool {
	if now.Sub(e.last) > retryWithin {
		*e = episode{}
	}
	if hasFailed {
		if e.last = now; e.first.IsZero() {
			e.first = now
		}
	}
	return e.last.Sub(e.first) >= faultAfter
}

// watch remembers since when things have been wrong. Only the caller that has the turn may use it.
type watch struct {
	transactions faults.Transactions
	emptySince   map[string]time.Time
	tables       map[string]episode

	leaderCheckedAt, leaderlessSince time.Time
}

// observed is what the latest look at Kafka and the tables found.
type observed struct {
	cluster faults.Cluster
	faults  []faults.Fault
}

// unnamedServer stands in for the name of a view server that has no Reporter.
const unnamedServer = "this machine"

func (s *Source) serverName() string {
	if s.Probes.Reporter == nil {
		return unnamedServer
	}
	return s.Probes.Reporter.Name()
}

// observe looks for the faults that only show over time. The caller must have the turn.
func (s *Source) observe(ctx context.Context, a *asked, groups []groupView,
	open []faults.OpenTransaction) (o observed) {
	in := faults.Installation{Names: s.Names, Graph: s.Graph, HasRules: s.Rules != nil, IsMuted: s.IsMuted}
	o.cluster = in.Inspect(ctx, s.Admin, a.lags)
	o.cluster.IsServed = true
	emptySince := map[string]time.Time{}
	o.cluster.Empty = slices.DeleteFunc(o.cluster.Empty, func(g faults.EmptyGroup) bool {
		if emptySince[g.Name] = s.watch.emptySince[g.Name]; emptySince[g.Name].IsZero() {
			emptySince[g.Name] = a.at
		}
		return a.at.Sub(emptySince[g.Name]) < faultAfter
	})
	tables := map[string]episode{}
	for _, g := range groups {
		e := s.watch.tables[g.table]
		if e.note(s.isFailing(g), a.at) {
			o.faults = append(o.faults, faults.OfTable(s.serverName(), s.Names.In(g.table)))
		}
		tables[g.table] = e
	}
	s.watch.emptySince, s.watch.tables = emptySince, tables
	for _, t := range open {
		if f, isFault := t.Fault(); isFault {
			o.faults = append(o.faults, f)
		}
	}
	if s.Metrics != nil {
		until := max(s.Views.Orders.OlderUntil(), s.Views.Metrics.OlderUntil())
		o.faults = append(o.faults, faults.OfOlderVersion(s.Metrics.Load(), until)...)
	}
	if election := s.Names.In(topology.Incidents); s.isLeaderless(ctx, election, a.at) {
		o.faults = append(o.faults, faults.OfNoLeader(election))
	}
	return o
}

// isFailing reports whether a table's copy has stopped, doesn't take in new rows, or can't reach its remote rows. A
// copy that is being restored, or that waits for its topic to be created, isn't failing.
func (s *Source) isFailing(g groupView) bool {
	states, err := g.view.Partitions()
	if err != nil {
		return !g.view.Missing()
	}
	recovered := 0
	for _, p := range states {
		if !p.Recovered {
			continue
		}
		if recovered++; s.history.Stands(copyOf, s.Names.In(g.table), int(p.Partition)) {
			return true
		}
	}
	return g.view.Progress().Present < recovered
}

// isLeaderless reports whether no view server has been in an election for a while.
func (s *Source) isLeaderless(ctx context.Context, election string, now time.Time) bool {
	w := &s.watch
	if s.Probes.Leads == nil || s.Probes.Leads() {
		w.leaderlessSince = time.Time{}
	} else if now.Sub(w.leaderCheckedAt) >= electionEvery {
		w.leaderCheckedAt = now
		members, err := client.Instances(ctx, s.Admin, election)
		if len(members) > 0 || err != nil {
			w.leaderlessSince = time.Time{}
		} else if w.leaderlessSince.IsZero() {
			w.leaderlessSince = now
		}
	}
	return !w.leaderlessSince.IsZero() && w.leaderCheckedAt.Sub(w.leaderlessSince) >= longStop
}

// OwnFaults returns the faults that only this view server can see. It doesn't block.
func (s *Source) OwnFaults() []faults.Fault {
	s.mu.Lock()
	all := slices.Clone(s.observed.faults)
	s.mu.Unlock()
	p, server := &s.Probes, s.serverName()
	add := func(probe func() bool, fault func(server string) faults.Fault) {
		if probe != nil && probe() {
			all = append(all, fault(server))
		}
	}
	add(p.IsDiskFull, faults.OfDisk)
	add(p.HasWrongKey, faults.OfSecrets)
	add(p.AreStatusesBehind, faults.OfStatuses)
	if p.Restoration != nil && p.Restoration().IsPending() {
		all = append(all, faults.OfRestore(p.Restoration().BackupAt))
	}
	all = append(all, s.Views.Facts.Faults(server)...)
	if p.FailingDuty != nil {
		if duty := p.FailingDuty(); duty != "" {
			all = append(all, faults.OfDuty(server, duty))
		}
	}
	if p.Outputs != nil {
		all = append(all, p.Outputs()...)
	}
	if p.Tasks != nil {
		all = append(all, faults.OfTasks(server, p.Tasks(), s.Now())...)
	}
	return all
}

// allFaults returns the faults of the whole installation. It doesn't block.
func (s *Source) allFaults() []faults.Fault {
	s.mu.Lock()
	cluster, err := s.observed.cluster, s.lastErr
	s.mu.Unlock()
	own, now := s.OwnFaults(), s.Now()
	if err != nil { // the reports may be out of date too
		return new(faults.Cluster).Faults(now, append(own, faults.OfKafka(s.serverName()))...)
	}
	if s.Probes.Reporter != nil {
		cluster.Reports = s.Probes.Reporter.Others(now)
	}
	return cluster.Faults(now, own...)
}

var faultInfo = prometheus.NewDesc("weir_fault",
	"1 for each fault in /v1/status, and 0 for each cause that has none.",
	[]string{"cause", "server", "subject", "message", "fix"}, nil)

func (s *Source) collectFaults(out chan<- prometheus.Metric) {
	all := s.allFaults()
	for _, f := range all {
		out <- prometheus.MustNewConstMetric(faultInfo, prometheus.GaugeValue, 1, f.Cause, f.Server, f.Subject,
			f.Message, f.Fix)
	}
	for _, cause := range faults.Causes {
		if !slices.ContainsFunc(all, func(f faults.Fault) bool { return f.Cause == cause.Name }) {
			out <- prometheus.MustNewConstMetric(faultInfo, prometheus.GaugeValue, 0, cause.Name, "", "", "", "")
		}
	}
}
