package push

import (
	"context"
	"fmt"
	"testing"
	"time"

	"weir/internal/dev/testkit/tier"
	"weir/topology/event"
	"weir/topology/lists"
	risk "weir/topology/outcome"
)

// list adds an entry, and records its effects.
func (s *recordedShop) list(name, entity string, until time.Time) {
	e := lists.Entry{List: name, Entity: entity, Added: event.UnixMilli(time.Now().UnixMilli())}
	if !until.IsZero() {
		e.Until = event.UnixMilli(until.UnixMilli())
	}
	s.judge.Lists.Put(e)
	s.record()
}

func TestAListEntryReadsOnlyItsOwnOrders(t *testing.T) {
	tier.Bubble(t, func(t *testing.T) {
		s := newRecordedShop(t)
		for i := range 20 {
			s.send(fmt.Sprintf("order.created o%d total=9.00 EUR customer=c%d", i, i/2))
		}
		s.answer("o7", approve, "device:only-at-checkout")
		s.record()
		s.reads, s.scanned = 0, 0
		if s.list("block", "card:never-seen", time.Time{}); s.reads != 0 {
			t.Errorf("an unknown card made it read %d orders", s.reads)
		}
		s.list("block", "customer:c1", time.Time{})
		s.list("block", "device:only-at-checkout", time.Time{})
		for _, id := range []string{"o2", "o3", "o7"} {
			s.expectStatus(id, risk.Held)
		}
		if s.scanned != 0 || len(s.holds.hints) != 3 {
			t.Errorf("it scanned %d orders, and judged %v", s.scanned, s.holds.hints)
		}
	})
}

func TestAnEntryFindsOrdersThatTheIndexLacks(t *testing.T) {
	for name, c := range map[string]struct {
		order, entity string
		failure       error
	}{
		"a plain address for its hash": {"email_hash=ann@example.com", "email:" + event.HashEmail("ann@example.com"), nil},
		"the index stays behind":       {"customer=ann", "customer:ann", errIndexBehind},
		"the index fails":              {"customer=ann", "customer:ann", context.DeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			tier.Bubble(t, func(t *testing.T) {
				s := newRecordedShop(t)
				s.send("order.created o total=9.00 EUR " + c.order)
				if s.record(); c.failure != nil {
					s.r.finder.open = func(context.Context) (func(string) ([]string, error), error) {
						time.Sleep(time.Second)
						return nil, c.failure
					}
				}
				s.list("block", c.entity, time.Time{})
				s.expectStatus("o", risk.Held)
			})
		})
	}
}

func TestAnOrderIsJudgedAgainWhenItsAllowEntryExpires(t *testing.T) {
	tier.Bubble(t, func(t *testing.T) {
		s := newRecordedShop(t)
		s.list("allow", "customer:ann", time.Now().Add(expireEvery))
		s.send("order.created o total=9.00 EUR customer=ann channel=large")
		s.record()
		s.expectStatus("o", risk.Approved)
		time.Sleep(2 * expireEvery) // long before all watched orders are due
		if s.record(); s.holds.hints["o"].action != review {
			t.Errorf("the holds were told %+v", s.holds.hints["o"])
		}
	})
}

func TestNewHoldsGetEveryVerdictEvenInABacklog(t *testing.T) {
	tier.Bubble(t, func(t *testing.T) {
		s := newRecordedShop(t)
		s.send("order.created o total=9.00 EUR channel=large")
		s.record()
		clear(s.holds.hints)
		s.r.scanAt, s.isInBacklog = time.Now().Add(time.Hour), true
		s.r.mustScan.Store(true)
		if s.record(); s.holds.hints["o"].action != review || s.r.hurries {
			t.Errorf("the holds were told %+v; the recording still hurries: %t", s.holds.hints["o"], s.r.hurries)
		}
	})
}
