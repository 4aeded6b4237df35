package woocommerce

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"weir/internal/domain/field"
	"weir/internal/event/provider"
	"weir/internal/testkit/providertest"
	"weir/topology/sim"
	"weir/views/connections"
)

// byStatus reads what is left to read by status, and returns that and the store's statuses.
func (s *store) byStatus(cursor *string) (pages []connections.Page, statuses string) {
	s.Helper()
	s.Reader.(*reader).customRead = time.Time{}
	pages = s.drain(cursor, func() (connections.Page, error) {
		p, all, err := s.Reader.(*reader).ByStatus(s.Context(), *cursor, time.Time{}, monday.AddDate(0, 0, 1))
		statuses = ""
		for _, status := range all {
			statuses += fmt.Sprint(status.Status, "=", *status.Orders, " ")
		}
		return p, err
	})
	return pages, statuses
}

func (s *store) mean(status, text string) {
	m, err := provider.ParseMeaning(text)
	s.must(err)
	m.Revision = s.meanings[status].Revision + 1
	s.meanings[status] = m
}

func (s *store) expectOnly(what string, pages []connections.Page, want ...int) {
	s.Helper()
	if got := slices.Sorted(maps.Keys(timesRead(pages))); !slices.Equal(got, want) {
		s.Errorf("%s: got the orders %v, want %v", what, got, want)
	}
}

func withStatusOf(status string) string { return `,"status":"` + status + `"` }

func TestOrdersWithAnyStatusAreRead(t *testing.T) {
	s := newStore(t)
	options := providertest.WooOptions{Hidden: []string{"delivered"}, Unregistered: []string{"packed"}}
	s.Configure(options)
	for i, status := range []string{"processing", "shipped", "delivered", "packed", "checkout-draft"} {
		s.put(i+1, monday, monday, withStatusOf(status))
	}
	s.expectOnly("the history", s.history(time.Now()), 1, 2)
	cursor := ""
	pages, statuses := s.byStatus(&cursor)
	s.expectOnly("what the history lacks", pages, 3, 4)
	if first, last := pages[0].Count, pages[len(pages)-1].Count; first != 1 || last != 1 ||
		statuses != "delivered=1 shipped=1 packed=1 " {
		t.Errorf("the pages count %d and %d, and the statuses are %s", first, last, statuses)
	}
	if got, err := s.mondaysBooks(); got != "1 5000, 2 5000, 3 5000, 4 5000" || err != nil {
		t.Errorf("the books are %s, %v", got, err)
	}
	pages, _ = s.byStatus(&cursor)
	s.expectOnly("after a restart", pages)

	s.poll()
	s.put(1, monday, time.Now(), withStatusOf("delivered"))
	s.put(6, monday, time.Now(), withStatusOf("shipped"))
	if got := timesRead(s.poll()); !maps.Equal(got, map[int]int{1: 1, 6: 1}) {
		t.Errorf("a poll read %v", got)
	}

	options.Hidden = []string{"delivered", "lost"}
	s.Configure(options)
	s.put(7, monday, monday, withStatusOf("lost"))
	pages, _ = s.byStatus(&cursor)
	s.expectOnly("a new status", pages, 7)
	s.mean("shipped", "dispatched")
	s.mean("packed", "dispatched")
	pages, _ = s.byStatus(&cursor)
	s.expectOnly("new meanings", pages, 2, 4, 6)

	options.Unregistered = []string{"packed", "lost"}
	s.Configure(options)
	s.put(8, monday, time.Now(), withStatusOf("delivered"))
	s.expectOnly("a poll after a plugin was deactivated", s.poll(), 1, 6, 8)
}

func TestAStoreWithOnlyHiddenOrdersIsRead(t *testing.T) {
	s := newStore(t)
	s.Configure(providertest.WooOptions{Hidden: []string{"delivered"}})
	for id := 1; id <= 250; id++ {
		s.put(id, monday, monday.Add(time.Duration(id/120)*time.Second), withStatusOf("delivered"))
	}
	s.expectOnly("the history", s.history(time.Now()))
	s.emptyEvery(3)
	pages, _ := s.byStatus(new(string))
	s.expectAll(250, pages)
}

// states describes a weir's orders as "ID STATUS CAPTURED REFUNDED".
func (w weir) states() (all []string) {
	for id, o := range w.orders() {
		all = append(all, fmt.Sprint(id, " ", field.StatusOf(o), " ", o.CapturedMinor, " ", o.RefundedMinor))
	}
	slices.Sort(all)
	return all
}

func TestOnlyTheLatestMeaningCounts(t *testing.T) {
	s, hour := newStore(t), func(n int) time.Time { return monday.Add(time.Duration(n) * time.Hour) }
	const unpaid, refund = `,"date_paid_gmt":""`, `,"refunds":[{"id":20,"total":"-5.00"}]`
	s.put(1, hour(1), hour(2), withStatusOf("x"))
	s.put(2, hour(1), hour(2), withStatusOf("x")+unpaid+refund)
	var all []sim.Record
	w, cursor := s.newWeir(0), ""
	feed := func(settings provider.Settings, bodies ...[]byte) {
		settings.Meanings = s.meanings
		records := s.records(settings, bodies...)
		w.feed(records)
		all = append(all, records...)
	}
	expect := func(what string, want ...string) {
		t.Helper()
		shuffled := s.newWeir(1)
		rand.New(rand.NewPCG(uint64(len(all)), 0)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		shuffled.feed(all)
		if got, other := w.states(), shuffled.states(); !slices.Equal(got, want) || !slices.Equal(other, want) {
			t.Errorf("%s: got %q, and shuffled %q; want %q", what, got, other, want)
		}
		if differing := w.differing(monday, 1); len(differing) > 0 {
			t.Errorf("%s: the books differ: %+v", what, differing)
		}
	}
	feed(provider.Settings{}, bodiesOf(s.history(time.Now()))...)
	checked, err := s.Fetch(t.Context(), connections.Line{Ref: "1"})
	s.must(err)
	feed(provider.Settings{}, checked...)
	for _, c := range [][]string{
		{"cancelled", "1 cancelled 5000 0", "2 cancelled 0 0"},
		{"paid,delivered", "1 delivered 5000 0", "2 delivered 5000 500"},
		{"dispatched", "1 dispatched 5000 0", "2 dispatched 0 0"},
		{"none", "1 paid 5000 0", "2 created 0 0"},
		{"paid,dispatched", "1 dispatched 5000 0", "2 dispatched 5000 500"},
	} {
		s.mean("x", c[0])
		pages, _ := s.byStatus(&cursor)
		feed(provider.Settings{ImportedAt: hour(30)}, bodiesOf(pages)...)
		expect(c[0], c[1:]...)
	}
	for _, body := range [][]byte{order(1, hour(1), hour(3), withStatusOf("on-hold")),
		order(2, hour(1), hour(3), withStatusOf("failed")+unpaid+refund)} {
		s.Take("order.updated", body)
		feed(provider.Settings{}, body)
	}
	expect("in other statuses", "1 dispatched 5000 0", "2 dispatched 0 0")
}
