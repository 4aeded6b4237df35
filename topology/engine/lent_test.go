package engine

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lovoo/goka"
	"github.com/lovoo/goka/codec"
	"github.com/lovoo/goka/storage"
	"github.com/twmb/franz-go/pkg/kgo"
	"pgregory.net/rapid"

	"weir/topology/client"
	"weir/topology/logic"
)

// When a view is notified of a row, it can read that row from the group's store without having its own copy. This still
// works after the group restarts.
func TestViewReadsLentRowsWhenNotified(t *testing.T) {
	c := newCounting(t, cluster(t), 2)
	table, dir := c.first()+"-table", t.TempDir()
	lent, copies := new(Lent), new(Copies)
	kafka := client.Config{Brokers: c.brokers}
	start := func() (stop func()) {
		cfg := Config{Kafka: kafka, Instance: "one", DataDir: filepath.Join(dir, "groups"), SessionTimeout: endless, CommitInterval: 5 * time.Millisecond, Lent: lent}
		rt, err := New(cfg, c.first(), func(rt *Runtime) Spec {
			count := func(ctx goka.Context, _ []byte) { ctx.SetValue(bytesOf(number(ctx.Value()) + 1)) }
			return Spec{Graph: goka.DefineGroup(goka.Group(c.first()), rt.Input(c.in(), count), goka.Persist(new(codec.Bytes)))}
		})
		if err != nil {
			t.Fatal(err)
		}
		return run(t, rt)
	}
	stale := filepath.Join(dir, "views", table, "0", "copy")
	if err := errors.Join(os.MkdirAll(filepath.Dir(stale), 0o700), os.WriteFile(stale, nil, 0o600)); err != nil {
		t.Fatal(err)
	}

	var notified, newest atomic.Int64
	startView := func() (stop func()) {
		ctx, cancel := context.WithCancel(t.Context())
		lent.Await(ctx, table, int(c.parts))
		update := func(ctx goka.UpdateContext, s storage.Storage, _ string, message []byte) error {
			rows := map[string]uint64{}
			return StoreRows(s, message, func(key string, r *kgo.Record, whole bool) {
				if key != "" && !logic.IsReserved(key) {
					rows[key] = number(r.Value)
				}
				for key, n := range rows {
					if !whole {
						break
					}
					row, err := copies.Row(table, ctx.Partition(), key)
					if errors.Is(err, ErrTableClosed) {
						continue // the group was stopped
					}
					if err != nil || number(row) < n {
						t.Errorf("notified that %s is %d, but the view read %d, %v", key, n, number(row), err)
					}
					notified.Add(1)
					newest.Store(max(newest.Load(), int64(n)))
					delete(rows, key)
				}
			})
		}
		options, end := ViewOptions(ViewConfig{Kafka: kafka, DataDir: filepath.Join(dir, "views"), Copies: copies, Lent: lent}, table)
		v, err := goka.NewView(c.brokers, goka.Table(table), new(codec.Bytes), append(options, goka.WithViewCallback(update))...)
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 1)
		go func() { ended <- v.Run(ctx) }()
		return func() {
			cancel()
			if err := <-ended; err != nil {
				t.Error(err)
			}
			end()
		}
	}
	cl := newClient(t, c.brokers)
	var sent atomic.Int64
	for life := int64(1); life <= 2; life++ {
		stopGroup := start()
		stopView := startView()
		if err := copies.Failed(table); err != nil {
			t.Fatal(err)
		}
		for range 20 { // spread over many transactions
			c.produce(t, cl, 97, &sent)
		}
		for newest.Load() < 20*life || notified.Load() < 97*life {
			time.Sleep(time.Millisecond)
		}
		stopGroup()
		if err := copies.Failed(table); !errors.Is(err, ErrTableClosed) {
			t.Errorf("Failed after the group stopped = %v, want ErrTableClosed", err)
		}
		stopView()
	}
	if _, err := os.Stat(stale); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the view's old copy wasn't removed: %v", err)
	}
}

// Await waits for a table that is being restored, but gives up on one that no group in this process has open.
func TestViewsWaitForTablesThatRecover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lent, began := new(Lent), time.Now()
		lent.Await(t.Context(), "table", 1)
		if waited := time.Since(began); waited != lendTimeout {
			t.Errorf("waited %v for a group in another process", waited)
		}
		s := &Store{topic: "table"}
		lent.lend(s)
		if lent.get(topicPartition{"table", 0}) != nil {
			t.Error("a table is readable before it is restored")
		}
		time.AfterFunc(time.Hour, func() { s.reading.setOpen(true); lent.lend(s) })
		if lent.Await(t.Context(), "table", 1); lent.get(topicPartition{"table", 0}) != s {
			t.Error("the view did not wait for the table")
		}
		s.reading.setOpen(false)
		time.AfterFunc(time.Hour, func() { lent.end(s) })
		began = time.Now()
		if lent.Await(t.Context(), "table", 1); time.Since(began) != time.Hour+lendTimeout {
			t.Errorf("waited %v for a table that was closed during its restore", time.Since(began))
		}
	})
}

