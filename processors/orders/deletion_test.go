package orders

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/event"
)

// amounts returns what each of an order's events counts for, by event id.
func (b *books) amounts() map[string]int64 {
	got := map[string]int64{}
	recount(&b.row, func(f *metric.Facts) {
		if f.Entry != nil && !f.Type.IsAboutDeletion() {
			got[f.Entry.EventId] = f.Entry.AmountMinor
		}
	})
	return got
}

func TestDeletionMatchesTheOracleInAnyOrder(t *testing.T) {
	in, deleted := Input{Rules: loadRules(t, watchful)}, 0
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 2))
		events := moneyHistory(rng, noon, "c1")
		for i := range events {
			if ev := &events[i]; ev.Type.IsPayment() && ev.Type != event.PaymentSummary && rng.IntN(2) == 0 {
				ev.ID = "stripe:" + ev.ID
			}
		}
		want, isDeleted, at := standing(events), false, noon+500
		all := slices.Clone(events)
		for i := range 1 + rng.IntN(3) {
			ev := event.Event{ID: fmt.Sprint("d", i), Type: event.OrderRestored, At: at}
			if isDeleted = rng.IntN(3) > 0; isDeleted {
				ev.Type = event.OrderDeleted
			}
			all, at = append(all, ev), at+event.UnixMilli(1+rng.IntN(8))*1000
		}
		for _, ev := range events {
			isMoney := ev.Type == event.PaymentCaptured || ev.Type == event.PaymentRefunded ||
				ev.Type == event.PaymentSummary
			if isDeleted && (!ev.Type.IsPayment() || isMoney && !strings.HasPrefix(ev.ID, "stripe:")) {
				delete(want, ev.ID)
			}
		}
		b := inAnyOrder(t, rng, in, all)
		if got := b.amounts(); !maps.Equal(got, want) {
			t.Fatalf("seed %d: %v\ncounts %v\nwant %v", seed, &b.row, got, want)
		}
		if isDeleted {
			deleted++
		}
		if isDeleted && (b.row.Stages != 0 || b.row.SoldAtMs() != 0 || field.StatusOf(&b.row) != "deleted") {
			t.Fatalf("seed %d: the deleted order is %v", seed, &b.row)
		}
	}
	if deleted < 100 {
		t.Errorf("only %d orders were deleted", deleted)
	}
}

func TestRulesStillKnowADeletedOrdersDeclines(t *testing.T) {
	in, rng := Input{Rules: loadRules(t, watchful)}, rand.New(rand.NewPCG(1, 1))
	decline := payment(event.PaymentFailed, "f", noon+1000, "p1", 2000)
	decline.Card.Fingerprint, decline.Client.IP = "f1", "198.51.100.1"
	events := []event.Event{created("o", noon, 2000), decline}
	kept := inAnyOrder(t, rng, in, events)
	gone := inAnyOrder(t, rng, in, append(events, event.Event{ID: "d", Type: event.OrderDeleted, At: noon + day}))
	if len(kept.observed) == 0 || !maps.Equal(gone.observed, kept.observed) || !maps.Equal(gone.found, kept.found) {
		t.Errorf("rules know %v and %v, want %v and %v", gone.observed, gone.found, kept.observed, kept.found)
	}
}

func TestDeletionOfAnUnknownOrderIsNothing(t *testing.T) {
	s := newShop(t)
	s.send(event.Event{ID: "d", Type: event.OrderDeleted, At: noon})
	s.expect("counted and waiting", len(s.counted)+s.waiting, 0)
	s.expect("hidden", s.row.IsAbsent() && s.row.DeletedAtMs() == 0, true)
}

// eachOrderOf sends the events in many orders, and checks the order each time.
func eachOrderOf(t *testing.T, events []event.Event, check func(*shop)) {
	t.Helper()
	rng := rand.New(rand.NewPCG(1, 1))
	for range 40 {
		s := newShop(t)
		for _, i := range rng.Perm(len(events)) {
			s.send(events[i])
		}
		if check(s); t.Failed() {
			t.Fatalf("the order is %v", &s.row)
		}
	}
}

