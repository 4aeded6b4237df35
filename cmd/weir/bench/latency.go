package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"weir/internal/lib/retry"
)

// Latency is what a paced stream shows at the far end of a websocket: from handing an order to the Kafka producer until a frame
// arrives in which its minute counts it.
type Latency struct {
	Sent                int
	Rate                float64
	Seen                int
	P50, P99, P999, Max time.Duration
	AlertsDue           int // orders that had to raise an alert
	AlertsSeen          int
	AlertP50, AlertP99  time.Duration // from handing the order to the producer until its alert was read, committed, from the topic
	AlertMax            time.Duration
	OutputP50           time.Duration // like P50, until a committed record of an output counts the order
	OutputP99           time.Duration
	ProcessCPU          time.Duration
	ServeCPU            time.Duration
	StoredCPU           time.Duration // of the view server, from the same start until its facts were complete
	PeakBytes           int64         // of the view server
	BrokerCPU           time.Duration // 0 without Options.BrokerPID
	Commits             float64       // per second, of all groups and instances; a shared one counts for each group
	Watermarks          float64       // records per second
	IdleCommits         float64       // per second, with Options.Idle
}

func (l Latency) String() string {
	us := func(d time.Duration) float64 { return perEvent(d, float64(l.Sent)) }
	ms := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
	text := fmt.Sprintf("sent=%d rate=%.0f/s seen=%d p50_ms=%.0f p99_ms=%.0f p999_ms=%.0f max_ms=%.0f cpu_us_per_event=%.1f (process %.1f, serve %.1f)",
		l.Sent, l.Rate, l.Seen, ms(l.P50), ms(l.P99), ms(l.P999), ms(l.Max), us(l.ProcessCPU+l.ServeCPU), us(l.ProcessCPU), us(l.ServeCPU))
	text += fmt.Sprintf(" broker_us_per_event=%.1f commits_per_s=%.1f watermarks_per_s=%.0f",
		us(l.BrokerCPU), l.Commits, l.Watermarks)
	if l.IdleCommits > 0 {
		text += fmt.Sprintf(" idle_commits_per_s=%.1f", l.IdleCommits)
	}
	if l.OutputP50 > 0 {
		text += fmt.Sprintf("\nOUTPUT p50_ms=%.0f p99_ms=%.0f", ms(l.OutputP50), ms(l.OutputP99))
	}
	if l.AlertsDue > 0 {
		text += fmt.Sprintf("\nALERTS due=%d seen=%d p50_ms=%.0f p99_ms=%.0f max_ms=%.0f", l.AlertsDue, l.AlertsSeen, ms(l.AlertP50), ms(l.AlertP99), ms(l.AlertMax))
	}
	return text
}

// RunLatency paces the workload through fresh topics, the instances and a view server.
func RunLatency(ctx context.Context, o Options) (l Latency, err error) {
	in, err := install(ctx, o)
	defer func() { err = errors.Join(err, in.stop()) }()
	if err != nil {
		return l, err
	}
	from := time.Now().Add(o.Warm)
	pushed, written, alerts := newMinutes(from), newMinutes(from), newAlarms(from)
	ws, err := subscribe(ctx, in.server.Listen, o.liveMetric())
	if err != nil {
		return l, err
	}
	defer ws.Close()
	readers := make(chan error, 3)
	go func() { readers <- readFrames(ws, pushed) }()
	reading, stopReading := context.WithCancel(ctx)
	defer stopReading()
	if o.alerts() {
		go func() { readers <- readLive(reading, in.options.Kafka, in.prefix+"alerts", alerts.takeAlert) }()
	}
	if o.Outputs {
		go func() { readers <- readLive(reading, in.options.Kafka, in.prefix+windowsTopic, written.takeWindow) }()
	}
	cpuAtStart, err := l.pace(ctx, in, []*minutes{pushed, written}, alerts)
	if err != nil {
		return l, err
	}
	select {
	case err := <-readers:
		return l, fmt.Errorf("a reader stopped unexpectedly: %w", err)
	case <-time.After(3 * time.Second): // the last orders' frames
	}
	if err := l.take(pushed); err != nil {
		return l, err
	}
	if o.Outputs {
		if err := l.takeOutput(written); err != nil {
			return l, err
		}
	}
	if o.alerts() {
		err = l.takeAlerts(ctx, alerts)
	}
	if err == nil && o.Served {
		err = l.takeFacts(ctx, in, cpuAtStart)
	}
	if err == nil && !o.Embedded {
		l.Watermarks, err = in.watermarks(ctx, from, o.Measure)
	}
	if err == nil && o.Idle {
		l.IdleCommits, err = in.idleCommits(ctx)
	}
	return l, err
}

// liveMetric returns a metric that counts the workload's orders by minute.
func (o *Options) liveMetric() string {
	if o.Metrics == "w" {
		return "gross"
	}
	return "gmv"
}

// alerts tells whether the orders that are probes raise alerts: W's own rules do that.
func (o *Options) alerts() bool { return o.Fraud && o.Metrics == "w" }

