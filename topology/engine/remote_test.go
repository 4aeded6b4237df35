package engine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"weir/topology/remote"
)

// instance is a store of partition 0 that answers queries over TLS.
type instance struct {
	store   *Store
	lent    *Lent
	address string
	calls   atomic.Int64
	before  atomic.Pointer[func()] // if set, runs between reading the rows and sending them
}

func startInstance(t *testing.T, isStandby bool) *instance {
	t.Helper()
	in := &instance{store: testStore(t, t.TempDir(), nil)}
	in.store.isStandby = isStandby
	in.lent = new(Lent)
	in.lent.lend(in.store)
	s := httptest.NewUnstartedServer(remote.Handler(func(q remote.Query) remote.Answer {
		in.calls.Add(1)
		a := in.lent.Answer(q)
		if hook := in.before.Load(); hook != nil {
			(*hook)()
		}
		return a
	}))
	config, err := remote.TLS([]string{testSecret})
	if err != nil {
		t.Fatal(err)
	}
	s.TLS, s.EnableHTTP2 = config, true
	s.StartTLS()
	t.Cleanup(s.Close)
	in.address = s.Listener.Addr().String()
	return in
}

var testSecret = strings.Repeat("s", 32)

// has gives the instance a committed row, as of a changelog offset.
func (in *instance) has(key, value string, offset int64) {
	s := in.store
	s.reading.lock()
	defer s.reading.unlock()
	s.inMemory()[0].set(key, []byte(value))
	s.offset = offset
}

// remoteView returns a view's partition that started after an offset, and asks the instances in the given order.
func remoteView(t *testing.T, since int64, from ...*instance) *remoteStore {
	t.Helper()
	config, err := remote.TLS([]string{testSecret})
	if err != nil {
		t.Fatal(err)
	}
	table := &remoteTable{name: "g-table", instances: newInstances(remote.NewClient(config)),
		log: slog.New(slog.DiscardHandler)}
	table.ctx, table.stop = context.WithCancel(context.Background())
	t.Cleanup(func() { table.stop(); table.working.Wait() })
	for _, in := range from {
		table.instances.addresses = append(table.instances.addresses, in.address)
	}
	s := newRemoteStore(table, 0, from[0].store.origin, since, MostCache)
	table.stores = map[int32]*remoteStore{0: s}
	return s
}

// sees passes a changelog record to a view.
func sees(t *testing.T, s *remoteStore, key string, value []byte, offset int64) {
	t.Helper()
	if err := errors.Join(s.Set(key, value), s.SetOffset(offset)); err != nil {
		t.Error(err)
	}
}

func wantRemote(t *testing.T, s *remoteStore, key, value string) {
	t.Helper()
	if got, err := s.Get(key); err != nil || string(got) != value {
		t.Errorf("row %q is %q, %v; want %q", key, got, err, value)
	}
}

func TestRemoteViewSkipsInstancesThatAreBehind(t *testing.T) {
	zombie, standby, owner := startInstance(t, false), startInstance(t, true), startInstance(t, false)
	zombie.has("o-1", "placed", 3)
	standby.has("o-1", "placed", 4)
	owner.has("o-1", "refunded", 9)

	// Offset 10 is the commit marker, which only a standby counts.
	wantRemote(t, remoteView(t, 10, standby, owner), "o-1", "refunded")

	view := remoteView(t, 4, zombie, standby, owner)
	sees(t, view, "o-2", []byte("placed"), 9)
	wantRemote(t, view, "o-1", "refunded")
}

func TestRemoteViewRefusesAnotherClustersTable(t *testing.T) {
	in := startInstance(t, false)
	in.has("o-1", "placed", 3)
	if a, err := in.store.answer(remote.Query{Origin: "other", Key: "o-1"}); err == nil {
		t.Errorf("got %+v, want a refusal", a)
	}
}

func TestRemoteViewNeverGivesUncommittedRows(t *testing.T) {
	owner := startInstance(t, false)
	owner.has("o-1", "placed", 3)
	if err := errors.Join(owner.store.Set("o-1", []byte("paid")), owner.store.Set("o-2", []byte("new"))); err != nil {
		t.Fatal(err)
	}
	view := remoteView(t, 3, owner)
	wantRemote(t, view, "o-1", "placed")
	if rows, err := view.table.page(0, remote.Query{Limit: 10}); err != nil || len(rows) != 1 {
		t.Errorf("got %q, %v; want only the committed row", rows, err)
	}
}