func imported(ev event.Event) event.Event {
	ev.ImportedAt = noon + 30*day
	return ev
}

func TestWhichOrderWooCommerceDeletes(t *testing.T) {
	deletion := seenAt(noon+day, event.Event{ID: "woocommerce:32:deleted:1", Type: event.OrderDeleted, At: noon + day})
	order := created("woocommerce:32:created", noon, 2000)
	for name, c := range map[string]struct {
		events    []event.Event
		isDeleted bool
	}{
		"its own":                 {[]event.Event{seenAt(noon, order), seenAt(noon+day, order)}, true},
		"one with that number":    {[]event.Event{seenAt(noon, created("woocommerce:40:created", noon, 2000))}, false},
		"another system's":        {[]event.Event{created("e1", noon, 2000)}, false},
		"an export's":             {[]event.Event{imported(created("import:32:created", noon, 2000))}, true},
		"imported afterwards":     {[]event.Event{seenAt(noon, order), imported(seenAt(noon+30*day, order))}, true},
		"polled afterwards":       {[]event.Event{seenAt(noon, order), seenAt(noon+2*day, order)}, false},
		"restored before history": {[]event.Event{imported(seenAt(noon+2*day, order))}, false},
	} {
		eachOrderOf(t, append(c.events, deletion), func(s *shop) {
			s.expect(name+": deleted", s.row.DeletedAtMs() != 0, c.isDeleted)
			s.expect(name+": in the funnel", s.row.Stages == 0, c.isDeleted)
		})
	}
}

func wooRefund(id string, at event.UnixMilli) event.Event {
	ev := seenAt(at, payment(event.PaymentRefunded, "woocommerce:1:refund:"+id, at, "", 500))
	ev.RefundID = id
	return ev
}

func TestRefundThatIsDeletedWithoutChangingItsOrder(t *testing.T) {
	const changed = noon + day
	list := func(ids string) event.Event {
		return seenAt(changed, event.Event{ID: "woocommerce:1:open:t:refunds:" + ids, Type: event.OrderReopened,
			At: changed - 1000})
	}
	fetched := seenAt(changed+day, event.Event{ID: "woocommerce:1:checked:d:t:refunds:7", Type: event.OrderRestored,
		At: changed + day})
	events := []event.Event{created("o", noon, 2000), list("7"), list("7,8"), wooRefund("7", noon+1000),
		wooRefund("8", changed)}
	eachOrderOf(t, events, func(s *shop) { s.expect("refunded", s.row.RefundedMinor, int64(1000)) })
	eachOrderOf(t, append(events, fetched), func(s *shop) { s.expect("once fetched", s.row.RefundedMinor, int64(500)) })
}

func TestHistoryAndLiveCopiesCountOnceWithTheRefundsOwnDate(t *testing.T) {
	order, dated := seenAt(noon+day, created("woocommerce:1:created", noon, 2000)), wooRefund("7", noon+1000)
	dated.Breakdown.Shipping = event.OptionalAmount{Minor: 100, Known: true}
	other := wooRefund("6", noon+500) // of the same amount, and only in the history
	other.SnapshotAt = noon + day
	events := []event.Event{order, imported(order), imported(dated), wooRefund("7", noon+day), imported(other),
		wooRefund("8", noon+2000)}
	eachOrderOf(t, events, func(s *shop) {
		s.expect("events", len(s.row.Entries), 4)
		s.expect("refunded", s.row.RefundedMinor, int64(1500))
		s.expect("date", event.UnixMilli(s.row.Entries[2].AtMs), dated.At)
		s.expect("shipping", s.row.Entries[2].Breakdown.GetShippingMinor(), int64(100))
	})
}
