package faults

import (
	"testing"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/event"
)

func TestAnOlderInstanceIsAFaultOfTheOutputsThatItHasIgnored(t *testing.T) {
	set, err := metric.Load("metrics", []byte(`
metrics: [{name: orders, on: order.created, value: count}]
outputs: [{name: hours, metrics: [orders], window: 1h, topic: hours}]
`))
	if err != nil {
		t.Fatal(err)
	}
	set.Outputs()[0].Began = 20

	for story, c := range map[string]struct {
		marks  *table.Marks
		faults int
	}{
		"nothing has run":                   {nil, 0},
		"only this version has run":         {&table.Marks{Format: 8, WrittenMs: 30}, 0},
		"it stopped before the output":      {&table.Marks{WrittenMs: 10}, 0},
		"it was replaced before the output": {&table.Marks{Format: 8, WrittenMs: 30, OlderMs: 10}, 0},
		"it has the partition":              {&table.Marks{WrittenMs: 30}, 1},
		"it had the partition in between":   {&table.Marks{Format: 8, WrittenMs: 40, OlderMs: 30}, 1},
	} {
		if got := OfOlderVersion(set, event.UnixMilli(c.marks.OlderUntil())); len(got) != c.faults {
			t.Errorf("%s: %v", story, got)
		}
	}
}
