package main

import (
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/configs"
	"weir/topology/event"
	"weir/topology/testkit/tier"
	"weir/views/api"
	"weir/views/demo"
)

// openDemoIn opens the demo shop of a folder as weir up does, with the given configuration file.
func openDemoIn(t *testing.T, dir, config string) (*app, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "weir.yaml")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	loaded, err := configs.Load(configs.Sourced{File: file})
	if err != nil {
		t.Fatal(err)
	}
	a := &app{Loaded: loaded, log: slog.New(slog.DiscardHandler)}
	a.DataDir = dir
	return a, a.openDemo(time.Now())
}

func TestDemoDataIsRefusedOrLabelled(t *testing.T) {
	const own = "sources: [{topic: shop-orders}]"
	dir := t.TempDir()
	if a, err := openDemoIn(t, dir, own); err != nil || a.demo != nil {
		t.Fatalf("a real shop got a demo: %v", err)
	}
	if a, err := openDemoIn(t, dir, "{}"); err != nil || !a.runsDemo() {
		t.Fatalf("a new folder got no demo: %v", err)
	}
	if _, err := openDemoIn(t, dir, own); err == nil || !strings.Contains(err.Error(), "--data my-shop") {
		t.Errorf("own sources in the demo's folder: got %v", err)
	}
	if a, err := openDemoIn(t, dir, "up: {generate: 0}"); err != nil || a.runsDemo() || a.demo == nil {
		t.Errorf("a stopped demo lost its label: %v", err)
	}
	legacy := []byte(`{"opened":"2026-05-06T09:30:00Z","sent":0}`)
	if err := os.WriteFile(filepath.Join(dir, "demo.json"), legacy, 0o600); err != nil {
		t.Fatal(err)
	}
	if a, err := openDemoIn(t, dir, own); err != nil || a.runsDemo() || a.demo == nil {
		t.Errorf("an earlier version's folder must start, with the label: %v", err)
	}
}

func TestUpGeneratesHistoryOnlyOnFirstStart(t *testing.T) {
	tier.Slow(t)
	longForm(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	first := launchUp(t, "", "--data", dir, "--partitions", "3")
	first.eventually("the history is not sent", func() string {
		var d demo.Demo
		if _, _ = first.get("/v1/demo", &d); d.Progress < 1 {
			return fmt.Sprint(d.Progress)
		}
		return ""
	})
	var found api.AlertList
	for _, rule := range []string{"card_testing_ip", "promo_abuse_device", "password_guessed"} {
		first.wait(rule, func() bool {
			status, _ := first.get("/v1/alerts?rule="+rule, &found)
			return status == http.StatusOK && len(found.Alerts) > 0
		})
	}
	first.awaitAnswer("", "/v1/assessments", `"by":"demo-shop"`)
	if first.get("/v1/alerts", &found); len(found.Alerts) > 12 {
		t.Errorf("%d alerts for two attacks, a takeover and a ring", len(found.Alerts))
	}
	first.stop()

	second := launchUp(t, "", "--data", dir, "--partitions", "3")
	ids, records := map[string]bool{}, consume(t, second.kafka, "orders")
	for _, r := range records {
		e, err := event.Canonical().Parse(r.Value, 0)
		if err != nil {
			t.Fatal(err)
		}
		ids[e.ID] = true
	}
	if again := len(records) - len(ids); again > 5 { // the last few events are resent, and deduplicated
		t.Errorf("%d of %d events were resent", again, len(records))
	}
	second.stop()
}
