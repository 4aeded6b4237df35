package live_test

import (
	"strings"
	"testing"
	"time"

	"weir/internal/dev/testkit/querytest"
	"weir/topology/metric"
	"weir/views/live"
)

func TestOnlyWhatTheStreamLacksGoesToTheRoute(t *testing.T) {
	inSite(t, func(t *testing.T, s *site) {
		hour := time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC)
		s.Table.Saw(querytest.Key("customers", "1h", hour, "eu", "FR"), "ann")
		s.Table.Add(querytest.Key("orders", "1h", hour, "eu", "FR", "web", "EUR"), 1, 0)
		c := dial(t, s.url+live.SocketPath, nil).hello()
		snapshot := func(id, topic string, filter map[string]any) (frame string) {
			c.sub(id, topic, 100, filter)
			c.until("the snapshot of "+id, func() bool {
				frame = string(c.last["snap"])
				return c.subs[id].whole
			})
			return frame
		}
		french := map[string]any{"window": "1h", "where": "country:FR"}
		if got := snapshot("counted", "metrics/orders", french); s.requests.Load() > 0 ||
			strings.Contains(got, "estimate") {
			t.Errorf("an exact count took %d requests: %s", s.requests.Load(), got)
		}
		// This server has no facts, so its route answers from the stream after all.
		if got := snapshot("sketched", "metrics/customers", french); !strings.Contains(got, `"source":"stream"`) ||
			!strings.Contains(got, `"value":1,"estimate":true`) {
			t.Errorf("a distinct count: %s", got)
		}

		s.Table.Add(querytest.Key("orders", "1h", hour, metric.Other, metric.Other, metric.Other, "EUR"), 5, 0)
		c.until("the warning about max_series", func() bool {
			delta := string(c.last["delta"])
			return strings.Contains(delta, `"counted"`) &&
				strings.Contains(delta, `"partial":true,"warning":"The metric has more`)
		})
		if got := snapshot("later", "metrics/orders", french); !strings.Contains(got, `"source":"stream"`) ||
			!strings.Contains(got, `"partial":true,"warning":"The metric has more`) {
			t.Errorf("a filter beyond the limit: %s", got)
		}
	})
}
