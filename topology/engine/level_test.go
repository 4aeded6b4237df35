package engine

import (
	"errors"
	"sync"
	"testing"
)

// A processor that is stopped while its tables recover leaves goroutines behind that still open some. They must not keep the folder
// from the next runtime.
func TestAStoppedRuntimeKeepsNoTableOpen(t *testing.T) {
	dir := t.TempDir()
	start := func() *Runtime { return testRuntime(t, dir) }
	const partitions = 8
	for range 10 {
		rt := start()
		var opening sync.WaitGroup
		for p := range int32(partitions) {
			opening.Go(func() {
				if _, err := rt.levels.open("g-table", p); err != nil && !errors.Is(err, errStopped) {
					t.Error(err)
				}
			})
		}
		rt.levels.close()
		opening.Wait()
		next := start()
		for p := range int32(partitions) {
			if _, err := next.levels.open("g-table", p); err != nil {
				t.Fatalf("after the stop: %v", err)
			}
		}
		next.levels.close()
	}
}

func TestAStopWaitsForTheKeysOfAnAbandonedStore(t *testing.T) {
	s := testStore(t, t.TempDir(), nil)
	_ = s.filter.close(true)
	for i := range 2 * fewKeys { // so many that the reader pauses
		if err := s.db.Put([]byte{rowPrefix, byte(i), byte(i >> 8)}, nil, nil); err != nil {
			t.Fatal(err)
		}
	}
	s.filter.open(s.db)
	if s.rt.levels.close(); len(s.filter.older) == 0 || s.filter.close(false) != nil {
		t.Error("the database was closed while its keys were being read")
	}
}
