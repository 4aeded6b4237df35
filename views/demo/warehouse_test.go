package demo

import (
	"context"
	"strings"
	"testing"
	"time"

	"weir/topology/event"
)

func TestHeldOrdersAreCancelledAndRefundedEvenAfterABreak(t *testing.T) {
	s, dir, b := createShop(t)
	must(t, s.Stage(Ring, false, noon))
	held := map[string]map[event.Type]int{}
	b.isHeld = func(_ context.Context, id string) bool {
		if strings.HasPrefix(b.events[id+"-1"].Coupon, "WELCOME") {
			held[id] = map[event.Type]int{}
		}
		return held[id] != nil
	}
	b.run(t, dir, noon, noon.Add(9*time.Minute), -1)
	b.run(t, dir, noon.Add(busyLifetime), noon.Add(busyLifetime+time.Minute), -1)
	for _, e := range b.events {
		if held[e.OrderID] != nil {
			held[e.OrderID][e.Type]++
		}
	}
	if len(held) != 8 {
		t.Errorf("asked about %d orders of rings, want the 8 that aren't history", len(held))
	}
	for id, n := range held {
		if n[event.OrderCancelled] != 1 || n[event.PaymentRefunded] != 1 ||
			n[event.ShipmentDispatched]+n[event.ShipmentDelivered] != 0 {
			t.Errorf("%s has the events %v", id, n)
		}
	}
}
