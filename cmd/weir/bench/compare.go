package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

// A comparison measures one cost on this binary and on another, in alternating rounds. Its workload and its rounds
// are fixed, so that it ends within five minutes on two cores, and so that any two versions can be compared.
type comparison struct {
	needsCluster bool
	rounds       int // unless --runs is given
	trials       func(r *runner) ([]trial, error)
	rows         func(t speedTable)
	plot         func(w io.Writer, f figures) error // nil if it has none
}

// comparisons has them by their value of --config.
var comparisons = map[string]comparison{
	"backlog":   {needsCluster: true, rounds: 2, trials: backlogTrials, rows: backlogRows},
	"live":      {needsCluster: true, rounds: 3, trials: liveTrials, rows: liveRows},
	"instances": {needsCluster: true, rounds: 2, trials: instancesTrials, rows: instancesRows},
	"year":      {rounds: 3, trials: yearTrials, rows: yearRows},
	"checkouts": {rounds: 2, trials: checkoutsTrials, rows: checkoutsRows},
	"card":      {rounds: 2, trials: cardTrials, rows: checkoutsRows},
	"ring":      {rounds: 2, trials: ringTrials, rows: ringRows},
	"floor":     {needsCluster: true, rounds: 1, trials: floorTrials, rows: floorRows},
	"rates":     {needsCluster: true, rounds: 1, trials: ratesTrials, rows: ratesRows, plot: plotRates},
	"stream":    {needsCluster: true, rounds: 2, trials: streamTrials, rows: streamRows},
	"fill":      {needsCluster: true, rounds: 1, trials: fillTrials, rows: fillRows},
	"outputs":   {needsCluster: true, rounds: 2, trials: outputsTrials, rows: outputsRows},
}

// The goals of the comparisons. Those that end in Beside are multiples of the result of d67c236.
const (
	goalServed          = 2.0 // multiple of the groups' CPU
	goalServedPeer      = 1.0 // multiple of Kafka Streams' CPU
	goalLiveBeside      = 0.4
	goalFourInstances   = 1.5 // multiple of the CPU with one
	goalYearBeside      = 0.6
	goalCheckoutsBeside = 0.3
	goalFallbacks       = 0.1 // percent
	noWorse             = 1.0
)

const perEventUnit = "µs per event"

func (c comparison) run(ctx context.Context, r *runner) (*Goals, error) {
	trials, err := c.trials(r)
	if err != nil {
		return new(Goals), err
	}
	if r.IsGiven("bench.runs") {
		c.rounds = r.Bench.Runs
	}
	if c.needsCluster && c.rounds > 1 {
		if err := r.warmBroker(ctx, trials[0]); err != nil {
			return new(Goals), err
		}
	}

	ours, theirs, err := r.takeTurns(ctx, trials, c.rounds)
	t := speedTable{new(Goals), ours, theirs}
	c.rows(t)
	if err == nil && c.plot != nil {
		err = r.savePlot("rates.svg", func(w io.Writer) error { return c.plot(w, ours) })
	}
	return t.Goals, err
}

// warmBroker runs a trial without keeping its figures. A new Kafka compiles its code during the first turn, which would
// otherwise count against the version that goes first.
func (r *runner) warmBroker(ctx context.Context, t trial) error {
	t.options.Peers = nil
	t.options.Profiles = ""
	return r.try(ctx, t, ", to warm the broker", figures{})
}

// sized returns a workload's options with a comparison's orders and times, unless flags set those.
func (r *runner) sized(workload string, size Options) (Options, error) {
	o, err := r.options(workload)
	if size.Orders > 0 && !r.IsGiven("bench.orders") {
		o.Orders = size.Orders
	}
	if size.Warm > 0 && !r.IsGiven("bench.warm") {
		o.Warm = size.Warm
	}
	if size.Measure > 0 && !r.IsGiven("bench.measure") {
		o.Measure = size.Measure
	}
	return o, err
}

func backlogTrials(r *runner) ([]trial, error) {
	o, err := r.options("w")
	o.Floor = false
	o.Served = true
	return []trial{{"backlog", o, tryServedBacklog}}, err
}

func tryServedBacklog(ctx context.Context, o Options, _ string, f figures) (fmt.Stringer, error) {
	t, err := RunThroughput(ctx, o)
	if err != nil {
		return t, err
	}

	f.add("groups", t.perEvent(t.CPU))
	f.add("both", t.perEvent(t.CPU+t.ServerCPU))
	f.add("memory", megabytes(t.ServerPeakBytes))
	for _, p := range t.Peers {
		f.add(p.Title, t.perEvent(p.CPU))
	}
	return t, nil
}

func backlogRows(t speedTable) {
	peer := KafkaStreams("").Title
	t.relative("backlog of W: the groups", perEventUnit, "groups", noWorse)
	t.absolute("with a view server that stores its orders", perEventUnit, named("both"), 0)
	t.absolute("that, against the groups alone", "×", ratio("both", "groups"), goalServed)
	t.absolute(peer, perEventUnit, named(peer), 0)
	t.absolute("groups and view server, against "+peer, "×", ratio("both", peer), goalServedPeer)
	t.relative("the view server's peak memory", "MB", "memory", noWorse)
}

func floorTrials(r *runner) ([]trial, error) {
	w, err1 := r.options("w")
	rekeyed, err2 := r.options(benchRekeyed)
	shop, err3 := r.options(Shop)
	w.Duties, w.NeedsThisVersion = true, true // "backlog" compares W
	rekeyed.Floor, rekeyed.Peers = false, nil
	shop.Orders = max(shop.Orders/shopShare, 1)
	return []trial{{"floor", w, tryFloor}, {benchRekeyed, rekeyed, tryBacklog}, {Shop, shop, tryBacklog}},
		errors.Join(err1, err2, err3)
}

