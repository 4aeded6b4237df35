package engine

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lovoo/goka/storage"
)

// Lent shares the tables of this process's groups with its views, so that a view can read a group's rows directly
// instead of keeping a copy:
//
//	group ─► Store ─► changelog ─► view: which keys changed
//	           └──────── rows ───────┘
//
// It also answers view servers in other processes, from these tables and from standby copies: see Answer.
type Lent struct {
	mu      sync.Mutex
	stores  map[topicPartition]*Store // includes stores that are still being restored
	changed chan struct{}             // if not nil, closed at the next change
}

// lendTimeout is how long a view waits for a group to open its table. After that, the view assumes that another process
// owns the partition and keeps its own copy.
const lendTimeout = 10 * time.Second

// Await blocks until the given number of a table's partitions are readable, or ctx ends. It waits as long as a restore
// takes, but gives up if some partitions aren't open and nothing changes for ten seconds.
func (l *Lent) Await(ctx context.Context, table string, partitions int) {
	for {
		open, readable, changed := l.state(table)
		if readable >= partitions {
			return
		}
		var missing <-chan time.Time
		if open < partitions {
			missing = time.After(lendTimeout)
		}
		select {
		case <-changed:
		case <-missing:
			return
		case <-ctx.Done():
			return
		}
	}
}

func (l *Lent) state(table string) (open, readable int, changed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for tp, s := range l.stores {
		if tp.topic != table || s.isStandby {
			continue
		}
		open++
		if s.reading.isOpen() {
			readable++
		}
	}
	if l.changed == nil {
		l.changed = make(chan struct{})
	}
	return open, readable, l.changed
}

// lend registers a store. It is called when the store is opened, and again when it has been restored.
func (l *Lent) lend(s *Store) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stores == nil {
		l.stores = map[topicPartition]*Store{}
	}
	l.stores[topicPartition{s.topic, s.partition}] = s
	l.notify()
}

// end unregisters a store.
func (l *Lent) end(s *Store) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if tp := (topicPartition{s.topic, s.partition}); l.stores[tp] == s {
		delete(l.stores, tp)
		l.notify()
	}
}

func (l *Lent) notify() {
	if l.changed != nil {
		close(l.changed)
		l.changed = nil
	}
}

// get returns the store of a partition that this process owns, or nil if there is no readable one.
func (l *Lent) get(tp topicPartition) *Store {
	if s := l.readable(tp); s != nil && !s.isStandby {
		return s
	}
	return nil
}

// readable is like get, but also returns a standby copy.
func (l *Lent) readable(tp topicPartition) *Store {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if s := l.stores[tp]; s != nil && s.reading.isOpen() {
		return s
	}
	return nil
}

// The reading type synchronizes access to a Store from goroutines outside its group.
type reading struct {
	mu      sync.RWMutex  // locked to move committed rows; read-locked for each scan
	row     sync.RWMutex  // likewise for single rows, so that they don't queue behind a commit that waits for a scan
	open    atomic.Bool   // restored and not yet closed; written under mu
	sending chan struct{} // closed when the current commit ends; nil if there is none
}

// lock waits for all readers, and keeps new ones out until unlock is called.
func (r *reading) lock() {
	r.mu.Lock()
	r.row.Lock()
}

func (r *reading) unlock() {
	r.row.Unlock()
	r.mu.Unlock()
}

// exclude runs a change of the store while nobody reads it.
func (r *reading) exclude(change func() error) error {
	r.lock()
	defer r.unlock()
	return change()
}

// isOpen reports whether the store is readable. It must not take mu: a scan that is blocking a commit also calls it,
// and would deadlock with that commit.
func (r *reading) isOpen() bool { return r.open.Load() }

// setOpen marks the store as readable or not, after waiting for current readers.
func (r *reading) setOpen(open bool) {
	r.lock()
	defer r.unlock()
	r.open.Store(open)
	r.ended()
}

// begin records that a commit has started sending rows to the changelog.
func (r *reading) begin() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sending == nil {
		r.sending = make(chan struct{})
	}
}

// ended wakes all goroutines that are waiting for the commit. The caller must hold mu.
func (r *reading) ended() {
	if r.sending != nil {
		close(r.sending)
		r.sending = nil
	}
}

// await waits for any commit in progress, so that readers see every transaction that has ended on the changelog.
func (r *reading) await() {
	r.mu.RLock()
	sending := r.sending
	r.mu.RUnlock()
	if sending != nil {
		<-sending
	}
}

