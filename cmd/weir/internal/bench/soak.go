package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

// SoakOptions configures a soak test of `weir up`.
type SoakOptions struct {
	Binaries []string      // run side by side; the limits apply to the first
	For      time.Duration // duration of the live scenario
	Rate     float64       // orders per second in the live scenario
	Month    int           // number of orders in the month scenario; 0 skips it
	Dir      string        // parent of the data folders
	Log      func(string)
}

// The soak scenarios, in the order they run. The idle scenario reuses the data folder of the live one.
const (
	SoakLive  = "live"
	SoakIdle  = "idle"
	SoakMonth = "month"
)

// Sample is a snapshot of a process's resource usage. CPU and Written are cumulative.
type Sample struct {
	At       time.Duration // since the first sample
	CPU      time.Duration
	Resident int64 // bytes of resident memory
	Written  int64 // bytes written to disk
	Stored   int64 // bytes in the data folder
}

// Soak holds the measurements of one binary in one scenario.
type Soak struct {
	Binary, Scenario string
	Samples          []Sample
	Peak             int64 // peak resident memory, in bytes
}

// soakWarm returns the warm-up time for a scenario of length d. During warm-up, caches fill and the first tables are
// written.
func soakWarm(d time.Duration) time.Duration { return min(d/5, time.Minute) }

// RunSoak runs `weir up` in each scenario, and samples its resource usage from outside. No dashboard is connected
// during the run.
func RunSoak(ctx context.Context, o SoakOptions) ([]Soak, error) {
	var all []Soak
	idle := min(max(o.For/12, 10*time.Second), 5*time.Minute)
	for _, s := range []struct {
		name   string
		d      time.Duration
		folder string
		rate   float64
		env    []string
	}{
		{SoakLive, o.For, SoakLive, o.Rate, nil},
		{SoakIdle, idle, SoakLive, 0, nil},
		// Use small transactions, since a real month would consist of many.
		{SoakMonth, 0, SoakMonth, 0, []string{"WEIR_COMMIT_INTERVAL=5ms", "WEIR_BACKLOG_INTERVAL=20ms"}},
	} {
		if s.name == SoakMonth && o.Month == 0 {
			continue
		}
		switch s.name {
		case SoakLive:
			o.Log(fmt.Sprintf("live: %g orders/s for %v", s.rate, s.d))
		case SoakIdle:
			o.Log(fmt.Sprintf("idle: no events for %v", s.d))
		case SoakMonth:
			o.Log(fmt.Sprintf("month: %d orders spanning thirty days, at full speed", o.Month))
		}
		runs := make([]Soak, len(o.Binaries))
		g, ctx := errgroup.WithContext(ctx)
		for i, binary := range o.Binaries {
			g.Go(func() (err error) {
				w := &soakProcess{Soak: Soak{Binary: binary, Scenario: s.name}}
				w.folder = filepath.Join(o.Dir, fmt.Sprintf("%s-%d", s.folder, i))
				if w.child, err = w.start(s.rate, s.env); err != nil {
					return err
				}
				defer func() {
					_, peak, stopErr := w.stop()
					w.Peak = peak
					runs[i], err = w.Soak, errors.Join(err, stopErr)
				}()
				if err := w.ready(ctx); err != nil {
					return err
				}
				if s.name == SoakMonth {
					return w.month(ctx, o.Month)
				}
				return w.live(ctx, s.d)
			})
		}
		if err := g.Wait(); err != nil {
			return all, fmt.Errorf("%s: %w", s.name, err)
		}
		all = append(all, runs...)
	}
	return all, nil
}

// soakProcess is a `weir up` process that is being sampled.
type soakProcess struct {
	Soak
	*child
	folder, kafka string
	began         time.Time
}

func (w *soakProcess) start(rate float64, env []string) (*child, error) {
	return startProcess("up", w.Binary, env, "", "up", "--data", w.folder, "--listen", "127.0.0.1:0", "--kafka-listen",
		"127.0.0.1:0", "--generate", strconv.FormatFloat(rate, 'g', -1, 64), "--rhythm=false", "--log-level", "warn")
}

