package bench

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/configs"
	"weir/topology"
	"weir/topology/client"
)

// Options say what to measure.
type Options struct {
	Kafka      client.Config
	Partitions int32
	Orders     int    // three events each
	Fraud      bool   // groups entities and alerts run too
	Metrics    string // what the run computes, for the report: w, default, shop
	Rekeyed    bool   // groups intake bring the events to the partitions of their orders
	Instances  int    // processes that share the events; 0: one
	Embedded   bool   // a live stream goes to `weir up`, instead of a process and a view server on Kafka
	Idle       bool   // after a live stream, count the transactions of the idle instances
	BrokerPID  int    // of the Kafka broker, if it runs on this machine; otherwise 0
	Takeover   bool   // after the backlog, another instance takes over
	Rate       int    // events/s of the paced part; 0: leave it out
	Warm       time.Duration
	Measure    time.Duration
	Profiles   string   // folder for CPU profiles of the children; "": none
	Floor      bool     // also run Floor on the same events
	Duties     bool     // also measure the floor with each Duty
	Peers      []Peer   // other programs that process W's backlog
	Served     bool     // also measure a view server until it has stored all orders of W
	Outputs    bool     // W's windows also go to a topic; see wOutputs
	Env        []string // more settings for the instances and view servers
	// Rules and MetricsFile are the files of the children. If they are empty, each version uses its built-in ones.
	Rules, MetricsFile string
	Dir                string // for the run's other files
	Binary             string
	ClickHouse         string // the URL for RunServing, whose database gets a suffix; "": the embedded store
	NeedsThisVersion   bool   // the run uses features that the version beside this one may lack
	Progress           func(what string, done, of int)
}

// Shop as Options.Metrics means the shipped metrics and rules over the events of a shop instead of W's.
const Shop = "shop"

// Throughput is one run of W from a full backlog to its end.
type Throughput struct {
	Events              int
	Wall                time.Duration // from the first committed event to the last committed row
	CPU                 time.Duration // of the whole process, start and stop included
	WarmCPU             time.Duration // of what followed the first third of the events
	WarmEvents          int64         // 0: that part can't be told from the rest
	PeakBytes           int64
	StoredBytes         int64           // see storedBytes
	FloorCPU            time.Duration   // of Floor on the same events; 0: it did not run
	DutiesCPU           []time.Duration // of Floor with one Duty more each, with Options.Duties
	ServerCPU           time.Duration   // of a view server, with Options.Served
	ServerPeakBytes     int64
	ServerCounts        Counts        // per event
	Peers               []PeerResult  // of Options.Peers on the same events
	Pause               time.Duration // the longest of any partition, with Options.Takeover
	Commits, Aborts     float64
	Changelog, Deltas   float64
	OrderRows, CellRows int
	Facts               string

	sumsHash, alertsHash string // of W's results; see facts.go
}

// perEvent is the time for each event in µs.
func perEvent(d time.Duration, events float64) float64 {
	return float64(d.Nanoseconds()) / 1000 / max(events, 1)
}

// perEvent converts a total CPU time to µs per event.
func (t Throughput) perEvent(cpu time.Duration) float64 { return perEvent(cpu, float64(t.Events)) }

func (t Throughput) String() string {
	others := ""
	if t.FloorCPU > 0 {
		others = fmt.Sprintf(" floor_cpu_us_per_event=%.2f to_floor=%.2f",
			perEvent(t.FloorCPU, float64(t.Events)), t.CPU.Seconds()/t.FloorCPU.Seconds())
	}
	if t.ServerCPU > 0 {
		others += fmt.Sprintf(" serve_cpu_us_per_event=%.2f serve_peak_mb=%d %s", t.perEvent(t.ServerCPU),
			t.ServerPeakBytes>>20, t.ServerCounts)
	}
	for _, p := range t.Peers {
		others += fmt.Sprintf(" %s_cpu_us_per_event=%.2f", p.name, t.perEvent(p.CPU))
	}
	warm := ""
	if t.WarmEvents > 0 {
		warm = fmt.Sprintf(" warm_cpu_us_per_event=%.2f", perEvent(t.WarmCPU, float64(t.WarmEvents)))
	}
	return fmt.Sprintf("events=%d rate=%.0f/s cpu_us_per_event=%.2f%s peak_mb=%d commits=%.0f aborts=%.0f "+
		"changelog_records=%.0f order_rows=%d metric_rows=%d stored_kb=%d%s\n%s",
		t.Events, float64(t.Events)/t.Wall.Seconds(), t.perEvent(t.CPU), warm, t.PeakBytes>>20, t.Commits, t.Aborts,
		t.Changelog, t.OrderRows, t.CellRows, t.StoredBytes>>10, others, t.Facts)
}

