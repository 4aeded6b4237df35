package live

import (
	"fmt"
	"maps"
	"testing"
)

func TestWatchedOrdersAreRereadInTurns(t *testing.T) {
	p, seen := newPending(), map[string]struct{}{}
	for i := range 250 {
		p.watch([]string{fmt.Sprint("o-", i)})
	}
	for second, want := range []int{100, 100, 50, 100} {
		p.secondPassed()
		orders := p.take().Orders
		if maps.Copy(seen, orders); len(orders) != want {
			t.Errorf("second %d rereads %d orders, want %d", second, len(orders), want)
		}
	}
	if len(seen) != 250 {
		t.Errorf("%d of 250 orders were reread", len(seen))
	}
}
