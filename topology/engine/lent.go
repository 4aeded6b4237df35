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

// Lent are the tables of groups in this process. Views read their rows where they are, instead of keeping a copy:
//
//	group ─► Store ─► changelog ─► view: which keys changed
//	           └──────── rows ───────┘
type Lent struct {
	mu      sync.Mutex
	stores  map[topicPartition]*Store // those that are being recovered too
	changed chan struct{}             // nil, or closed with the next change
}

// lentWithin is how long a view waits for a group to open its table. After that it keeps a copy: the partition belongs
// to another process.
const lentWithin = 10 * time.Second

// Await waits until a table's partitions can be read, as long as they are being recovered.
func (l *Lent) Await(ctx context.Context, table string, partitions int) {
	for {
		open, readable, changed := l.state(table)
		if readable >= partitions {
			return
		}
		var missing <-chan time.Time
		if open < partitions {
			missing = time.After(lentWithin)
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
		if tp.topic != table {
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

// lend notes a store that is open now, or recovered.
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
	l.tell()
}

// end takes a store back.
func (l *Lent) end(s *Store) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if tp := (topicPartition{s.topic, s.partition}); l.stores[tp] == s {
		delete(l.stores, tp)
		l.tell()
	}
}

func (l *Lent) tell() {
	if l.changed != nil {
		close(l.changed)
		l.changed = nil
	}
}

// get is a partition's store, nil where none can be read.
func (l *Lent) get(tp topicPartition) *Store {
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

// reading is how other goroutines than the group's read a Store.
type reading struct {
	mu      sync.RWMutex  // held while committed rows change hands, and over each reading
	open    atomic.Bool   // recovered, and not closed; changes under mu
	sending chan struct{} // closed once the transaction under way has ended; nil: there is none
}

// isOpen doesn't take mu: who holds up a commit by a scan asks as well, and would wait for that commit.
func (r *reading) isOpen() bool { return r.open.Load() }

// setOpen waits for those who read now.
func (r *reading) setOpen(open bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open.Store(open)
	r.ended()
}

// begin notes that rows are on their way to the changelog.
func (r *reading) begin() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sending == nil {
		r.sending = make(chan struct{})
	}
}

// ended lets everybody go on who waits for the transaction. The caller holds mu.
func (r *reading) ended() {
	if r.sending != nil {
		close(r.sending)
		r.sending = nil
	}
}

// await returns once readers see each transaction whose end is on the changelog.
func (r *reading) await() {
	r.mu.RLock()
	sending := r.sending
	r.mu.RUnlock()
	if sending != nil {
		<-sending
	}
}

var errReturned = errors.New("the group has closed its table")

// committedRow reads a row as the last transaction left it, nil if there is none.
func (s *Store) committedRow(key string) ([]byte, error) {
	s.reading.mu.RLock()
	defer s.reading.mu.RUnlock()
	if !s.reading.isOpen() {
		return nil, errReturned
	}
	if row, ok := s.settled.get(key); ok {
		return row, nil
	}
	if row, ok := s.flushing.get(key); ok {
		return row, nil
	}
	row, err := getOrNil(s.db.DB, append([]byte{rowPrefix}, key...))
	return row, s.db.note(err)
}

// unwritten are the committed rows with start ≤ key < limit that LevelDB may not have yet, in the order of keys. The
// caller holds reading.mu.
func (s *Store) unwritten(start, limit string) (found []row) {
	for i, committed := range []*rows{&s.settled, &s.flushing} {
		for _, r := range committed.Items() {
			if r.key < start || limit != "" && r.key >= limit {
				continue
			}
			if i == 0 || !s.settled.has(r.key) {
				found = append(found, r)
			}
		}
	}
	slices.SortFunc(found, func(a, b row) int { return a.compareKey(b.key) })
	return found
}

// lentStore is what a view has of a partition whose group is in this process: the group's own rows.
type lentStore struct {
	of      *Store
	closing func()

	mu       sync.Mutex
	received int64 // offset of the newest record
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

// Set does nothing: the group has the row.
func (v *lentStore) Set(string, []byte) error { return nil }

// Delete does nothing either, but that readers see a transaction once it is whole: see StoreRows.
func (v *lentStore) Delete(key string) error {
	if key == wholeKey {
		v.of.reading.await()
	}
	return nil
}

// GetOffset is the offset of the newest record that was received.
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

// failed tells why the view is to be opened anew.
func (v *lentStore) failed() error {
	if !v.of.reading.isOpen() {
		return errReturned
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.failure
}

// snapshot holds up the group's commits until it is released. A table that is scanned all the time is better copied.
func (v *lentStore) snapshot() (*sharedSnapshot, error) {
	v.of.reading.mu.RLock()
	if !v.of.reading.isOpen() {
		v.of.reading.mu.RUnlock()
		return nil, errReturned
	}
	rows, err := v.of.db.GetSnapshot()
	if err != nil {
		v.of.reading.mu.RUnlock()
		return nil, v.of.db.note(err)
	}
	s := share(rows, v.of.db)
	s.lent = v.of
	return s, nil
}

func (v *lentStore) Iterator() (storage.Iterator, error) { return nil, errNoIterator }
func (v *lentStore) IteratorWithRange(_, _ []byte) (storage.Iterator, error) {
	return nil, errNoIterator
}
