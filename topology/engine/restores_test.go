package engine

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

func TestProgressOfRestoringTables(t *testing.T) {
	reg, now := prometheus.NewRegistry(), time.Unix(1_800_000_000, 0)
	rt := &Runtime{stats: newStats(reg, "weir-orders")}
	r, waits := &rt.stats.restores, Health{Reason: restoring}
	expect := func(when, reason string, left, seconds float64) {
		t.Helper()
		if got := rt.withProgress(waits, now).Reason; got != reason {
			t.Errorf("%s: %q, want %q", when, got, reason)
		}
		if l, s := gauge(t, reg, "records"), gauge(t, reg, "seconds"); l != left || s != seconds {
			t.Errorf("%s: %v records and %v s left, want %v and %v", when, l, s, left, seconds)
		}
	}
	first, second := topicPartition{"weir-orders-table", 0}, topicPartition{"weir-orders-table", 1}
	// the local copy already reaches offset 1,000
	r.parts, r.began = map[topicPartition]*span{first: {1_000, 1_000}, second: {}}, now
	r.ends = map[topicPartition]int64{first: 5_000, second: 2_000}
	expect("nothing is read yet", restoring, 0, 0)

	now = now.Add(10 * time.Second)
	r.read(first, 2_000, 5_000, now)
	expect("one partition answers", restoring+": 16% done, about 50s left", 5_000, 50)

	r.read(first, 5_000, 5_000, now)
	r.read(second, 1_000, 2_000, now)
	expect("both are read", restoring+": 83% done, about 2s left", 1_000, 2)

	r.read(first, 5_001, 5_001, now.Add(time.Hour)) // it had caught up, so this is no progress
	if at := r.lastAdvance(); !at.Equal(now) {
		t.Errorf("last advanced at %s, want %s", at, now)
	}

	r.finish()
	expect("the group works", restoring, 0, 0)
	if h := rt.withProgress(Health{Reason: committing}, now); h.Reason != committing {
		t.Errorf("an unrelated reason was changed to %q", h.Reason)
	}
}

// gauge returns the value of the restore gauge for a unit, "records" or "seconds".
func gauge(t *testing.T, reg *prometheus.Registry, unit string) float64 {
	t.Helper()
	families, err := reg.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		if f.GetName() == "weir_engine_restore_left_"+unit {
			return f.GetMetric()[0].GetGauge().GetValue()
		}
	}
	t.Fatalf("no restore gauge for %s", unit)
	return 0
}