// producer returns a client that is tuned for producing a backlog.
func (o *Options) producer() (*kgo.Client, error) {
	return o.Kafka.Client(kgo.ProducerLinger(5*time.Millisecond), kgo.MaxBufferedRecords(100_000),
		kgo.UnknownTopicRetries(30)) // a busy broker takes a while to create topics
}

// RunThroughput fills fresh topics, lets one process work them off, and reads the result. The topics are removed at the end.
func RunThroughput(ctx context.Context, o Options) (Throughput, error) {
	prefix := newPrefix()
	cl, err := o.producer()
	if err != nil {
		return Throughput{}, err
	}
	defer cl.Close()
	adm := kadm.NewClient(cl)
	defer o.removeTopics(adm, prefix)
	t := Throughput{Events: 3 * o.Orders}
	if err := topicsOf(prefix).create(ctx, adm, o.Partitions); err != nil {
		return t, err
	}
	listens, err := o.listens()
	if err != nil {
		return t, err
	}
	if len(listens) > 1 {
		if err := o.share(ctx, prefix, listens); err != nil {
			return t, err
		}
	}
	if t.Events, err = fill(ctx, cl, topicsOf(prefix), o); err != nil {
		return t, err
	}
	all, err := o.start(prefix, listens)
	if err != nil {
		return t, errors.Join(err, all.stop())
	}
	runErr := t.follow(ctx, adm, all, prefix, o)
	var windowsHash string
	if runErr == nil && o.Outputs {
		windowsHash, runErr = awaitWindows(ctx, o, all[0], prefix+windowsTopic)
	}
	for _, c := range all {
		if runErr == nil {
			runErr = t.count(ctx, c)
		}
	}
	if runErr == nil && o.Takeover {
		t.Pause, runErr = runTakeover(ctx, cl, o, prefix, all[0])
	}
	stopErr := all.stop()
	for _, c := range all {
		cpu, peak := c.used()
		t.CPU, t.PeakBytes = t.CPU+cpu, t.PeakBytes+peak
		t.StoredBytes += storedBytes(o.dataDir("process", prefix, c.Listen), prefix)
	}
	if err := errors.Join(runErr, stopErr); err != nil {
		return t, fmt.Errorf("%w; last output of weir process:\n%s", err, all[0].log)
	}
	if o.Takeover { // more orders came, so the facts aren't W's
		return t, nil
	}
	if err := t.readFacts(ctx, o, prefix); err != nil {
		return t, err
	}
	if o.Outputs {
		if err := t.checkWindows(windowsHash); err != nil {
			return t, err
		}
	}
	if o.Served {
		if err := t.fillServer(ctx, o, prefix); err != nil {
			return t, err
		}
	}
	if o.Floor {
		if err := t.runFloor(ctx, o, prefix); err != nil {
			return t, err
		}
	}
	for _, p := range o.Peers {
		if err := t.runPeer(ctx, adm, o, prefix, p); err != nil {
			return t, fmt.Errorf("%s: %w", p.Title, err)
		}
	}
	return t, nil
}

// fillServer measures a new view server until it has copied the tables, and stored the facts of all of W's orders.
func (t *Throughput) fillServer(ctx context.Context, o Options, prefix string) error {
	ctx, cancel := context.WithTimeout(ctx, o.timeLimit())
	defer cancel()
	server, err := o.launchServer(prefix)
	if err != nil {
		return err
	}

	profiled := server.profile(ctx, o.Profiles, "fill")
	err = awaitReadyWithin(ctx, server, o.timeLimit())
	if err == nil {
		err = errors.Join(server.checkFacts(ctx, newWorkload().start, o.Orders), profiled())
	}
	if err == nil {
		t.ServerCounts, err = children{server}.countsPer(ctx, t.Events)
	}

	var stopErr error
	t.ServerCPU, t.ServerPeakBytes, stopErr = server.Stop()
	return errors.Join(err, stopErr)
}

// storedBytes returns the size of the tables that grow with the orders. The metrics table grows with time instead.
func storedBytes(dataDir, prefix string) (n int64) {
	dir, names := (&configs.Config{DataDir: dataDir}).GroupsDir(), topology.Names{Prefix: prefix}
	for _, table := range []string{topology.TableOrders, topology.TableEntities, topology.TableAlerts} {
		n += FolderBytes(filepath.Join(dir, names.In(table)))
	}
	return n
}

// count adds what a process says of its commits.
func (t *Throughput) count(ctx context.Context, c *Child) error {
	counters, err := c.counters(ctx)
	t.Commits += counters["weir_engine_commits_total"]
	t.Aborts += counters["weir_engine_aborts_total"]
	t.Changelog += counters["weir_engine_changelog_records_total"]
	return err
}

