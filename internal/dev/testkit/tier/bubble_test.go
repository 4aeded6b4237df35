package tier

import (
	"sync"
	"testing"
	"time"
)

// With plain synctest.Test, this crashes the race detector.
func TestDueTimersFireFromManyGoroutines(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		start := time.Now()
		var all sync.WaitGroup
		for range 8 {
			all.Go(func() {
				for range 20_000 {
					<-time.After(0)
				}
			})
		}
		all.Wait()
		if passed := time.Since(start); passed != 0 {
			t.Errorf("%v passed, but all timers were already due", passed)
		}
	})
}
