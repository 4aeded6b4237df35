package labels

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"weir/topology/table"
)

// slowOrders is a table whose passes take 30 s, and then end with err.
type slowOrders struct {
	*shop
	err    error
	passes int
}

func (s *slowOrders) Each(context.Context, func(string, *table.Order)) error {
	s.passes++
	<-time.After(30 * time.Second)
	return s.err
}

// waitsFor returns how long a request for an old order takes, if it may wait for a second.
func waitsFor(s *shop) time.Duration {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	began := time.Now()
	s.Outcome(ctx, s.rows["o1"], onDay(100).Time())
	return time.Since(began)
}

func TestOnlyTheFirstRequestsWaitForASlowSurvey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShop(t, "o1")
		s.Orders = &slowOrders{shop: s}
		if first, second := waitsFor(s), waitsFor(s); first != time.Second || second != 0 {
			t.Errorf("the requests waited for %v and %v, want 1s and 0s", first, second)
		}
		<-time.After(time.Minute) // lets the survey end
	})
}

func TestAFailedSurveyIsRepeatedSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShop(t, "o1")
		orders := &slowOrders{shop: s, err: errors.New("no instance answers")}
		s.Orders = orders
		for range 2 {
			waitsFor(s)
			<-time.After(2 * time.Minute)
		}
		if orders.passes != 2 {
			t.Errorf("%d passes, want 2", orders.passes)
		}
	})
}
