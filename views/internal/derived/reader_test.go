package derived_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"weir/topology/table"
	"weir/topology/testkit/tier"
	"weir/views/internal/derived"
	"weir/views/internal/derived/derivedtest"
)

// totals is a view of each order's total.
type totals struct {
	of    map[derived.Key]int64
	onPut func(*table.Order)
}

func (v *totals) Put(key derived.Key, row *table.Order) error {
	delete(v.of, key)
	if v.onPut(row); row != nil {
		v.of[key] = row.TotalMinor
	}
	return nil
}

type handle = *derived.Handle[table.Order, *totals]

type shop struct {
	*derivedtest.Server
	t    *testing.T
	want map[derived.Key]int64
}

// withShop runs a test in virtual time, on a table of 1,000 orders.
func withShop(t *testing.T, test func(*testing.T, *shop)) {
	tier.Bubble(t, func(t *testing.T) {
		s := &shop{derivedtest.Start(t), t, map[derived.Key]int64{}}
		for n := range 1000 {
			s.set(n, 1)
		}
		test(t, s)
	})
}

// set stores an order, or deletes it if the total is 0.
func (s *shop) set(n int, total int64) {
	key, row := derived.Key{Partition: int32(n % 3), ID: fmt.Sprint(n / 2)}, &table.Order{TotalMinor: total}
	if s.want[key] = total; total == 0 {
		delete(s.want, key)
		row = nil
	}
	s.Orders.Put(key, row)
}

func (s *shop) follow(p derived.Priority, onPut func(*table.Order)) handle {
	return derived.Follow(s.Derived.Orders, "totals", p, func() *totals { return &totals{map[derived.Key]int64{}, onPut} })
}

func (s *shop) check(h handle) {
	s.t.Helper()
	agrees := false
	if err := h.Read(s.t.Context(), func(v *totals) { agrees = maps.Equal(v.of, s.want) }); err != nil || !agrees {
		s.t.Fatalf("the view differs from the table: %v", err)
	}
}

func ignore(*table.Order) {}

func TestOnlyChangedRowsAreReadAfterTheScan(t *testing.T) {
	withShop(t, func(t *testing.T, s *shop) {
		reads := func(want int64) {
			t.Helper()
			time.Sleep(time.Hour)
			if got := s.Orders.Reads.Swap(0); got != want {
				t.Errorf("read %d rows, want %d", got, want)
			}
		}
		first, second := s.follow(derived.OnRequest, ignore), s.follow(derived.Live, ignore)
		reads(0)
		s.check(first)
		s.check(second)
		reads(2000)
		s.set(1, 0)
		reads(1) // without a request, so that erased values don't linger
		s.check(first)
		s.check(second)
		reads(0)
	})
}

func TestViewsJoinAScanWhileRowsChange(t *testing.T) {
	for seed := range uint64(6) {
		withShop(t, func(t *testing.T, s *shop) {
			s.Orders.Delay.Store(int64(10 * time.Millisecond))
			random := rand.New(rand.NewPCG(seed, 0))
			var all []handle
			for range 200 {
				switch s.set(random.IntN(1200), random.Int64N(3)); random.IntN(60) {
				case 0, 1, 2:
					all = append(all, s.follow(derived.Priority(random.IntN(2)), ignore))
					if _, complete, err := all[len(all)-1].Peek(); complete || err != nil {
						t.Fatalf("seed %d: a new view is complete, or fails: %v", seed, err)
					}
				case 3:
					s.Orders.Rebuild(func() { s.set(random.IntN(1200), 9) })
				}
				time.Sleep(7 * time.Millisecond)
			}
			for _, h := range all {
				s.check(h)
			}
		})
	}
}

func TestCallersOfEachShareAScan(t *testing.T) {
	withShop(t, func(t *testing.T, s *shop) {
		s.Orders.Delay.Store(int64(time.Second))
		var callers sync.WaitGroup
		for range 3 {
			callers.Go(func() {
				ids := map[string]bool{}
				err := s.Derived.Orders.Each(t.Context(), "ids", func(id string, _ *table.Order) { ids[id] = true })
				if err != nil || len(ids) != 500 {
					t.Errorf("got %d ids: %v", len(ids), err)
				}
			})
		}
		if callers.Wait(); s.Orders.Reads.Load() > 1100 {
			t.Errorf("read %d rows", s.Orders.Reads.Load())
		}
	})
}

func TestAPanicDropsOnlyItsOwnView(t *testing.T) {
	withShop(t, func(t *testing.T, s *shop) {
		faulty := s.follow(derived.Live, func(row *table.Order) {
			if row.GetTotalMinor() == 13 {
				panic("injected")
			}
		})
		sound := s.follow(derived.OnRequest, ignore)
		s.check(faulty)
		s.check(sound)
		s.set(1, 13)
		for range 2 { // while following, and then while scanning
			if faulty.Read(t.Context(), func(*totals) { t.Error("a broken view was read") }) == nil {
				t.Error("no error")
			}
			if v, _, err := faulty.Peek(); v != nil || err == nil {
				t.Error("a broken view is still shown")
			}
			s.check(sound)
			time.Sleep(time.Minute)
		}
		s.set(1, 14)
		s.check(faulty)

		if sound.Read(t.Context(), func(v *totals) { clear(v.of); panic("injected") }) == nil {
			t.Error("no error")
		}
		time.Sleep(time.Minute)
		s.check(sound)
	})
}

func TestChangesDuringAnOutageAreNotLost(t *testing.T) {
	withShop(t, func(t *testing.T, s *shop) {
		h := s.follow(derived.Live, ignore)
		for n := range 2 { // before the scan, and after it
			s.Orders.Down.Store(true)
			s.set(n, 7)
			if err := h.Sync(t.Context()); !errors.Is(err, derivedtest.ErrDown) {
				t.Errorf("got %v", err)
			}
			time.Sleep(time.Minute)
			_, during, _ := h.Peek()
			synctest.Wait()
			s.Orders.Down.Store(false)
			time.Sleep(time.Minute)
			if _, after, _ := h.Peek(); during || !after {
				t.Errorf("complete during the outage: %v; after it: %v", during, after)
			}
			s.check(h)
		}
	})
}

func TestTasksShareTheBudget(t *testing.T) {
	for _, c := range []struct {
		tasks   int
		backlog bool
		percent int64
	}{{1, false, 50}, {4, false, 50}, {1, true, 10}} {
		tier.Bubble(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Second)
			defer cancel()
			budget := &derived.Budget{Backlog: func() bool { return c.backlog }}
			var steps atomic.Int64
			var tasks sync.WaitGroup
			for range c.tasks {
				tasks.Go(func() {
					for p := budget.Pacer(); ctx.Err() == nil; p.Step(ctx) {
						time.Sleep(10 * time.Millisecond)
						steps.Add(1)
					}
				})
			}
			if tasks.Wait(); steps.Load()/100 != c.percent {
				t.Errorf("%+v: used %d%% of a core", c, steps.Load()/100)
			}
		})
	}
}

func TestASlowScanInABusyShopDoesNotStallCompleteViews(t *testing.T) {
	withShop(t, func(t *testing.T, s *shop) {
		live := s.follow(derived.Live, ignore)
		s.check(live)
		s.Orders.Delay.Store(int64(time.Second))
		defer time.Sleep(time.Hour) // until the scan ends
		if _, _, err := s.follow(derived.Live, ignore).Peek(); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		for n := range 1000 {
			s.set(n, 2)
		}
		began := time.Now()
		if s.check(live); time.Since(began) > 2*time.Second {
			t.Errorf("waited %s, want at most the time of two pages", time.Since(began))
		}
	})
}
