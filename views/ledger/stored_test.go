package ledger

import (
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"weir/topology/table"
	"weir/views/internal/derived"
	"weir/views/internal/derived/derivedtest"
)

// mirror copies the shop's tables to a server with facts.
func (s *testShop) mirror() *derivedtest.Server {
	server, ctx := derivedtest.Start(s.t), s.t.Context()
	err := s.cfg.Orders(ctx, func(id string, row *table.Order) {
		row.Created = row.Created || id == "newest" // otherwise it would have no fact
		server.Orders.Put(derived.Key{ID: id}, row)
	})
	if err == nil {
		err = s.cfg.Alerts(ctx, func(id string, row *table.Case) { server.Alerts.Put(derived.Key{ID: id}, row) })
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return server
}

// checkFacts checks that the facts lead to a ledger that was scanned.
func (s *testShop) checkFacts(scanned *Ledger, from, to, ruleID string) {
	s.t.Helper()
	querying := *s
	querying.cfg.Derived = s.mirror().Derived
	queried, err := querying.service().Ledger(s.t.Context(), from, to, ruleID)
	if err != nil {
		s.t.Fatal(err)
	}
	queried.AsOf = scanned.AsOf
	got, _ := json.Marshal(queried)
	want, _ := json.Marshal(scanned)
	expect(s.t, "the ledger from facts", string(got), string(want))
}

func TestAnErasedCustomerLeavesTheMemos(t *testing.T) {
	derivedtest.Bubble(t, func(t *testing.T) {
		s := newShop(t, testRules)
		s.order("o", "ann", "100 EUR", 0, "pay dispute")
		server := s.mirror()
		s.cfg.Derived = server.Derived
		service := s.service()
		if _, err := service.Ledger(t.Context(), "", "", ""); err != nil {
			t.Fatal(err)
		}
		kept := func() [2]int { // without another request
			time.Sleep(5 * time.Second)
			synctest.Wait()
			return [2]int{len(service.facts.orders.Values), len(service.facts.alerts.Values)}
		}
		expect(t, "cached orders and entities", kept(), [2]int{1, 1})
		row := server.Orders.Row(derived.Key{ID: "o"})
		row.CustomerId = "erased"
		server.Orders.Put(derived.Key{ID: "o"}, row)
		server.Alerts.Put(derived.Key{ID: "customer:ann"}, nil)
		expect(t, "after the erasure", kept(), [2]int{})
	})
}
