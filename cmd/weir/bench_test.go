package main

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"weir/configs"
)

// Like other commands, bench creates the data folder if it is missing. It must leave the folder empty.
func TestBenchCreatesTheDataFolder(t *testing.T) {
	chosen := filepath.Join(t.TempDir(), "disk", "weir")
	config, err := configs.Load(configs.Sourced{Flags: map[string]string{"data_dir": chosen}})
	if err != nil {
		t.Fatal(err)
	}
	a := &app{Loaded: config}
	if err := a.inBenchDir(func(_, dir string) error {
		if filepath.Dir(dir) != chosen {
			t.Errorf("the tables are in %s, not in %s", dir, chosen)
		}
		return os.WriteFile(filepath.Join(dir, "table"), nil, 0o600)
	}); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(chosen); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// benchPrints runs a small benchmark. The tests check its results, but not its timings, which need an idle machine.
func benchPrints(t *testing.T, want string, args ...string) {
	t.Helper()
	r := weir(t, invocation{args: append([]string{"bench", "--data", t.TempDir()}, args...)})
	if r.code != 0 || !regexp.MustCompile(want).MatchString(r.out) {
		t.Errorf("exit code %d, want 0 and output that matches %s:\n%s%s", r.code, want, r.out, r.err)
	}
}

// The benchmark itself fails unless weir up has counted every event and order.
func TestBenchLoadsAYearOfHistory(t *testing.T) {
	longForm(t)
	t.Parallel()
	benchPrints(t, `^HISTORY orders=\d{3} events=\d{3,4} seconds=\d`, "--config", "history", "--orders", "200")
}

// Seven processes and their restarts take too long for `make test`, so this is part of `make crash`.
func TestBenchFindsEveryOrderDuringRestarts(t *testing.T) {
	benchPrints(t, `EVERY_ORDER requests=200 not_found=0 failed=0 .*\nRESTART requests=[1-9]\d+ not_found=0 `,
		"--config", "fleet", "--orders", "100", "--brokers", crashKafka(t))
}
