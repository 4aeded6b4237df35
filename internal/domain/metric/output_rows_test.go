package metric

import (
	"testing"

	"weir/internal/domain/table"
)

func TestARecountedOutputLeavesOutWindowsWhoseEventsAreNotStored(t *testing.T) {
	set, err := Load("metrics", []byte(`
metrics:
  - {name: orders, on: order.created, value: count}
  - {name: logins, on: account.login_failed, value: count}
outputs:
  - {name: of_orders, metrics: [orders], window: 1h, topic: a}
  - {name: of_logins, metrics: [logins], window: 1h, topic: b}
`))
	if err != nil {
		t.Fatal(err)
	}

	const began, lastOrder, recounted = 10, 20, 30
	fill := &table.MetricFill{RecountedMs: recounted,
		Filled: []*table.MetricsFilled{{BeganMs: began, CountedMs: lastOrder}}}
	for i, want := range []int64{began, recounted} {
		o := set.Outputs()[i]
		o.Began = began
		if from, ok := o.CompleteFrom(fill); !ok || int64(from) != want {
			t.Errorf("%s is complete from %d, want %d", o.Name, from, want)
		}
	}
}
