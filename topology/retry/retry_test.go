package retry

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"weir/internal/dev/testkit/tier"
)

func TestRestartBacksOffUntilARunHasLasted(t *testing.T) {
	tier.Bubble(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		began := time.Now()
		var pauses []float64
		Restart(ctx, Growing{First: time.Second, Longest: 3 * time.Second}, func(context.Context) error {
			switch len(pauses) {
			case 3:
				time.Sleep(time.Hour)
			case 4:
				stop() // this run's error isn't reported
			}
			return errors.New("failed")
		}, func(_ error, pause time.Duration) { pauses = append(pauses, pause.Seconds()) })
		if !slices.Equal(pauses, []float64{1, 2, 3, 1}) || time.Since(began) != time.Hour+7*time.Second {
			t.Errorf("pauses of %v s; %v in all", pauses, time.Since(began))
		}
	})
}
