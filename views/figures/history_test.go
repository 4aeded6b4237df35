package figures_test

import (
	"fmt"
	"strings"
	"testing"

	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/figures"
)

func TestEventsWithoutAnOrderCountAsOneOnlyInShopsWithoutOrders(t *testing.T) {
	s := newShop(t, builtIn(""))
	expect := func(count float64, warnings int, where ...string) {
		t.Helper()
		r, q := must(s.settle("2026-03-10T12").sources().Facts()), facts.Query{Where: must(scan.ParseWhere(where))}
		must(0, r.PlacedOnly(t.Context(), &q))
		if got := must(r.Run(t.Context(), q)).Groups[0].Values[0]; got != count || len(r.Warnings) != warnings {
			t.Errorf("%v: got %v with %q, want %v", where, got, r.Warnings, count)
		}
	}
	s.send("2026-03-01T10", "payment.refunded", "expired", `"amount":"5.00"`)
	s.rows["expired"].Entries[0].Counted = true // it has stopped waiting for its order
	expect(1, 0)
	s.order("DE", "2026-03-02T10", "2026-03-03T10")
	expect(2, 1)
	expect(2, 0, "country:DE")
	expect(1, 0, "created:false")
	expect(1, 0, "created:false", "deleted:false") // as the warning advises
	if got := s.ask(figures.Facts, "net_sales").Warnings; !strings.Contains(fmt.Sprint(got), "refunds are left out") {
		t.Errorf("net sales have the warnings %q", got)
	}
	s.send("2026-03-01T10", "payment.failed", "cart", `"amount":"5.00"`)
	s.settle("2026-03-10T12")
	if got := s.ask(figures.Facts, "recovery_rate").Warnings; !strings.Contains(fmt.Sprint(got), "have no order") {
		t.Errorf("the recovery rate has the warnings %q", got)
	}
}

func TestRebuildsAndDroppedTextAreWarnedAbout(t *testing.T) {
	r := must(newShop(t, builtIn("")).settle("2026-03-10T12").sources().Facts())
	r.ArchivedBefore, r.RebuiltAt = 1000, 2000
	schema := r.Source.Schema()
	schema.Columns[facts.Orders][schema.Index(facts.Orders, "coupon")].Personal = true // like a custom text field
	for _, c := range []struct {
		from     int64
		by, want string
	}{{0, "coupon", "may lack coupon"}, {1000, "country", "were rebuilt"}, {2000, "customer_type", "may count as new"},
		{2000, "coupon", "[]"}} {
		r.Warnings = nil
		must(0, r.Check(t.Context(), facts.Query{Period: facts.Period{From: c.from}, By: []string{c.by}}))
		if !strings.Contains(fmt.Sprint(r.Warnings), c.want) {
			t.Errorf("%+v: got %q", c, r.Warnings)
		}
	}
}
