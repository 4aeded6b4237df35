package demo

import (
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/topology/event"
)

func TestShopSellsEveryFiveSecondsWhileItRunsAndMarksItsCampaigns(t *testing.T) {
	_, dir, b := createShop(t)
	marks, isReady := map[time.Time]string{}, false
	b.mark = func(_ context.Context, at time.Time, text string) error {
		if !isReady {
			isReady = true
			return errors.New("not ready")
		}
		if marks[at] != "" {
			t.Errorf("%v is marked again, although somebody may have deleted the mark", at)
		}
		marks[at] = text
		return nil
	}
	night, later := noon.Add(12*time.Hour), noon.Add(8*day)
	runs := [][2]time.Time{{noon, noon.Add(5 * time.Minute)}, {noon.Add(10 * time.Minute), noon.Add(2 * time.Hour)},
		{night, night.Add(10 * time.Minute)}, {later, later.Add(10 * time.Minute)}}
	for _, run := range runs {
		b.run(t, dir, run[0], run[1], -1)
	}
	placed := func(from, to time.Time) (times []time.Time) {
		for _, e := range b.events {
			if at := e.At.Time(); e.Type == event.OrderCreated && !at.Before(from) && at.Before(to) {
				times = append(times, at)
			}
		}
		return slices.SortedFunc(slices.Values(times), time.Time.Compare)
	}
	for _, run := range runs {
		previous := run[0].Add(-campaignLead)
		for _, at := range append(placed(previous, run[1]), run[1]) {
			if at.Sub(previous) >= 5*time.Second {
				t.Errorf("no order between %v and %v", previous, at)
			}
			previous = at
		}
	}
	if n := len(placed(night.Add(time.Hour), later.Add(-time.Hour))); n > 2000 {
		t.Errorf("a week's break left %d orders to catch up with", n)
	}
	if n := len(placed(time.Time{}, noon)); n > 14_000 {
		t.Errorf("the first start loads %d orders", n)
	}
	thisMonth, lastMonth := len(placed(noon.Add(-30*day), noon)), len(placed(noon.Add(-60*day), noon.Add(-30*day)))
	if growth := float64(thisMonth)/float64(lastMonth) - 1; growth < 0 || growth > 0.3 {
		t.Errorf("%d orders in 30 days, and %d in those before", thisMonth, lastMonth)
	}

	sale := noon.Truncate(time.Hour)
	want := map[time.Time]string{}
	for weeksLater := -10; weeksLater <= 1; weeksLater++ {
		want[sale.AddDate(0, 0, 7*weeksLater)] = "Weekly sale"
	}
	for _, at := range []time.Time{sale, night.Add(-campaignLead), later.Add(-campaignLead)} {
		want[at] = "Ad campaign begins"
	}
	if !maps.Equal(marks, want) {
		t.Errorf("got the marks %v, want %v", marks, want)
	}

	checkOrders(t, b.events)
}

// checkOrders checks that totals add up, and that ids are easy to read and belong to one person each.
func checkOrders(t *testing.T, events map[string]event.Event) {
	customer := regexp.MustCompile(`^(c-\d{5,7})?$`)
	signUps := map[string]event.UnixMilli{}
	for _, e := range events {
		if f := e.Card.Fingerprint; f != "" &&
			(len(f) > 14 || e.Card.Brand == "" || len(e.Card.Last4) != 4 || !strings.HasSuffix(f, e.Card.Last4)) {
			t.Fatalf("event %s has the card %+v", e.ID, e.Card)
		}
		if e.Type != event.OrderCreated {
			continue
		}
		if known := signUps[e.CustomerID]; !customer.MatchString(e.CustomerID) || known != 0 && known != e.CustomerCreatedAt {
			t.Fatalf("the customer %s is long, or more than one person", e.CustomerID)
		}
		signUps[e.CustomerID] = e.CustomerCreatedAt
		sum := e.Breakdown.Tax.Minor + e.Breakdown.Shipping.Minor
		for _, item := range e.Items {
			sum += item.Quantity*item.PriceMinor - item.DiscountMinor
		}
		if sum != e.AmountMinor {
			t.Fatalf("the parts of %s add up to %d, but its total is %d", e.OrderID, sum, e.AmountMinor)
		}
	}
}
