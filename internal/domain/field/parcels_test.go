package field

import (
	"strings"
	"testing"

	"weir/internal/domain/table"
	"weir/internal/event"
)

func TestOrderIsDeliveredWhenItsLastParcelIs(t *testing.T) {
	for history, want := range map[string]int64{
		"dispatched p1, delivered p1":                                   2,
		"dispatched p1, dispatched p2, delivered p1":                    0,
		"dispatched p1, dispatched p2, delivered p1, delivered p2":      4,
		"created p1, created p2, delivered p1":                          0,
		"dispatched p1, delivered p1, returned p1":                      2,
		"dispatched p1, delivered p1, returned r1":                      2,
		"dispatched p1, returned r1, delivered p1":                      3,
		"dispatched p1, delivered p1, created r1, in_transit r1":        2,
		"dispatched p1, delivered p1, created p2, dispatched p2":        0,
		"delivered p1, created p2, dispatched p2, delivered p2":         4,
		"dispatched p1, delivered p1, delivered p1, failed r1":          2,
		"dispatched p1, failed p1, returned p1":                         0,
		"delivered p1, dispatched p2, created p3, delivered p2":         0,
		"dispatched p1, delivered p1, created r1, returned r1":          2,
		"dispatched p1, in_transit p1, delivered p1, created , failed ": 3,
		"dispatched p1, cancelled p1, dispatched p2, delivered p2":      4,
		"dispatched p1, dispatched p2, delivered p2, cancelled p1":      3,
	} {
		o := &table.Order{Created: true}
		for i, line := range strings.Split(history, ", ") {
			name, parcel, _ := strings.Cut(line, " ")
			kind, known := event.ParseType("shipment." + name)
			if !known {
				t.Fatal(line)
			}
			undone := name != "cancelled" && strings.Contains(history, "cancelled "+parcel)
			o.Entries = append(o.Entries,
				&table.Entry{Type: uint32(kind), Reference: parcel, AtMs: int64(i + 1), Offset: int64(i),
					Undone: undone})
			if kind == event.ShipmentDelivered && o.DeliveredAtMs == 0 {
				o.DeliveredAtMs = int64(i + 1)
			}
		}
		if got := DeliveredAt(o); got != want {
			t.Errorf("%s: delivered at %d, want %d", history, got, want)
		}
	}
}
