package cases

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"weir/topology/event"
	"weir/topology/sim"
	"weir/topology/testkit/exact"
	"weir/views/demo"
)

func TestDemoHasOneCaseForEachIncident(t *testing.T) {
	if !exact.Asked() {
		t.Skip("generating the demo's history takes too long; run make exact")
	}
	now := time.Now()
	shop, err := demo.Create(t.TempDir(), now)
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var records []sim.Record
	collect := func(stream, key string, value []byte) error {
		var e struct{ Time time.Time }
		err := json.Unmarshal(value, &e)
		if age := now.Sub(e.Time); age < time.Hour {
			stop()
		} else if age < 6*time.Hour { // the waiting cases are within these hours
			records = append(records, sim.Record{Topic: stream, Key: key, Value: slices.Clone(value),
				Timestamp: event.UnixMilli(e.Time.UnixMilli())})
		}
		return err
	}
	err = shop.Run(ctx, demo.Output{Event: collect, Flush: func() error { return nil }})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, c := range simulate(t, builtInRules(t), records).build(t) {
		got = append(got, c.Sentence)
	}
	slices.Sort(got)
	check(t, "cases", got, []string{"9 customers share 1 device and 1 address",
		"Large order right after account changes: 1 order", "Several orders from a new customer: 3 orders"})
}