func TestRemoteViewCachesRowsUntilTheyChange(t *testing.T) {
	owner := startInstance(t, false)
	owner.has("o-1", "placed", 3)
	view := remoteView(t, 3, owner)
	wantRemote(t, view, "o-1", "placed")
	wantRemote(t, view, "o-2", "")
	owner.store.reading.setOpen(false) // from here on, only the cache can answer
	wantRemote(t, view, "o-1", "placed")
	wantRemote(t, view, "o-2", "")
	sees(t, view, "o-1", nil, 5)
	sees(t, view, "o-2", []byte("placed"), 6)
	wantRemote(t, view, "o-1", "")
	wantRemote(t, view, "o-2", "placed")
}

func TestRemoteViewDoesNotCacheAnAnswerThatWasOvertaken(t *testing.T) {
	owner := startInstance(t, false)
	owner.has("o-1", "with an email address", 3)
	view := remoteView(t, 3, owner)
	owner.before.Store(new(func() {
		owner.before.Store(nil)
		owner.has("o-1", "erased", 5)
		sees(t, view, "o-1", []byte("erased"), 5)
		view.mu.Lock()
		defer view.mu.Unlock()
		view.recent = cache{limit: MostCache} // as if a backlog had evicted the row
	}))
	if _, err := view.Get("o-1"); err != nil {
		t.Fatal(err)
	}
	wantRemote(t, view, "o-1", "erased")
}

func TestRemoteViewDoesNotWaitForAFrozenInstance(t *testing.T) {
	owner, standby := startInstance(t, false), startInstance(t, true)
	owner.has("o-1", "placed", 3)
	standby.has("o-1", "placed", 4)
	owner.before.Store(new(func() { <-t.Context().Done() }))
	view := remoteView(t, 4, owner, standby)
	wantRemote(t, view, "o-1", "placed")
	if first := view.table.instances.candidates(0)[0]; first != standby.address {
		t.Errorf("the next query goes to %s, want the standby at %s", first, standby.address)
	}
}

func TestRemoteViewAsksFewerInstancesWhileAllAreSlow(t *testing.T) {
	in := newInstances(nil)
	for _, c := range []struct{ took, least, most time.Duration }{
		{100 * time.Millisecond, 200 * time.Millisecond, 400 * time.Millisecond},
		{time.Minute, rowPatience.total / 4, rowPatience.total / 4},
		{time.Millisecond, rowPatience.each, rowPatience.each},
	} {
		for range 300 {
			in.noteAnswer(c.took)
		}
		if got := in.patienceFor(remote.Query{}).each; got < c.least || got > c.most {
			t.Errorf("with answers after %v, it waits for %v, want %v to %v", c.took, got, c.least, c.most)
		}
	}
}

func TestRemoteViewFailsAtOnceWhileAPartitionIsUnreachable(t *testing.T) {
	owner := startInstance(t, false)
	owner.has("o-1", "placed", 3)
	owner.store.reading.setOpen(false)
	view := remoteView(t, 3, owner)
	for range 1000 { // waiting for each would take half an hour
		if row, err := view.Get("o-1"); !errors.Is(err, ErrUnreachable) {
			t.Fatalf("got %q, %v; want ErrUnreachable", row, err)
		}
	}
	if n := view.table.unreachable.Load(); n != 1 {
		t.Errorf("%d partitions are unreachable, want 1", n)
	}
	owner.store.reading.setOpen(true)
	view.table.working.Wait() // the probe ends with its first answer
	wantRemote(t, view, "o-1", "placed")
}

func TestRemotePagesSpanSeveralAnswers(t *testing.T) {
	for name, c := range map[string]struct{ rows, bytes int }{
		"large rows": {12, maxAnswerBytes / 3}, "many rows": {maxAnswerRows + 7, 1},
	} {
		standby := startInstance(t, true)
		var want []string
		for i := range c.rows {
			want = append(want, fmt.Sprintf("o-%05d", i))
			standby.has(want[i], strings.Repeat("x", c.bytes), 3)
		}
		rows, err := remoteView(t, 3, standby).table.page(0, remote.Query{Key: want[1], Limit: c.rows - 2})
		if got := firstKeys(rows, c.rows, 0); err != nil || !slices.Equal(got, want[1:c.rows-1]) {
			t.Errorf("%s: got %d rows, %v; want %d", name, len(got), err, c.rows-2)
		}
		if n := standby.calls.Load(); n < 2 {
			t.Errorf("%s: %d calls, want several", name, n)
		}
	}
}
