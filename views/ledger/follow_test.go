package ledger

import (
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"weir/topology/table"
	"weir/topology/testkit/tier"
	"weir/views/internal/derived"
	"weir/views/internal/derived/derivedtest"
)

// mirror copies the shop's tables to a server with derived views.
func (s *testShop) mirror() *derivedtest.Server {
	server, ctx := derivedtest.Start(s.t), s.t.Context()
	err := s.cfg.Orders(ctx, func(id string, row *table.Order) { server.Orders.Put(derived.Key{ID: id}, row) })
	if err == nil {
		err = s.cfg.Alerts(ctx, func(id string, row *table.Case) { server.Alerts.Put(derived.Key{ID: id}, row) })
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return server
}

// checkFollower checks that a follower arrives at a ledger that was scanned.
func (s *testShop) checkFollower(scanned *Ledger, from, to, ruleID string) {
	s.t.Helper()
	following := *s
	following.cfg.Derived = s.mirror().Derived
	followed, err := following.service().Ledger(s.t.Context(), from, to, ruleID)
	if err != nil {
		s.t.Fatal(err)
	}
	followed.AsOf = scanned.AsOf
	got, _ := json.Marshal(followed)
	want, _ := json.Marshal(scanned)
	expect(s.t, "the follower's ledger", string(got), string(want))
}

func TestAnErasedCustomerLeavesTheViews(t *testing.T) {
	tier.Bubble(t, func(t *testing.T) {
		s := newShop(t, testRules)
		s.order("o", "ann", "100 EUR", 0, "pay dispute")
		server := s.mirror()
		f := newFollower(server.Derived)
		if _, err := f.read(t.Context(), &s.cfg, basis{}); err != nil {
			t.Fatal(err)
		}
		kept := func() [2]int { // without asking the readers for an update
			time.Sleep(5 * time.Second)
			synctest.Wait()
			facts, _, _ := f.Facts.Peek()
			alerts, _, _ := f.alerts.Peek()
			return [2]int{len(facts.Cache), len(alerts.rows)}
		}
		expect(t, "cached orders and entities", kept(), [2]int{1, 1})
		row, _ := server.Orders.Row(derived.Key{ID: "o"})
		row.CustomerId = "erased"
		server.Orders.Put(derived.Key{ID: "o"}, row)
		server.Alerts.Put(derived.Key{ID: "customer:ann"}, nil)
		expect(t, "after the erasure", kept(), [2]int{})
	})
}
