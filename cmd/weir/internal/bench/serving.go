package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"weir/topology/retry"
	"weir/topology/sim/shop"
)

const (
	eventsPerOrder = 8
	// servedDay is how long a day of an order's life takes. It is longer than askEvery, so a view server can't join the
	// changes of different days, just as in a real shop.
	servedDay = 5 * time.Second
	askEvery  = 2 * time.Second

	statusDelay = "weir_risk_status_delay_seconds"
)

// Serving is what a shop's live stream costs while somebody watches its facts.
type Serving struct {
	Events                         int
	Rate                           float64
	ProcessCPU, ServerCPU, SinkCPU time.Duration // until everything had caught up
	Statuses                       int           // whose delay was recorded; none in earlier versions
	StatusP99                      float64       // an upper limit, in seconds
	Counts                         Counts        // per event, of the instance and the view server
}

func (s Serving) perEvent(cpu time.Duration) float64 { return perEvent(cpu, float64(s.Events)) }

func (s Serving) String() string {
	return fmt.Sprintf("events=%d rate=%.0f/s serve_us_per_event=%.1f process_us_per_event=%.1f sink_us_per_event=%.1f "+
		"statuses=%d status_p99_s=%g %s", s.Events, s.Rate, s.perEvent(s.ServerCPU), s.perEvent(s.ProcessCPU),
		s.perEvent(s.SinkCPU), s.Statuses, s.StatusP99, s.Counts)
}

// RunServing sends about o.Rate events per second of a live shop through an instance and a view server. With
// o.ClickHouse, the server uses remote tables, and a new database that a sink fills.
func RunServing(ctx context.Context, o Options) (s Serving, err error) {
	if o.ClickHouse != "" {
		secret, err := o.remoteSecret()
		if err != nil {
			return s, err
		}
		database := fmt.Sprintf("WEIR_CLICKHOUSE_URL=%s_%d", o.ClickHouse, time.Now().Unix())
		o.Env = []string{secret, remoteListen, remoteTables, database}
	}
	ctx, cancel := context.WithTimeout(ctx, readyWithin+4*(o.Warm+o.Measure))
	defer cancel()
	in, err := install(ctx, o)
	var sinks children
	defer func() { err = errors.Join(err, sinks.stop(), in.stop()) }()
	if err == nil && o.ClickHouse != "" {
		sinks, err = in.startSink()
	}
	if err == nil {
		err = in.server.awaitFacts(ctx)
	}
	if err != nil {
		return s, errors.Join(err, sinks.check())
	}
	start := time.Now()
	live, err := newShop(shop.Options{Seed: 1, Start: start, Rate: float64(o.Rate) / eventsPerOrder,
		LifeScale: servedDay.Seconds() / day.Seconds(), Duplicates: shopDuplicates})
	if err != nil {
		return s, err
	}
	go func() {
		for retry.Pause(ctx, askEvery) {
			_, _ = in.server.hasFacts(ctx) // checkFacts judges the result
		}
	}()
	orders := in.sendUntil(ctx, live, start.Add(o.Warm))
	from, sinkFrom, sentFrom := in.usage(ctx), sinks.cpu(), in.sent
	s.Counts, err = append(children{in.server}, in.instances...).countDuring(ctx, func() (int, error) {
		profiled := in.server.profile(ctx, o.Profiles, fmt.Sprintf("shop-%d", len(sinks)))
		orders += in.sendUntil(ctx, live, start.Add(o.Warm+o.Measure))
		if err := errors.Join(in.flush(ctx), <-profiled, in.server.awaitEvents(ctx, o, in.sent)); err != nil {
			return 0, err
		}
		return in.sent - sentFrom, in.server.checkFacts(ctx, start, orders)
	})
	if err != nil {
		return s, errors.Join(err, sinks.check())
	}
	to := in.usage(ctx)
	s.Events, s.Rate = in.sent-sentFrom, float64(in.sent-sentFrom)/o.Measure.Seconds()
	s.ProcessCPU, s.ServerCPU, s.SinkCPU = to.instances-from.instances, to.server-from.server, sinks.cpu()-sinkFrom
	s.Statuses, s.StatusP99, err = in.server.p99(ctx, statusDelay)
	return s, err
}

// sendUntil sends a shop's events when they are due, and returns the number of orders among them.
func (in *installation) sendUntil(ctx context.Context, live *shop.Shop, end time.Time) (orders int) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	runShop(ctx, live, func(r *shop.Record) {
		if in.send(context.WithoutCancel(ctx), recordOf(r)); createsOrder(r) {
			orders++
		}
		if r.Due.Time().After(end) {
			cancel()
		}
	})
	return orders
}

func (in *installation) startSink() (children, error) {
	listen, err := freeAddress()
	if err != nil {
		return nil, err
	}
	o := &in.options
	c, err := startChild("sink", o.Binary, sourcesOf(in.prefix, *o), o.Env, listen, "sink", "clickhouse",
		"--config", o.configFile(), "--prefix", in.prefix, "--listen", listen, "--log-level", "warn")
	if err != nil {
		return nil, err
	}
	return children{c}, nil
}

// p99 returns the number of values in one of c's histograms, and the upper limit of the bucket that has their p99.
func (c *child) p99(ctx context.Context, histogram string) (count int, limit float64, err error) {
	buckets := map[float64]float64{}
	err = c.scrape(ctx, func(line string) {
		var le, n float64
		if rest, ok := strings.CutPrefix(line, histogram+"_bucket"); ok {
			if _, err := fmt.Sscanf(rest, `{le="%g"} %g`, &le, &n); err == nil {
				buckets[le] = n
			}
		}
	})
	limit = math.Inf(1)
	all := buckets[limit]
	for le, n := range buckets {
		if n >= 0.99*all {
			limit = min(limit, le)
		}
	}
	return int(all), limit, err
}