// sampleEvery is how often progress is looked at; it bounds the error of Wall and of the warm third.
const sampleEvery = 50 * time.Millisecond

// settledLooks in a row must find nothing left: then nothing comes after.
const settledLooks = 6

// follow watches the groups' committed offsets until both have reached the end of their input.
func (t *Throughput) follow(ctx context.Context, adm *kadm.Client, all children, prefix string, o Options) error {
	var first time.Time
	var warmFrom time.Duration
	var warmDone int64
	quiet, profiled := 0, noProfile
	readers, others := []string{prefix + topology.GroupOrders}, o.groupsBeside(prefix)
	if o.Rekeyed { // group orders gets several events in a record
		readers, others = o.groupsIntake(prefix), append(others, readers...)
	}
	for {
		if err := all.check(); err != nil {
			return err
		}
		read, unread, err1 := Progress(ctx, adm, readers...)
		_, behind, err2 := Progress(ctx, adm, others...)
		if err1 == nil && err2 == nil {
			if read > 0 && first.IsZero() {
				first = time.Now()
			}
			if warmFrom == 0 && read >= int64(t.Events)/3 {
				warmFrom, warmDone = all.cpu(), read
				profiled = all[0].profile(ctx, o.Profiles, "backlog")
			}
			o.Progress("processing", int(read), t.Events)
			if read >= int64(t.Events) && unread == 0 && behind == 0 {
				if quiet++; quiet == 1 {
					t.Wall = time.Since(first)
					if !o.Rekeyed { // groups intake run ahead of the others, so their offsets don't tell what is done
						t.WarmCPU, t.WarmEvents = all.cpu()-warmFrom, int64(t.Events)-warmDone
					}
				}
				if quiet == settledLooks { // still at the end: nothing came after
					return profiled()
				}
			} else {
				quiet = 0
			}
		}
		if err := wait(ctx, sampleEvery); err != nil {
			return err
		}
	}
}

// groupsBeside are the groups of a run that read no source.
func (o *Options) groupsBeside(prefix string) []string {
	names := topology.Names{Prefix: prefix}
	groups := []string{names.In(topology.GroupMetrics)}
	if o.Fraud {
		groups = append(groups, names.In(topology.GroupEntities), names.In(topology.GroupAlerts))
	}
	return groups
}

func (o *Options) groupsIntake(prefix string) (groups []string) {
	for _, source := range topicsOf(prefix) {
		groups = append(groups, topology.Names{Prefix: prefix}.Intake(source))
	}
	return groups
}

// Progress returns how many input records the groups have committed, and how many are left.
func Progress(ctx context.Context, adm *kadm.Client, groups ...string) (done, left int64, err error) {
	for _, g := range groups {
		committed, ends, err := offsetsOf(ctx, adm, g)
		if err != nil {
			return 0, 0, err
		}
		read, unread := progressTo(committed, ends)
		if len(ends) == 0 { // it hasn't committed yet
			unread = 1
		}
		done, left = done+read, left+unread
	}
	return done, left, nil
}

// offsetsOf returns a group's committed offsets, and the end offsets of their topics.
func offsetsOf(ctx context.Context, adm *kadm.Client, group string) (kadm.OffsetResponses, kadm.ListedOffsets, error) {
	committed, err := adm.FetchOffsets(ctx, group)
	if err != nil || len(committed) == 0 {
		return nil, nil, err
	}
	ends, err := adm.ListEndOffsets(ctx, slices.Collect(maps.Keys(committed))...)
	return committed, ends, err
}

// progressTo returns how many records are committed, and how many are left before ends.
func progressTo(committed kadm.OffsetResponses, ends kadm.ListedOffsets) (done, left int64) {
	ends.Each(func(end kadm.ListedOffset) {
		c, _ := committed.Lookup(end.Topic, end.Partition)
		at := max(c.At, 0)
		done, left = done+at, left+max(end.Offset-at, 0)
	})
	return done, left
}

func (o *Options) removeTopics(adm *kadm.Client, prefix string) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	all, err := adm.ListTopics(ctx)
	if err != nil {
		return
	}
	var ours []string
	for _, name := range all.Names() {
		if len(name) > len(prefix) && name[:len(prefix)] == prefix {
			ours = append(ours, name)
		}
	}
	if len(ours) > 0 {
		_, _ = adm.DeleteTopics(ctx, ours...) // a leftover costs the cluster disk, not the figures
	}
	_, _ = adm.DeleteGroups(ctx, slices.Concat(o.groupsBeside(prefix), o.groupsIntake(prefix),
		floorGroups(prefix), o.peerGroups(prefix), []string{prefix + topology.GroupOrders})...)
}
