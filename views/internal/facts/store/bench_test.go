package store

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"weir/views/internal/facts"
	"weir/views/internal/facts/factstest"
)

// fill adds orders of a generated shop in batches, with the merges that become due.
func fill(b *testing.B, orders int) *Store {
	rows, schema := factstest.Shop(b, 1, 1000, 20), facts.NewSchema()
	ids := slices.Sorted(maps.Keys(rows))
	s, err := Open(Config{Dir: b.TempDir(), Schema: schema})
	must(b, err)
	b.Cleanup(func() { must(b, s.Close()) })
	b.ResetTimer()
	for n := 0; n < orders; {
		changes := make([]Change, min(500, orders-n))
		for i := range changes {
			id := fmt.Sprint("o-", n)
			changes[i] = Change{ID: id, Facts: schema.Of(id, rows[ids[n%len(ids)]])}
			n++
		}
		err := s.Apply(changes, nil)
		for more := true; more && err == nil; {
			more, err = s.Merge()
		}
		must(b, err)
	}
	return s
}

func BenchmarkStoringAnOrder(b *testing.B) {
	stats := fill(b, b.N).Stats()
	b.ReportMetric(float64(stats.Bytes)/float64(stats.Orders), "disk-B/op")
	b.ReportMetric(float64(stats.Segments), "segments")
}

func BenchmarkScanning100000Orders(b *testing.B) {
	snap := fill(b, 100_000).Snapshot()
	defer snap.Close()
	read := facts.Read{Columns: []string{facts.CreatedAt, facts.Currency, "country", "total"}}
	for b.Loop() {
		must(b, snap.Scan(b.Context(), read, func(*facts.Block) error { return nil }))
	}
}
