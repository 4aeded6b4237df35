package assessments

import (
	"slices"
	"testing"
	"time"

	"weir/topology/assessment"
)

func TestARefusalToSaveACardIsNoRefusedOrder(t *testing.T) {
	st, now := testStore(t, time.Hour), time.Now()
	setup := answer("a", "unplaced-a", now, assessment.Block)
	setup.Asked.Events = []assessment.Event{{Type: "payment.setup_attempted"}}
	write(t, st, now, setup, answer("b", "o-1", now, assessment.Block))
	var s Service
	s.store.Store(st)
	var orders []string
	_, _, err := s.EachNotable(t.Context(), func(r *assessment.Record, _ bool) { orders = append(orders, r.OrderID) })
	if err != nil || !slices.Equal(orders, []string{"o-1"}) {
		t.Errorf("got %v, %v", orders, err)
	}
}