var printed = regexp.MustCompile(`dashboard +http://(\S+)\s+kafka +(\S+)`)

// ready waits until the process has printed its addresses and reports that it is ready.
func (w *soakProcess) ready(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	for {
		if m := printed.FindStringSubmatch(w.log.String()); m != nil {
			w.listen, w.kafka = m[1], m[2]
			return awaitReady(ctx, w.child)
		}
		if err := errors.Join(w.check(), wait(ctx, sampleEvery)); err != nil {
			return fmt.Errorf("weir up did not print its addresses: %w", err)
		}
	}
}

// sample records the process's current resource usage.
func (w *soakProcess) sample() error {
	if err := w.check(); err != nil {
		return err
	}
	if w.began.IsZero() {
		w.began = time.Now()
	}
	s := Sample{At: time.Since(w.began), CPU: w.cpu(), Stored: folderBytes(w.folder)}
	var err error
	if s.Resident, err = w.resident(); err != nil {
		return err
	}
	if s.Written, err = w.written(); err != nil {
		return err
	}
	w.Samples = append(w.Samples, s)
	return nil
}

// isBusy reports whether the process used more than half a core between the last two samples.
func (w *soakProcess) isBusy() bool {
	n := len(w.Samples)
	if n < 2 {
		return true
	}
	from, to := w.Samples[n-2], w.Samples[n-1]
	return to.CPU-from.CPU > (to.At-from.At)/2
}

// soakPoints is the target number of samples per scenario.
const soakPoints = 180

func (w *soakProcess) live(ctx context.Context, d time.Duration) error {
	if err := wait(ctx, soakWarm(d)); err != nil {
		return err
	}
	for every := max(d/soakPoints, 500*time.Millisecond); ; {
		if err := w.sample(); err != nil {
			return err
		}
		if time.Since(w.began) >= d {
			return nil
		}
		if err := wait(ctx, every); err != nil {
			return err
		}
	}
}

// month generates thirty days of orders as fast as possible, and waits until all of them have been processed.
func (w *soakProcess) month(ctx context.Context, orders int) error {
	const month = 30 * 24 * time.Hour
	shop, err := startProcess("generate", w.Binary, nil, "",
		"generate", "--brokers", w.kafka, "--orders", strconv.Itoa(orders),
		"--rate", strconv.FormatFloat(float64(orders)/month.Seconds(), 'g', -1, 64),
		"--start", time.Now().Add(-month-orderLife).UTC().Format(time.RFC3339), "--log-level", "warn")
	if err != nil {
		return err
	}
	defer shop.stop()
	const every, settle = 500 * time.Millisecond, 45 * time.Second // settle lets the process release the burst's memory
	// tolerated lag: a few watermarks are always in flight
	const watermarks = 10
	for quiet := time.Now(); time.Since(quiet) < settle; {
		if err := errors.Join(w.sample(), wait(ctx, every)); err != nil {
			return err
		}
		ended, err := shop.ended()
		if err != nil {
			return err
		}
		// The status request may time out under load, and the broker still compacts tables after the last event.
		if s, err := w.status(ctx); !ended || err != nil || s.lag() > watermarks || w.isBusy() {
			quiet = time.Now()
		}
	}
	return nil
}

// written returns the number of bytes that the child has written to disk. The kernel counts whole dirtied pages.
func (c *child) written() (int64, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", c.cmd.Process.Pid))
	if err != nil {
		return 0, fmt.Errorf("measuring disk writes requires /proc: %w", err)
	}
	for line := range strings.Lines(string(b)) {
		if text, ok := strings.CutPrefix(line, "write_bytes: "); ok {
			return strconv.ParseInt(strings.TrimSpace(text), 10, 64)
		}
	}
	return 0, errors.New("/proc/…/io has no write_bytes")
}
