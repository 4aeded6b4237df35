package supervisor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"weir/internal/dev/testkit/tier"
)

func TestFailingTasksRestartWithBackoff(t *testing.T) {
	tier.Bubble(t, func(t *testing.T) {
		s := Supervisor{Logger: slog.New(slog.DiscardHandler)}
		s.Add("buggy", func(context.Context) error { panic("a bug") })
		s.Add("refused", func(context.Context) error { return errors.New("refused") })
		s.Add("healthy", func(ctx context.Context) error { <-ctx.Done(); return nil })
		s.Add("once", func(context.Context) error { return nil })
		s.Add("off", nil)
		var got string
		err := s.Run(t.Context(), func(context.Context) error {
			time.Sleep(10 * time.Second) // the attempts are at 0, 1, 3 and 7 s
			for _, task := range s.Status() {
				got += fmt.Sprintln(task.Name, task.State, task.Failures)
			}
			return nil
		})
		const want = "buggy restarting 4\nrefused restarting 4\nhealthy running 0\nonce finished 0\n"
		if err != nil || got != want {
			t.Errorf("got %q (%v), want %q", got, err, want)
		}
	})
}

func TestFoundationsStopLastAndInReverseOrder(t *testing.T) {
	tier.Bubble(t, func(t *testing.T) {
		began := time.Now()
		task := func(stopsAt, takes time.Duration, err error) Task {
			return func(ctx context.Context) error {
				if <-ctx.Done(); time.Since(began) != stopsAt {
					t.Errorf("a task was stopped after %s, want %s", time.Since(began), stopsAt)
				}
				time.Sleep(takes)
				return err
			}
		}
		errUnflushed := errors.New("not flushed")
		var s Supervisor
		s.Add("live", task(0, time.Second, nil))
		s.AddFoundation("tables", task(4*time.Second, time.Second, nil))
		s.Add("holds", task(0, 3*time.Second, nil))
		s.AddFoundation("assessments", task(3*time.Second, time.Second, errUnflushed))
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := s.Run(ctx, task(0, 2*time.Second, nil)); !errors.Is(err, errUnflushed) {
			t.Errorf("got %v, want the error of assessments", err)
		}
	})
}
