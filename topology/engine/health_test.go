package engine

import (
	"testing"
	"time"
)

func TestHealth(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	second := func(n int) time.Time { return start.Add(time.Duration(n) * time.Second) }
	v := &vitals{}
	for _, step := range []struct {
		what   string
		at     int // seconds
		event  func(now time.Time)
		since  int
		reason string // empty if the group is working
	}{
		{"started", 1, func(now time.Time) { v.setWaiting(now, "joining") }, 1, "joining"},
		{"joined", 2, func(now time.Time) { v.setWaiting(now, "restoring") }, 1, "restoring"},
		{"restored", 5, v.setWorking, 5, ""},
		{"a barrier", 20, func(now time.Time) { v.recordBarrier(now, false) }, 5, ""},
		{"silence", 51, func(time.Time) {}, 20, "no progress for 31s while fetching"},
		{"progress resumes", 60, func(now time.Time) { v.recordBarrier(now, false) }, 60, ""},
		{"partitions stuck", 61, func(now time.Time) { v.setStuck(now, "orders/3") }, 61,
			"unread records, but fetches return none: orders/3"},
		{"still stuck", 70, func(now time.Time) { v.setStuck(now, "orders/3, orders/4") }, 61,
			"unread records, but fetches return none: orders/3, orders/4"},
		{"no longer stuck", 71, func(now time.Time) { v.setStuck(now, "") }, 71, ""},
		{"fails", 80, func(now time.Time) { v.recordFailure(now, "no disk") }, 80, "no disk"},
		{"joins again", 81, func(now time.Time) { v.setWaiting(now, "joining") }, 80, "no disk"},
		{"works until the next record", 82, v.setWorking, 80, "no disk"},
		{"fails again", 83, func(now time.Time) { v.recordFailure(now, "still no disk") }, 80, "still no disk"},
		{"works", 84, v.setWorking, 80, "still no disk"},
		{"idle, not long enough", 90, func(now time.Time) { v.recordBarrier(now, true) }, 80, "still no disk"},
		{"with work", 95, func(now time.Time) { v.recordBarrier(now, false) }, 80, "still no disk"},
		{"commits", 96, v.clearFailure, 96, ""},
		{"fails once more", 97, func(now time.Time) { v.recordFailure(now, "fenced") }, 97, "fenced"},
		{"idle for long", 110, func(now time.Time) { v.recordBarrier(now, true) }, 110, ""},
	} {
		now := second(step.at)
		step.event(now)
		want := Health{Working: step.reason == "", Since: second(step.since), Reason: step.reason}
		if got := v.at(now); got != want {
			t.Errorf("%s: %+v, want %+v", step.what, got, want)
		}
	}
	if h := (&vitals{}).at(start); h.Working {
		t.Errorf("not started: %+v", h)
	}
}

// A processor is restarted if a call never returns or partitions stay stuck. The same stuck partitions cause at most
// one restart per hour.
func TestHungProcessorsAreRestarted(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	v := &vitals{}
	if why := v.hung(start); why != "" {
		t.Errorf("restarted before starting: %s", why)
	}
	v.setWaiting(start, restoring)
	if why := v.hung(start.Add(hungAfter + time.Second)); why != "" {
		t.Errorf("restarted while restoring large tables: %s", why)
	}
	v.setWorking(start)
	v.setActivity(committing)
	now := start.Add(hungAfter + time.Second)
	if want := "no progress for 3m0s while committing"; v.hung(now) != want {
		t.Errorf("a hung commit was not reported as %q", want)
	}
	if why := v.hung(now.Add(time.Second)); why != "" {
		t.Errorf("restarted twice in a row: %s", why)
	}
	v.setStuck(now, "orders/3")
	for _, step := range []struct {
		after    time.Duration
		restarts bool
	}{{hungAfter, false}, {hungAfter + time.Second, true}, {2 * hungAfter, false}, {2 * time.Hour, true}} {
		at := now.Add(step.after)
		v.recordBarrier(at, true) // the loop itself keeps running
		if why := v.hung(at); (why != "") != step.restarts {
			t.Errorf("stuck for %s: restart %q, want one: %t", step.after, why, step.restarts)
		}
	}
}

func TestWatchdogCountsProgressNotAttempts(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	const step = 10 * time.Second
	for _, c := range []struct {
		name    string
		repeat  func(v *vitals, now time.Time)
		restart time.Duration // 0: not within two hours
	}{
		{"failed joins", func(v *vitals, now time.Time) {
			v.setWaiting(now, "cannot join the group: timed out")
			v.setWaiting(now, joining)
			v.recordRestore(now) // standby copies keep reading
		}, hungAfter + step},
		{"refused commits", func(v *vitals, now time.Time) {
			v.recordBarrier(now, false)
			v.recordFailure(now, "commit refused")
		}, hungAfter + step},
		{"commits that succeed when retried", func(v *vitals, now time.Time) {
			v.recordFailure(now, "commit refused")
			v.recordBarrier(now, false)
			v.clearFailure(now)
		}, 0},
		{"a stalled restore", func(v *vitals, now time.Time) {
			v.setWaiting(now, restoring)
			v.recordRestore(start)
		}, restoreHungAfter + step},
		{"a long restore", func(v *vitals, now time.Time) {
			v.setWaiting(now, restoring)
			v.recordRestore(now)
		}, 0},
		{"a quiet night", func(v *vitals, now time.Time) { v.recordBarrier(now, true) }, 0},
		{"a pause for repartitioning", func(v *vitals, now time.Time) { v.startWaiting(now, "paused") }, 0},
	} {
		v := &vitals{}
		v.setWorking(start)
		var restart time.Duration
		for after := time.Duration(0); after < 2*time.Hour && restart == 0; after += step {
			if c.repeat(v, start.Add(after)); v.hung(start.Add(after)) != "" {
				restart = after
			}
		}
		if restart != c.restart {
			t.Errorf("%s: restarted after %s, want %s", c.name, restart, c.restart)
		}
	}
}
