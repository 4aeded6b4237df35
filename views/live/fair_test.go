package live_test

import (
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/internal/dev/testkit/tier"
	"weir/internal/support/fair"
	"weir/views/live"
)

// withBudget gives clients little memory during a test, and checks that they have returned all of it afterwards.
func withBudget(t *testing.T, bytes int) {
	before, total := fair.Memory.Usage()
	fair.Memory.SetTotal(before + bytes)
	t.Cleanup(func() {
		if used, _ := fair.Memory.Usage(); used != before {
			t.Errorf("%d bytes were never returned", used-before)
		}
		fair.Memory.SetTotal(total)
	})
}

// many gives n figures the same stub, and returns their requests.
func (s *site) many(n int, change func(*stub)) (requests []string) {
	for i := range n {
		s.edit(fmt.Sprint(i), change)
		requests = append(requests, fmt.Sprint("/v1/figures/", i))
	}
	return requests
}

func TestOneClientGetsOnlyItsShareOfMemory(t *testing.T) {
	withBudget(t, 8<<20)
	inSite(t, func(t *testing.T, s *site) {
		large := strings.Repeat("x", 200<<10)
		requests := s.many(20, func(p *stub) { p.body = large })
		greedy, statuses := s.followAs("greedy"), map[int]int{}
		for _, request := range requests { // one at a time, because frames that wait to be written take memory too
			must(t, greedy.Follow(request))
			tier.Until(t, "an answer to "+request, func() bool { return greedy.State(request).Status != 0 })
			statuses[greedy.State(request).Status]++
		}
		if statuses[http.StatusOK] < 3 || statuses[http.StatusTooManyRequests] < 10 || len(statuses) != 2 {
			t.Errorf("the subscriptions have the statuses %v", statuses)
		}
		s.set("a", large)
		if got := s.followAs("wall", figure).State(figure); got.Body() != large {
			t.Errorf("the next client gets %d %s", got.Status, got.Problem)
		}
		greedy.Close()
		time.Sleep(10 * time.Second)
		if got := s.followAs("greedy", requests[19]).State(requests[19]); got.Body() != large {
			t.Errorf("after closing the others, it gets %d %s", got.Status, got.Problem)
		}
	})
}

func TestStuckConnectionsMakeWayForOneThatReads(t *testing.T) {
	// At once, the last subscriptions wait for memory. In turn, they are refused, and never ask again.
	t.Run("they subscribe at once", func(t *testing.T) { checkStuckConnections(t, 0) })
	t.Run("they subscribe in turn", func(t *testing.T) { checkStuckConnections(t, 100*time.Millisecond) })
}

func checkStuckConnections(t *testing.T, pause time.Duration) {
	withBudget(t, 8<<20)
	inSite(t, func(t *testing.T, s *site) {
		large := strings.Repeat("x", 300<<10)
		s.set("a", large)
		reader, all := s.followAs("ann"), make([]*client, 8)
		synctest.Wait() // the reader's hello would be refused once the others have filled the share
		for i := range all {
			stuck := clientOn(t, s.pipe(t))
			stuck.send(map[string]any{"type": "hello", "token": "ann"})
			if _, _, err := stuck.ws.ReadMessage(); err != nil { // the welcome, and nothing after it
				t.Fatal(err)
			}
			all[i] = stuck
		}
		for _, stuck := range all {
			stuck.sub("a", figure, 100, nil)
			time.Sleep(pause)
		}
		time.Sleep(time.Second)
		if used, total := fair.Memory.Usage(); used > total/2 {
			t.Errorf("one client holds %d of %d bytes", used, total)
		}
		began := time.Now()
		if got := s.followAs("wall", figure).State(figure); got.Body() != large || time.Since(began) > time.Second {
			t.Errorf("another client waits %v", time.Since(began))
		}
		time.Sleep(live.DefaultLimits().BehindFor / 3)
		must(t, reader.Follow(figure))
		if time.Sleep(time.Second); reader.State(figure).Body() != large {
			t.Errorf("the same client's reading connection gets %s", reader.State(figure).Problem)
		}
	})
}

