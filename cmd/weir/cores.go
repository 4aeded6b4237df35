package main

import (
	"context"
	"os"
	"runtime"
	"time"

	"weir/topology/cores"
)

// A calm process runs on one core. Go wakes a second one whenever some work could run beside other work, and a live
// stream's work comes in many small pieces: waking takes more CPU than there is to share.
const (
	calmCores = 0.3 // a calm process uses less of one core, over seconds
	busyCores = 0.8 // and at once gets all cores again when it uses so much
	calmFor   = 5 * time.Second
	lookEvery = 500 * time.Millisecond
)

// calmSlack is how late the timers of a calm process may be. While a goroutine runs, Go's monitor thread wakes every
// 20 µs plus the slack, which takes a seventh of a live stream's CPU with Linux's default slack. A busy process keeps
// that default: on several cores, Go's scheduler relies on short sleeps.
const calmSlack = time.Millisecond

// calmness follows how much CPU a process uses. A moment's garbage collection doesn't end a calm.
type calmness struct {
	average float64   // cores, over the last seconds
	busyAt  time.Time // or when it began
}

// after is whether the process is calm, having used so many cores since the last call.
func (c *calmness) after(used float64, now time.Time) bool {
	c.average += (used - c.average) / 8
	if used >= busyCores || c.average >= calmCores {
		c.busyAt = now
	}
	return now.Sub(c.busyAt) >= calmFor
}

// shareCores gives the process one core while it is calm, and otherwise those that Go finds. $GOMAXPROCS wins.
func (a *app) shareCores(ctx context.Context) error {
	if os.Getenv("GOMAXPROCS") != "" {
		return nil
	}
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	var wake func() // nil: the process isn't calm
	defer func() {
		if wake != nil {
			wake()
		}
	}()
	last, used := time.Now(), cpuTime()
	c := calmness{busyAt: last}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		now, total := time.Now(), cpuTime()
		isCalm := c.after(float64(total-used)/float64(now.Sub(last)), now)
		last, used = now, total
		switch {
		case isCalm && wake == nil:
			wake = a.calmDown()
		case !isCalm && wake != nil:
			wake()
			wake = nil
		}
	}
}

// calmDown sets the process up for little work, until the returned function is called.
func (a *app) calmDown() (wake func()) {
	runtime.GOMAXPROCS(1)
	before, err := cores.SetTimerSlack(calmSlack)
	if err != nil {
		a.log.Debug("timers stay exact, which takes more CPU", "error", err)
		return runtime.SetDefaultGOMAXPROCS
	}
	return func() {
		if _, err := cores.SetTimerSlack(before); err != nil {
			a.log.Warn("cannot make timers exact again; a backlog may take longer", "error", err)
		}
		runtime.SetDefaultGOMAXPROCS()
	}
}
