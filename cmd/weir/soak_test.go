package main

import (
	"testing"
	"time"

	"weir/cmd/weir/internal/bench"
)

// This is a short version of `make soak`, without the CPU limits, which need a dedicated machine. Fifteen seconds are
// enough to catch a regression: without adaptive commit intervals and deferred LevelDB writes, weir up used 207 MB of
// memory and wrote 22 MB a minute in this test.
func TestUpStaysSmall(t *testing.T) {
	longForm(t)
	t.Parallel()
	name, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	runs, err := bench.RunSoak(t.Context(), bench.SoakOptions{Binaries: []string{name}, For: 15 * time.Second, Rate: 10,
		Dir: t.TempDir(), Log: func(string) {}})
	if err != nil {
		t.Fatal(err)
	}
	for _, run := range runs {
		if mb := run.Memory() >> 20; mb > 150 {
			t.Errorf("%s: %d MB of memory", run.Scenario, mb)
		}
		if mb := run.WrittenPerMinute() / (1 << 20); mb > 15 {
			t.Errorf("%s: %.1f MB written a minute", run.Scenario, mb)
		}
		t.Logf("%s: %d MB, %.1f MB written a minute, %.1f%% of a core", run.Scenario, run.Memory()>>20,
			run.WrittenPerMinute()/(1<<20), 100*run.CPU())
	}
}