// takeFacts waits until the view server has stored all orders, so that work that it puts off counts too.
func (l *Latency) takeFacts(ctx context.Context, in *installation, cpuAtStart time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	orders := (in.sent + wPaymentAfter + wShipmentAfter) / 3
	if err := in.server.checkFacts(ctx, time.Now().Add(-day), orders); err != nil {
		return err
	}

	l.StoredCPU = in.server.CPU() - cpuAtStart
	kib, err := in.server.ProcNumber("status", "VmHWM")
	l.PeakBytes = kib << 10
	return err
}

// pace sends the stream, and measures what it costs from the end of the warm-up on. It returns the view server's CPU
// time at that moment.
func (l *Latency) pace(ctx context.Context, in *installation, m []*minutes, alerts *alarms) (time.Duration, error) {
	o := in.options
	var from usage
	var sentFrom int
	profiled := [2]func() error{noProfile, noProfile}
	began := time.Now()
	err := pace(ctx, &in.sender, o, m, alerts, func() {
		sentFrom, from = in.sent, in.usage(ctx)
		if !o.Embedded {
			profiled[0] = in.instances[0].profile(ctx, o.Profiles, "paced")
		}
		profiled[1] = in.server.profile(ctx, o.Profiles, "paced")
	})
	to := in.usage(ctx)
	l.ProcessCPU, l.ServeCPU, l.BrokerCPU = to.instances-from.instances, to.server-from.server, to.broker-from.broker
	l.Commits = (to.commits - from.commits) / o.Measure.Seconds()
	l.Sent, l.Rate = in.sent-sentFrom, float64(in.sent)/time.Since(began).Seconds()
	return from.server, errors.Join(err, in.instances.check(), in.server.Check(), profiled[0](), profiled[1]())
}

// take has the orders that were seen at the websocket.
func (l *Latency) take(m *minutes) error {
	seen := m.delays()
	l.Seen = len(seen)
	if l.Seen == 0 {
		return errors.New("no orders arrived over the websocket")
	}
	l.P50, l.P99, l.P999, l.Max = quantile(seen, .5), quantile(seen, .99), quantile(seen, .999), quantile(seen, 1)
	return nil
}

// takeOutput adds the delays of the orders in the output. It must have all those that the websocket has shown.
func (l *Latency) takeOutput(m *minutes) error {
	seen := m.delays()
	if len(seen) < l.Seen {
		return fmt.Errorf("the output has counted %d orders, but the websocket %d", len(seen), l.Seen)
	}
	l.OutputP50, l.OutputP99 = quantile(seen, .5), quantile(seen, .99)
	return nil
}

// takeAlerts waits for the alerts that are due.
func (l *Latency) takeAlerts(ctx context.Context, a *alarms) error {
	if err := a.await(ctx, time.Minute); err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	l.AlertsDue, l.AlertsSeen = a.sent, len(a.seen)
	if l.AlertsSeen != l.AlertsDue {
		return fmt.Errorf("%d orders should have raised an alert, but %d did", l.AlertsDue, l.AlertsSeen)
	}
	slices.Sort(a.seen)
	l.AlertP50, l.AlertP99, l.AlertMax = quantile(a.seen, .5), quantile(a.seen, .99), quantile(a.seen, 1)
	return nil
}

func quantile(sorted []time.Duration, q float64) time.Duration {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[int(q*float64(len(sorted)-1))]
}

// pace produces o.Rate events a second at their own time, orders, payments and shipments in equal parts. It calls warm
// once, at the end of the warm-up.
func pace(ctx context.Context, to *sender, o Options, watched []*minutes, alerts *alarms, warm func()) error {
	w := newWorkload()
	raises := false
	w.paced = func(o *order, i int) { raises = o.probe(i) }
	if o.Metrics != "w" { // the built-in rules would find W's customers suspicious all the time
		w.paced = func(o *order, i int) { o.customer = i }
	}
	run, orders := time.Now().UnixMilli(), 0
	warm = sync.OnceFunc(warm)
	start := time.Now()
	for elapsed := time.Duration(0); elapsed < o.Warm+o.Measure; elapsed = time.Since(start) {
		for due := int(elapsed.Seconds() * float64(o.Rate) / 3); orders < due; orders++ {
			now := time.Now()
			for _, m := range watched {
				m.produce(now)
			}
			id := fmt.Sprintf("lat-%d-%09d", run, orders)
			at := now
			if place := orders % wPacedFactor; place < wProbeOrders { // the fifth must be the last of them, also where one millisecond brings all
				at = now.Add(time.Duration(place) * time.Millisecond)
			}
			e := w.orderEvent(orders, id, at)
			if raises {
				alerts.produce(id, now)
			}
			to.send(ctx, e)
			if j := orders - wPaymentAfter; j >= 0 {
				to.send(ctx, w.paymentEvent(j, now))
			}
			if j := orders - wShipmentAfter; j >= 0 {
				to.send(ctx, w.shipmentEvent(j, now))
			}
		}
		if elapsed >= o.Warm {
			warm()
		}
		o.Progress("pacing", int(elapsed.Seconds()), int((o.Warm + o.Measure).Seconds()))
		if !retry.Pause(ctx, time.Millisecond) {
			return ctx.Err()
		}
	}
	return to.flush(ctx)
}