// A scan returns the same rows whether they are in memory, being flushed, or already in LevelDB.
func TestLentRowsAreScannedAsTheyWereCommitted(test *testing.T) {
	rapid.Check(test, func(t *rapid.T) {
		s := testStore(test, test.TempDir(), nil)
		lent, committed := newLentStore(s), map[string]string{}
		for range rapid.IntRange(1, 12).Draw(t, "commits") {
			p := &promised{sent: map[string][]byte{}}
			for range rapid.IntRange(0, 6).Draw(t, "rows") {
				key, value := string(rune('a'+rapid.IntRange(0, 9).Draw(t, "key"))), rapid.StringN(1, 3, 9).Draw(t, "value")
				if rapid.Bool().Draw(t, "deleted") {
					delete(committed, key)
					_ = s.Delete(key) // can't fail
					continue
				}
				committed[key] = value
				_ = s.Set(key, []byte(value)) // can't fail
			}
			commitStore(test, s, p)
			var err error
			switch rapid.IntRange(0, 3).Draw(t, "write") {
			case 0:
				err = s.flush()
			case 1:
				err = s.flushAll()
			}
			if err != nil {
				t.Fatal(err)
			}
			_ = s.Set("c", []byte("uncommitted")) // can't fail
			compareScan(t, lent, committed, "", "")
			compareScan(t, lent, committed, "b", "g")
			s.rollback()
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if _, err := lent.snapshot(); !errors.Is(err, ErrTableClosed) {
			t.Fatalf("snapshot of a closed table: got %v, want ErrTableClosed", err)
		}
	})
}

func compareScan(t *rapid.T, lent *lentStore, committed map[string]string, start, limit string) {
	part, err := lent.snapshot()
	if err != nil {
		t.Fatal(err)
	}
	rows := &Snapshot{parts: []*sharedSnapshot{part}}
	defer rows.Release()
	var got, want []string
	err = rows.Scan(start, limit, func(key string, value []byte) error {
		got = append(got, key+"="+string(value))
		return nil
	})
	var keys []string
	for _, key := range slices.Sorted(maps.Keys(committed)) {
		if key >= start && (limit == "" || key < limit) {
			want, keys = append(want, key+"="+committed[key]), append(keys, key)
		}
	}
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("[%s, %s) has %q, want %q: %v", start, limit, got, want, err)
	}
	first, err := rows.Keys(start, limit, 2, 0)
	if err != nil || !slices.Equal(first, keys[:min(2, len(keys))]) {
		t.Fatalf("the first keys of [%s, %s) are %q, want %q: %v", start, limit, first, keys, err)
	}
}

// A view that is reading blocks the group's commit. If it hits a corrupt row, it must be able to check the store's
// state without deadlocking.
func TestIsOpenDoesNotBlockBehindWriter(t *testing.T) {
	var r reading
	r.setOpen(true)
	r.mu.RLock()
	committed := make(chan struct{})
	go func() {
		r.setOpen(false)
		close(committed)
	}()
	for r.mu.TryRLock() { // spin until the group is waiting for the lock
		r.mu.RUnlock()
	}
	if !r.isOpen() {
		t.Error("the table was closed during a read")
	}
	r.mu.RUnlock()
	<-committed
}

func TestLentRowIsReadWhileACommitWaitsForAScan(t *testing.T) {
	s := testStore(t, t.TempDir(), nil)
	_ = s.Set("a", []byte("1")) // can't fail
	commitStore(t, s, &promised{sent: map[string][]byte{}})
	lent := newLentStore(s)
	scan, err := lent.snapshot()
	if err != nil {
		t.Fatal(err)
	}
	committed := make(chan struct{})
	go func() {
		s.committed(time.Now(), 0)
		close(committed)
	}()
	for s.reading.mu.TryRLock() { // spin until the commit is waiting for the lock
		s.reading.mu.RUnlock()
	}
	if row, err := lent.Get("a"); string(row) != "1" || err != nil {
		t.Errorf("got %q, %v", row, err)
	}
	scan.release()
	<-committed
}