func tryFloor(ctx context.Context, o Options, _ string, f figures) (fmt.Stringer, error) {
	t, err := RunThroughput(ctx, o)
	if err != nil {
		return t, err
	}

	f.add("weir", t.perEvent(t.CPU))
	for i, cpu := range append([]time.Duration{t.FloorCPU}, t.DutiesCPU...) {
		f.add(Duty(i).String(), t.perEvent(cpu))
	}
	for _, p := range t.Peers {
		f.add(p.Title, t.perEvent(p.CPU))
	}
	return t, nil
}

func floorRows(t speedTable) {
	for duty := NoDuty; duty <= lastDuty; duty++ {
		t.absolute(duty.String(), perEventUnit, named(duty.String()), 0)
	}
	for _, name := range []string{"weir", KafkaStreams("").Title, Flink("").Title} {
		t.absolute("backlog of W on "+name, perEventUnit, named(name), 0)
	}
	t.absolute("W with keys that aren't order ids", perEventUnit, named(benchRekeyed), 0)
	t.absolute("all built-in metrics and rules, on a shop's events", perEventUnit, named(Shop), 0)
}

func liveTrials(r *runner) ([]trial, error) {
	o, err := r.sized("w", Options{Warm: 5 * time.Second, Measure: 20 * time.Second})
	o.Served = true
	return []trial{{"live", o, tryServedStream}}, err
}

func tryServedStream(ctx context.Context, o Options, name string, f figures) (fmt.Stringer, error) {
	result, err := tryLive(ctx, o, name, f)
	if l, ok := result.(Latency); ok && err == nil {
		f.add("groups", perEvent(l.ProcessCPU, float64(l.Sent)))
		f.add("server", perEvent(l.ServeCPU, float64(l.Sent)))
		f.add("stored", perEvent(l.StoredCPU, float64(l.Sent)))
		f.add("memory", megabytes(l.PeakBytes))
	}
	return result, err
}

func liveRows(t speedTable) {
	t.relative("W as a live stream: the groups", perEventUnit, "groups", noWorse)
	t.relative("the view server", perEventUnit, "server", goalLiveBeside)
	t.relative("the same, until its facts are complete", perEventUnit, "stored", goalLiveBeside)
	t.relative("its peak memory", "MB", "memory", noWorse)
	t.relative("order to websocket, p50", "ms", "live delay", noWorse)
}

func instancesTrials(r *runner) ([]trial, error) {
	one, err := r.sized("default", Options{Warm: 10 * time.Second, Measure: 6 * time.Second})
	one.Rate = scaledRate
	most := one
	most.Instances = slices.Max(instanceCounts)
	return []trial{{"one", one, tryLive}, {"four", most, tryLive}}, err
}

func instancesRows(t speedTable) {
	t.relative(fmt.Sprintf("%d events/s: one instance and its broker", scaledRate), perEventUnit, "one cpu", noWorse)
	t.relative("four instances and their broker", perEventUnit, "four cpu", noWorse)
	t.absolute("four against one", "×", ratio("four cpu", "one cpu"), goalFourInstances)
	t.relative("order to websocket on one, p50", "ms", "one delay", noWorse)
	t.relative("order to websocket on four, p50", "ms", "four delay", noWorse)
}

func yearTrials(r *runner) ([]trial, error) {
	o, err := r.sized(Shop, Options{Orders: 20_000})
	return []trial{{"year", o, tryYear}}, err
}

func yearRows(t speedTable) {
	t.relative("a year into weir up", perEventUnit, "year", goalYearBeside)
	t.relative("its peak memory", "MB", "year memory", noWorse)
}

func checkoutsTrials(r *runner) ([]trial, error) {
	o, err := r.sized(Shop, Options{Warm: 8 * time.Second, Measure: 20 * time.Second})
	o.Rate = benchQueries
	o.Embedded = true
	return []trial{{"checkouts", o, tryCheckouts}}, err
}

func cardTrials(r *runner) ([]trial, error) {
	trials, err := checkoutsTrials(r)
	trials[0].name = "card"
	return trials, err
}

func tryCheckouts(ctx context.Context, o Options, name string, f figures) (fmt.Stringer, error) {
	d, err := RunDecide(ctx, DecideOptions{Options: o, Hot: name == "card"})
	if err != nil {
		return nil, err
	}
	if len(d.latency) == 0 {
		return nil, errors.New("no checkout was answered")
	}

	slices.Sort(d.latency)
	f.add("cpu", d.cpuPerAnswer())
	f.add("fallbacks", 100*float64(d.fallbacks)/float64(len(d.latency)))
	f.add("p99", milliseconds(quantile(d.latency, .99)))
	return d, nil
}

func checkoutsRows(t speedTable) {
	t.relative("a checkout's answer, with its recording", "ms", "cpu", goalCheckoutsBeside)
	t.absolute(fmt.Sprintf("fallbacks at %d checkouts a second", benchQueries), "%", named("fallbacks"), goalFallbacks)
	t.relative("their p99", "ms", "p99", noWorse)
}

func ringTrials(r *runner) ([]trial, error) {
	o, err := r.sized(Shop, Options{Orders: 5_000})
	return []trial{{"ring", o, tryAttack}, {"unrelated", o, tryAttack}}, err
}

func ringRows(t speedTable) {
	t.relative("the orders of one ring", "s", "ring", noWorse)
	t.relative("as many unrelated orders", "s", "unrelated", noWorse)
	t.absolute("the ring against those", "×", ratio("ring", "unrelated"), goalAttack)
	t.absolute("from an order of the ring to its risk status, p99", "s", named("ring delay"), goalAttackDelay)
}
