package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"weir/topology/testkit/tier"
	"weir/views/api"
)

// measuredShop is a weir up for separate view servers to follow.
type measuredShop struct{ *running }

func startMeasuredShop(t *testing.T) *measuredShop {
	return &measuredShop{startUp(t, "", "--partitions", "2")}
}

// serve starts a view server. The binary "" is a fresh build.
func (s *measuredShop) serve(binary, data string) *running {
	r := startVersion(s.t, binary, "serve", "", "serve", "--brokers", s.kafka, "--listen", "127.0.0.1:0",
		"--data", data)
	r.api = r.says(`dashboard=(http://\S+)`)
	return r
}

// load processes a month of the generated shop, and returns the number of events.
func (s *measuredShop) load(orders int) int64 {
	const month = 30 * 24 * time.Hour
	file := filepath.Join(s.t.TempDir(), "events.ndjson")
	defer os.Remove(file)
	// The last disputes come months after their orders, and must not be in the future.
	mustSucceed(s.t, "generate", "--orders", fmt.Sprint(orders), "--rate", fmt.Sprint(float64(orders)/month.Seconds()),
		"--life-scale", "0.1", "--start", time.Now().Add(-2*month).UTC().Format(time.DateOnly)+"T00:00:00Z",
		"--output", file)
	events := replayed(s.t, "", s.kafka, file)
	s.settled(events)
	return events
}

// gauge returns a figure without labels from /metrics.
func (r *running) gauge(name string) float64 {
	r.t.Helper()
	_, body := r.get("/metrics", nil)
	found := regexp.MustCompile(`(?m)^` + name + ` (\S+)$`).FindStringSubmatch(body)
	if found == nil {
		r.t.Fatalf("/metrics has no %s", name)
	}
	value, err := strconv.ParseFloat(found[1], 64)
	if err != nil {
		r.t.Fatal(err)
	}
	return value
}

// useLists waits for complete lists of orders and cases, and returns their lengths.
func (r *running) useLists() (orders, cases int) {
	orders = r.listOrders("/v1/orders", false).Total
	r.wait("the cases are complete", func() bool {
		var list api.CaseList
		status, _ := r.get("/v1/cases", &list)
		cases = list.Total
		return status == http.StatusOK && !list.Meta.Partial
	})
	return orders, cases
}

// memoryInUse returns the median resident memory, in MB, while lists, ledger and cases are requested every second.
func (r *running) memoryInUse(when string) float64 {
	var resident []float64
	var orders, cases int
	for tick := time.Tick(time.Second); len(resident) < 15; <-tick {
		orders, cases = r.useLists()
		r.awaitText("/v1/ledger", `"rules"`)
		resident = append(resident, r.gauge("process_resident_memory_bytes")/1e6)
	}
	slices.Sort(resident)
	median := resident[len(resident)/2]
	_, profile := r.get("/debug/pprof/heap?gc=1", nil)
	r.t.Logf("%s: %d orders, %d cases: %.0f MB resident (%.0f to %.0f), %.0f MB of live heap", when, orders, cases,
		median, resident[0], slices.Max(resident), r.gauge("go_memstats_heap_alloc_bytes")/1e6)
	if err := os.WriteFile(filepath.Join(r.t.ArtifactDir(), when+".pprof"), []byte(profile), 0o600); err != nil {
		r.t.Error(err)
	}
	return median
}

// TestGrowthOfAViewServer compares a shop of WEIR_GROWTH_ORDERS orders a month with one of ten times as many. With
// -artifacts, it keeps heap profiles.
func TestGrowthOfAViewServer(t *testing.T) {
	tier.Quality(t)
	n, err := strconv.Atoi(os.Getenv("WEIR_GROWTH_ORDERS"))
	if err != nil {
		t.Skip("a measurement that needs WEIR_GROWTH_ORDERS")
	}
	memory := map[string][]float64{}
	for _, orders := range []int{n, 10 * n} {
		t.Run(fmt.Sprint(orders), func(t *testing.T) {
			shop, data := startMeasuredShop(t), t.TempDir()
			events := shop.load(orders)
			r := shop.serve(os.Getenv("WEIR_BINARY"), data)
			r.settled(events)
			r.ready()
			r.wait("the facts are current", func() bool { return r.gauge("weir_facts_lag_records") == 0 })
			memory["loaded"] = append(memory["loaded"], r.memoryInUse("loaded"))
			want, _ := r.useLists()
			r.stop()

			began := time.Now()
			r = shop.serve(os.Getenv("WEIR_BINARY"), data)
			got := r.listOrders("/v1/orders", false).Total
			took := time.Since(began)
			t.Logf("the list is complete %.2f s after a restart", took.Seconds())
			if got != want || got < orders || took > 2*time.Second {
				t.Errorf("it has %d orders, want %d (at least %d) within 2 s", got, want, orders)
			}
			memory["restarted"] = append(memory["restarted"], r.memoryInUse("restarted"))
		})
	}
	for when, mb := range memory {
		if len(mb) == 2 {
			checkRatio(t, when+": MB with ten times the orders", mb[1], mb[0], 1.5)
		}
	}
}

func checkRatio(t *testing.T, what string, got, base, limit float64) {
	t.Helper()
	t.Logf("%s: %.1f against %.1f, %.2f times as much", what, got, base, got/base)
	if got > limit*base {
		t.Errorf("want at most %v times", limit)
	}
}

// TestLiveCPUBesideAnotherVersion compares view servers with those of the binary in WEIR_BESIDE. They all follow one
// stream at the same time, so that other work on the machine affects them alike.
func TestLiveCPUBesideAnotherVersion(t *testing.T) {
	tier.Quality(t)
	other := os.Getenv("WEIR_BESIDE")
	if other == "" {
		t.Skip("a measurement that needs WEIR_BESIDE")
	}
	shop := startMeasuredShop(t)
	var servers []*running
	for _, binary := range slices.Repeat([]string{os.Getenv("WEIR_BINARY"), other}, 2) {
		servers = append(servers, shop.serve(binary, t.TempDir()))
	}
	cpu := make([]float64, len(servers))
	for i, r := range servers {
		if r.ready(); i >= 2 {
			r.useLists()
		}
	}
	for i, r := range servers {
		cpu[i] = -r.gauge("process_cpu_seconds_total")
	}
	mustSucceed(t, "generate", "--brokers", shop.kafka, "--rate", "100", "--rhythm=false", "--orders", "5000",
		"--life-scale", "0.000001")
	for _, r := range servers {
		r.keptUp()
	}
	for i, r := range servers {
		cpu[i] += r.gauge("process_cpu_seconds_total")
	}
	checkRatio(t, "CPU seconds without requests", cpu[0], cpu[1], 1.25)
	checkRatio(t, "CPU seconds with lists and cases", cpu[2], cpu[3], 1.25)
	orders, cases := servers[2].useLists()
	otherOrders, otherCases := servers[3].useLists()
	t.Logf("%d orders and %d cases, against %d and %d; weir up took %.1f CPU seconds", orders, cases, otherOrders,
		otherCases, stopAndSumCPU(shop.running).Seconds())
}