func TestASlowConnectionIsCutForOthersOnlyIfAllMemoryIsShort(t *testing.T) {
	for name, isShort := range map[string]bool{"one share is full": false, "the total is short": true} {
		t.Run(name, func(t *testing.T) {
			withBudget(t, 8<<20)
			inSite(t, func(t *testing.T, s *site) {
				s.set("a", strings.Repeat("x", 50<<10))
				wall := clientOn(t, s.pipe(t))
				wall.send(map[string]any{"type": "hello", "token": "wall"})
				_, _, err := wall.ws.ReadMessage() // the welcome
				must(t, err)
				large := strings.Repeat("x", 200<<10)
				requests, greedy := s.many(30, func(p *stub) { p.body = large }), s.followAs("greedy")
				ask := func(requests []string, pause time.Duration) { // in turn; how many fit at once is up to chance
					for _, request := range requests {
						_ = greedy.Follow(request) // without memory even for the refusals, the server closes it
						time.Sleep(pause)
					}
				}
				ask(requests[:20], 100*time.Millisecond)
				isRefused := func(r string) bool { return greedy.State(r).Status == http.StatusTooManyRequests }
				if !slices.ContainsFunc(requests, isRefused) {
					t.Fatal("the greedy client's share isn't full")
				}
				wall.sub("a", figure, 100, nil)
				time.Sleep(time.Second)
				if others := fair.Memory.Passing(); isShort {
					used, total := fair.Memory.Usage()
					others.Resize("", total-used-total/8)
					defer others.Release()
				}
				ask(requests[20:], time.Second)
				for data := []byte(nil); err == nil && len(data) < 50<<10; {
					_, data, err = wall.ws.ReadMessage()
				}
				if isCut := err != nil; isCut != isShort {
					t.Errorf("reading the wall's snapshot after 11 s: %v", err)
				}
			})
		})
	}
}

func TestALargeDeltaIsNotCopiedForEachSubscription(t *testing.T) {
	withBudget(t, 32<<20)
	inSite(t, func(t *testing.T, s *site) {
		stuck := clientOn(t, s.pipe(t))
		stuck.send(map[string]any{"type": "hello"})
		for id := range 200 {
			stuck.sub(fmt.Sprint(id), figure, 100, nil)
		}
		time.Sleep(time.Second)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		s.set("a", strings.Repeat("x", 1<<20))
		time.Sleep(time.Second)
		if runtime.ReadMemStats(&after); after.TotalAlloc-before.TotalAlloc > 50<<20 {
			t.Errorf("a delta of 1 MiB took %d MiB", (after.TotalAlloc-before.TotalAlloc)>>20)
		}
	})
}

func TestAWallIsNotSlowedByAClientThatFollowsItsFigureFirst(t *testing.T) {
	inSite(t, func(t *testing.T, s *site) {
		s.edit("a", func(p *stub) { p.cost = 20 * time.Millisecond })
		s.followAs("greedy", append(s.many(200, func(p *stub) { p.cost = 80 * time.Millisecond }), figure)...)
		wall := s.followAs("wall", figure)
		time.Sleep(2 * time.Second)
		for orders := range 50 {
			s.set("a", orders)
			if time.Sleep(time.Second); wall.State(figure).Body() != float64(orders) {
				t.Fatalf("a second after order %d, the wall shows %v", orders, wall.State(figure).Body())
			}
		}
	})
}

func TestAWholePageIsCurrentSoonAfterAFault(t *testing.T) {
	for fault, begin := range map[string]func(*stub){
		"slow ClickHouse": func(p *stub) { p.delegates = 15 * time.Second },
		"timeouts":        func(p *stub) { p.cost, p.status = 15*time.Second, http.StatusServiceUnavailable },
	} {
		t.Run(fault, func(t *testing.T) {
			inSite(t, func(t *testing.T, s *site) {
				requests := s.many(29, func(p *stub) { p.cost = time.Millisecond })
				page := s.follow(requests...)
				s.many(29, begin)
				for range 200 {
					s.set("a", time.Now())
					time.Sleep(time.Second)
				}
				s.many(29, func(p *stub) { *p = stub{body: "current", cost: time.Millisecond} })
				s.set("a", 0)
				time.Sleep(15*time.Second + 6*time.Second) // the last slow request ends first
				for _, request := range requests {
					if got := page.State(request); got.Body() != "current" {
						t.Fatalf("%s shows %v", request, got.Body())
					}
				}
			})
		})
	}
}

func TestAQuestionThatIsSlowInClickHousePausesInBetween(t *testing.T) {
	inSite(t, func(t *testing.T, s *site) {
		s.edit("a", func(p *stub) { p.delegates = 500 * time.Millisecond })
		s.follow(figure)
		for orders := range 600 {
			s.set("a", orders)
			time.Sleep(100 * time.Millisecond)
		}
		if n := s.asked("a"); n < 10 || n > 16 {
			t.Errorf("it was asked %d times in a minute", n)
		}
	})
}
