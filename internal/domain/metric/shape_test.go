package metric

import (
	"testing"

	"weir/internal/domain/table"
)

// Label numbers and hashes are stored in rows, so they must never change.
func TestShapesAreStable(t *testing.T) {
	set := loadFile(t, "metrics.yaml")
	for name, want := range map[string]Shape{
		"orders":  {Labels: 0x07030201, Meaning: 0x3bf6ed8f},
		"revenue": {Labels: 0x07020108, Meaning: 0xb6c5b038},
	} {
		if got := set.Lookup(name).shape; got != want {
			t.Errorf("%s: %#x, want %#x", name, got, want)
		}
	}
}

func TestApartKeysRoundTrip(t *testing.T) {
	s := Shape{Labels: 1, Meaning: 2}
	for _, key := range []string{"orders/1m/2026-01-01T00:00:00Z/eu,DE", "orders/1m/2026-01-01T00:00:00Z/", "orders/1m/2026-01-01T00:00:00Z/deadbeef"} {
		if plain, apart := CutShape(key); apart || plain != key {
			t.Errorf("CutShape(%s) found a suffix in a plain key", key)
		}
		suffixed := s.Apart(key)
		if plain, apart := CutShape(suffixed); !apart || plain != key || s.Apart(suffixed) != suffixed {
			t.Errorf("CutShape(%s) = %s, %v", suffixed, plain, apart)
		}
	}
}

func TestShapeOfRowRejectsTruncatedRow(t *testing.T) {
	row, err := (&table.Cell{Count: 1, Distinct: []byte("long enough"), Labels: 3, Meaning: 4}).MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	if s, err := ShapeOfRow(row); err != nil || s != (Shape{Labels: 3, Meaning: 4}) {
		t.Errorf("%v %v", s, err)
	}
	if _, err := ShapeOfRow(row[:len(row)-2]); err == nil {
		t.Error("no error for a truncated row")
	}
}

// Any input must either compile or produce an error.
func FuzzDefinitions(f *testing.F) {
	f.Add("metrics:\n  - {name: a, help: A., on: order.created, value: count, where: country == de, labels: [region], windows: [{every: 1d, keep: 90d}], grace: 24h}\n")
	f.Fuzz(func(t *testing.T, text string) {
		d, err := Parse("metrics.yaml", []byte(text))
		if err == nil {
			_, err = d.Compile()
		}
		if err == nil {
			checkRoundTrip(t, d.Stand(), d)
		}
		if err != nil && err.Error() == "" {
			t.Fatal("empty error message")
		}
	})
}
