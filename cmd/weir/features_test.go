package main

import (
	"encoding/csv"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestFeaturesFromTheOrdersTableAreThoseFromFiles(t *testing.T) {
	t.Parallel()
	events := filepath.Join(t.TempDir(), "events.ndjson")
	succeed := func(args ...string) result {
		t.Helper()
		r := weir(t, invocation{args: args})
		if r.code != 0 {
			t.Fatalf("weir %s: exit code %d\n%s", strings.Join(args, " "), r.code, r.err)
		}
		return r
	}
	succeed("generate", "--start", "2026-01-01T00:00:00Z", "--orders", "300", "--rate", "5", "--seed", "3",
		"--life-scale", "0.00001", "--output", events)
	up := startUp(t, still)
	defer up.stop()
	up.settled(replayed(t, still, up.kafka, events))

	export := func(args ...string) [][]string {
		t.Helper()
		records, err := csv.NewReader(strings.NewReader(succeed(append([]string{"features", "export"}, args...)...).out)).
			ReadAll()
		if err != nil || len(records) < 200 || !slices.Contains(records[0], "seller_payments_1h") {
			t.Fatalf("%v: %d lines, error %v", args, len(records), err)
		}
		return records
	}
	stored, read := export("--brokers", up.kafka), export("--events", events)
	if len(stored) != len(read) {
		t.Fatalf("%d lines from the table, and %d from the file", len(stored), len(read))
	}
	for i := range stored {
		if !slices.Equal(stored[i], read[i]) {
			t.Fatalf("line %d from the table:\n%v\nand from the file:\n%v", i+1, stored[i], read[i])
		}
	}

	r := weir(t, invocation{args: []string{"features", "export", "--brokers", up.kafka, "--truth", events}})
	if r.code == 0 || !strings.Contains(r.err, "weir labels upload") {
		t.Errorf("--truth without --events: exit code %d\n%s", r.code, r.err)
	}
}
