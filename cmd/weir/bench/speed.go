package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	scaledRate     = 500 // events per second
	smallShopRate  = 30  // events per second: ten orders
	manyPartitions = 4   // times the usual number
	backlogOrders  = 50_000
)

var instanceCounts = []int{1, 2, 4}

// figures has the measurements of one program by name, with one value for each round.
type figures map[string]series

func (f figures) add(name string, value float64) { f[name] = append(f[name], value) }

func milliseconds(d time.Duration) float64 { return d.Seconds() * 1000 }

// addLive adds the figures of a live stream. Its CPU leaves out the view server, which doesn't depend on the instances.
func (f figures) addLive(name string, l Latency) {
	f.add(name+" cpu", perEvent(l.ProcessCPU+l.BrokerCPU, float64(l.Sent)))
	f.add(name+" delay", milliseconds(l.P50))
	f.add(name+" alerts", milliseconds(l.AlertP50))
	f.add(name+" watermarks", l.Watermarks)
	f.add(name+" idle", l.IdleCommits)
}

// trial is one measurement of a round.
type trial struct {
	name    string
	options Options
	run     func(ctx context.Context, o Options, name string, f figures) (fmt.Stringer, error)
}

// profilesIn returns the folder for the profiles of a version in a round. Only the first round has any, because
// profiling adds some CPU.
func (t trial) profilesIn(round int, version string) string {
	if round > 0 || t.options.Profiles == "" {
		return ""
	}
	return filepath.Join(t.options.Profiles, strings.NewReplacer(" × ", "-", " ", "-").Replace(t.name), version)
}

// measureSpeed measures scaling and delay, with the built-in metrics and rules. Single runs vary by more than most
// gaps, so it repeats them in rounds, and returns a table of the medians of those that it completed.
func measureSpeed(ctx context.Context, r *runner) (*Goals, error) {
	trials, err := r.trials()
	if err != nil {
		return new(Goals), err
	}
	ours, theirs, err := r.takeTurns(ctx, trials, r.Bench.Runs)
	return speedGoals(ours, theirs), err
}

// takeTurns runs the trials in rounds, on this version and on the one beside it. It stops at the first error.
func (r *runner) takeTurns(ctx context.Context, trials []trial, rounds int) (ours, theirs figures, err error) {
	ours, theirs = figures{}, figures{}
	for round := 0; round < rounds && err == nil; round++ {
		for _, t := range trials {
			other := t
			other.options.Binary = r.Bench.Beside
			other.options.Peers = nil
			t.options.Profiles = t.profilesIn(round, "this")
			other.options.Profiles = other.profilesIn(round, "other")

			turns := []func() error{func() error { return r.try(ctx, t, "", ours) }}
			if r.Bench.Beside != "" && !t.options.NeedsThisVersion {
				turns = append(turns, func() error { return r.try(ctx, other, ", other version", theirs) })
			}
			if round%2 == 1 {
				slices.Reverse(turns)
			}
			for _, turn := range turns {
				if err == nil {
					err = turn()
				}
			}
		}
	}
	return ours, theirs, err
}

func (r *runner) try(ctx context.Context, t trial, version string, f figures) error {
	result, err := t.run(ctx, t.options, t.name, f)
	if errors.Is(err, errPeerBehind) { // several JVMs can overload a small machine
		r.report(fmt.Sprintf("%s: left out: %v", t.name, err))
		return nil
	}
	if err != nil {
		return fmt.Errorf("%s%s: %w", t.name, version, err)
	}
	r.report(fmt.Sprintf("%s%s: %s", t.name, version, result))
	return nil
}

func (r *runner) trials() (all []trial, err error) {
	builtIn, err1 := r.options("default")
	w, err2 := r.options("w")
	shop, err3 := r.options(Shop)
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	builtIn.Rate, w.Rate, shop.Orders = scaledRate, scaledRate, min(shop.Orders, backlogOrders)
	all = append(all, trial{"backlog", shop, tryBacklog})
	up := builtIn
	up.Embedded, up.Rate = true, smallShopRate
	for _, builtIn.Instances = range instanceCounts {
		builtIn.Idle = builtIn.Instances == slices.Max(instanceCounts)
		all = append(all, trial{onInstances("weir", builtIn.Instances), builtIn, tryLive})
	}
	builtIn.Idle, builtIn.Partitions = false, manyPartitions*builtIn.Partitions
	all = append(all, trial{"many partitions", builtIn, tryLive})
	if len(w.Peers) > 0 && w.Peers[0].name == KafkaStreams("").name {
		w.NeedsThisVersion = true // W is only for the comparison with Kafka Streams
		for _, w.Instances = range instanceCounts {
			all = append(all, trial{onInstances("W", w.Instances), w, tryLive},
				trial{onInstances("Kafka Streams", w.Instances), w, tryPeer})
		}
	}
	return append(all, trial{"weir up", up, tryLive}, trial{"answers", shop, tryAnswers}), nil
}

func onInstances(what string, n int) string { return fmt.Sprintf("%s × %d", what, n) }

func tryLive(ctx context.Context, o Options, name string, f figures) (fmt.Stringer, error) {
	l, err := RunLatency(ctx, o)
	if err == nil && !l.keptUp() {
		err = fmt.Errorf("fell behind: %s", l)
	}
	if err == nil {
		f.addLive(name, l)
	}
	return l, err
}

func tryPeer(ctx context.Context, o Options, name string, f figures) (fmt.Stringer, error) {
	l, err := o.Peers[0].runLive(ctx, o)
	if err == nil {
		f.addLive(name, l)
	}
	return l, err
}

func tryBacklog(ctx context.Context, o Options, name string, f figures) (fmt.Stringer, error) {
	t, err := RunThroughput(ctx, o)
	if err != nil {
		return t, err
	}

	f.add(name, t.perEvent(t.CPU))
	for _, p := range t.Peers {
		f.add(p.Title, t.perEvent(p.CPU))
	}
	return t, nil
}

func tryAnswers(ctx context.Context, o Options, name string, f figures) (fmt.Stringer, error) {
	a, err := RunAnswers(ctx, o)
	if err != nil {
		return a, err
	}
	f.add(name+" cpu", milliseconds(a.CPU))
	f.add(name+" alone", milliseconds(a.Alone))
	for chore, p99 := range a.Beside {
		f.add(name+" beside "+chore, milliseconds(p99))
	}
	return a, nil
}
