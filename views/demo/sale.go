package demo

import (
	"context"
	"slices"
	"time"
)

// A history that loads in seconds has about 12,000 orders, and a shop that looks alive sells as many in half a day. So
// the shop runs a campaign while weir is running, and only then: a restart has little to catch up with. It also has a
// short sale each week, at the time when its data folder was created. The first campaign is compared with those sales.

// campaign is the name of a campaign among the staged scenarios. Visitors can't stage it.
const campaign = "campaign"

const (
	// beat is the number of seconds between a campaign's orders. Others come in between by chance.
	beat = 4
	// saleOrders is the size of a weekly sale in the first week.
	saleOrders = 520
	// A campaign begins campaignLead before a start, so that charts by the minute aren't empty. It is extended by
	// campaignLease at a time, so the saved state covers every order that was sent before a crash.
	campaignLead, campaignLease = 20 * time.Minute, time.Minute
)

// saleAround returns the weekly sale in which a shop is created. It begins with a full hour, because weir learns whole
// hours, and would expect orders too early otherwise.
func saleAround(created int64) (start, length int64) {
	start = (created - 10*minutes) / hours * hours
	return start, created + 45*minutes - start
}

// inSale splits the time since the start of the first campaign into whole weeks and an offset into that week's sale.
func (t *trade) inSale(second int64) (weeksLater, offset int64) {
	offset = ((second-t.sale)%week + week) % week
	return (second - t.sale - offset) / week, offset
}

// hasSaleOrder reports whether the weekly sale brings an order in a given second.
func (t *trade) hasSaleOrder(second int64) bool {
	if second%beat != 0 {
		return false
	}
	_, offset := t.inSale(second)
	return offset < t.saleLasts &&
		t.random("sale", second).Float64() < saleOrders*t.growth(second)*beat/float64(t.saleLasts)
}

// hasCampaignOrder reports whether a campaign, if there is one, brings an order in a given second.
func (t *trade) hasCampaignOrder(second int64) bool {
	return second%beat == 0 || hash(campaign, second-t.opened)%24 == 0
}

// visitorAt returns who orders in a given second of a sale or a campaign. Those who come back do so at the same second
// of a later week. Drawn at random, some would order often enough in a day to look like fraudsters.
func (t *trade) visitorAt(second int64) person {
	if !t.isFirstOrder(second) {
		for back := 1 + t.random("returning", second).Int64N(3); back <= 8; back++ {
			if first := second - back*week; t.hasSaleOrder(first) && t.isFirstOrder(first) {
				return t.newPerson(byVisitor, first)
			}
		}
	}
	return t.newPerson(byVisitor, second)
}

// keepSelling extends the latest campaign, or starts another one after a break. It returns the campaign's end.
func (s *Shop) keepSelling(now time.Time) (until int64, err error) {
	next := newScenario(campaign, now.Add(-campaignLead))
	err = s.update(func(st *state) {
		for i, old := range slices.Backward(st.Staged) {
			if old.Scenario == campaign && !old.Until.Before(next.From) {
				if next.Until.After(old.Until) { // the clock may have been set back
					st.Staged[i].Until = next.Until
				}
				return
			}
		}
		st.Staged = append(st.Staged, next)
	})
	return next.Until.Unix(), err
}

// markSales marks the sales and campaigns that have begun since the last mark. If that fails, the next call retries.
func (s *Shop) markSales(ctx context.Context, out Output, now time.Time) {
	st, marks := s.snapshot(), map[int64]string{}
	isNew := func(at int64) bool { return at > st.Marked && at >= st.Since.Unix() && at <= now.Unix() }
	for at, _ := saleAround(st.Created.Unix() - pastDays*days); at <= now.Unix(); at += week {
		if isNew(at) && !isStaged(st.Staged, campaign, at) {
			marks[at] = "Weekly sale"
		}
	}
	for _, c := range st.Staged {
		if c.Scenario == campaign && isNew(c.From.Unix()) {
			marks[c.From.Unix()] = "Ad campaign begins"
		}
	}
	if out.Mark == nil || len(marks) == 0 {
		return
	}
	for at, text := range marks {
		if out.Mark(ctx, time.Unix(at, 0).UTC(), text) != nil {
			return
		}
	}
	_ = s.update(func(st *state) { st.Marked = now.Unix() }) // the shop's next save fails too, and reports why
}