// ErrTableClosed ends a view that reads a group's own rows, once the group has lost the partition or has stopped.
var ErrTableClosed = errors.New("the group has closed its table")

// committedRow returns a row as of the last commit, or nil if it doesn't exist.
func (s *Store) committedRow(key string) ([]byte, error) {
	s.reading.row.RLock()
	defer s.reading.row.RUnlock()
	if !s.reading.isOpen() {
		return nil, ErrTableClosed
	}
	if s.filter.absent(key) {
		return nil, nil
	}
	for _, committed := range s.inMemory() {
		if row, ok := committed.get(key); ok {
			return row, nil
		}
	}
	row, err := getOrNil(s.db.DB, append([]byte{rowPrefix}, key...))
	return row, s.db.note(err)
}

// inMemory returns the committed rows that may not be in LevelDB yet: the newer ones, then the older ones.
func (s *Store) inMemory() [2]*rows {
	if s.isStandby { // all of its rows come from the changelog, so even the dirty ones are committed
		return [2]*rows{&s.dirty, &s.flushing}
	}
	return [2]*rows{&s.settled, &s.flushing}
}

// unwritten returns the committed rows that may not be in LevelDB yet and whose keys are in the range [start, limit).
// The rows are sorted by key. The caller must hold reading.mu.
func (s *Store) unwritten(start, limit string) (found []row) {
	all := s.inMemory()
	for i, committed := range all {
		for _, r := range committed.Items() {
			if r.key < start || limit != "" && r.key >= limit {
				continue
			}
			if i == 0 || !all[0].has(r.key) {
				found = append(found, r)
			}
		}
	}
	slices.SortFunc(found, func(a, b row) int { return a.compareKey(b.key) })
	return found
}

// lentStore is a view's storage for a partition whose group runs in this process. It reads the group's own rows.
type lentStore struct {
	of      *Store
	closing func()

	mu       sync.Mutex
	received int64 // offset of the latest changelog record
	failure  error
}

func newLentStore(s *Store) *lentStore {
	s.reading.mu.RLock()
	defer s.reading.mu.RUnlock()
	return &lentStore{of: s, received: s.offset}
}

func (v *lentStore) Open() error          { return nil }
func (v *lentStore) MarkRecovered() error { return nil }

func (v *lentStore) Close() error {
	if v.closing != nil {
		v.closing()
	}
	return nil
}

func (v *lentStore) onClose(f func()) { v.closing = f }

func (v *lentStore) Get(key string) ([]byte, error) { return v.of.committedRow(key) }

func (v *lentStore) Has(key string) (bool, error) {
	row, err := v.Get(key)
	return row != nil, err
}

// Set does nothing, because the group has already stored the row.
func (v *lentStore) Set(string, []byte) error { return nil }

// Delete does nothing for ordinary rows, like Set. For wholeKey, which marks the end of a transaction (see StoreRows),
// it waits until the group has made that transaction visible to readers.
func (v *lentStore) Delete(key string) error {
	if key == wholeKey {
		v.of.reading.await()
	}
	return nil
}

// GetOffset returns the offset of the latest record received.
func (v *lentStore) GetOffset(def int64) (int64, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.received < 0 {
		return def, nil
	}
	return v.received, nil
}

func (v *lentStore) SetOffset(offset int64) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.received = max(v.received, offset)
	return nil
}

func (v *lentStore) fail(err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.failure == nil {
		v.failure = err
	}
}

// failed returns a non-nil error if the view must be reopened.
func (v *lentStore) failed() error {
	if !v.of.reading.isOpen() {
		return ErrTableClosed
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.failure
}

// snapshot returns a consistent snapshot, which blocks the group's commits until it is released. Tables that are
// scanned frequently should therefore be copied instead.
func (s *Store) snapshot() (*sharedSnapshot, error) {
	s.reading.mu.RLock()
	if !s.reading.isOpen() {
		s.reading.mu.RUnlock()
		return nil, ErrTableClosed
	}
	rows, err := s.db.GetSnapshot()
	if err != nil {
		s.reading.mu.RUnlock()
		return nil, s.db.note(err)
	}
	shared := share(rows, s.db)
	shared.lent = s
	return shared, nil
}

func (v *lentStore) snapshot() (*sharedSnapshot, error) { return v.of.snapshot() }

func (v *lentStore) Iterator() (storage.Iterator, error) { return nil, errNoIterator }
func (v *lentStore) IteratorWithRange(_, _ []byte) (storage.Iterator, error) {
	return nil, errNoIterator
}
