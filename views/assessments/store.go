package assessments

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"weir/topology/assessment"
	"weir/topology/client"
	"weir/topology/engine"
)

// The first byte of each key in the local copy. A place is a record's stamp followed by its id, so places sort by time.
const (
	keyRecord  = "r" // place → flags, JSON
	keyID      = "i" // id → stamp
	keyOrder   = "o" // length of the order id, order id, place → flags
	keyNotable = "n" // place → flags, for the few records that aren't plain approvals
	keyBlocked = "b" // order id → place of the order's newest record, if that blocks it
	keyMinute  = "t" // stamp of a minute → tally
	keyState   = "p" // → position, in JSON

	afterAll  = "\xff" // sorts after every place
	stampSize = 8
)

// stamp encodes a time so that keys sort by it.
func stamp(t time.Time) string {
	return string(binary.BigEndian.AppendUint64(nil, uint64(max(t.UnixMicro(), 0))))
}

// timeOf decodes the stamp at the start of a place.
func timeOf[T string | []byte](place T) time.Time {
	return time.UnixMicro(int64(binary.BigEndian.Uint64([]byte(place[:stampSize])))).UTC()
}

func orderPrefix(order string) string {
	return string(binary.AppendUvarint([]byte(keyOrder), uint64(len(order)))) + order
}

// flags summarize a record, so that a filter doesn't have to decode it.
type flags byte

const (
	actionBits flags = 3 // the chosen action's index in actions
	isFallback flags = 1 << (iota + 1)
	isCompared
	isDifferent
	isOwn // this server answered, so it also compares
	isErased

	notable = actionBits | isFallback | isDifferent
)

var actions = assessment.Actions()

// entry is a record in the copy.
type entry struct {
	assessment.Record
	flags flags
}

func (e *entry) place() string { return stamp(e.At) + e.ID }

func (e *entry) mark(f flags, set bool) {
	if set {
		e.flags |= f
	}
}

// decode decodes the value of a keyRecord, which may be nil.
func decode(stored []byte) (*entry, error) {
	if len(stored) == 0 {
		return nil, nil
	}
	e := &entry{flags: flags(stored[0])}
	return e, json.Unmarshal(stored[1:], &e.Record)
}

// position says how far the copy has read which topic.
type position struct {
	Topic string          `json:"topic"` // its id
	Next  map[int32]int64 `json:"next"`
}

// store is the local copy of the topic. Any goroutine may read it, but only the follower writes it or uses position.
type store struct {
	position
	db      *engine.Local
	keep    atomic.Int64          // the retention
	failure atomic.Pointer[error] // corruption that a reader found
	oldest  string                // all earlier places have expired; a scan would have to skip their tombstones
}

func openStore(dir string, retention time.Duration, log *slog.Logger) (*store, error) {
	db, err := engine.OpenLocal(dir, log)
	if err != nil {
		return nil, err
	}
	st := &store{db: db, position: position{Next: map[int32]int64{}}}
	st.keep.Store(int64(retention))
	state, err := db.Get(keyState)
	if state != nil {
		err = json.Unmarshal(state, &st.position)
	}
	if err != nil {
		return nil, errors.Join(err, db.Remove())
	}
	return st, nil
}

func (st *store) retention() time.Duration { return time.Duration(st.keep.Load()) }

// note returns err. If it shows corruption, the follower will rebuild the copy.
func (st *store) note(err error) error {
	if engine.IsCorrupt(err) {
		st.failure.Store(&err)
	}
	return err
}

func (st *store) failed() error {
	if err := st.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// continues reports whether the copy was made from this topic, and has no records that the topic has lost.
func (st *store) continues(topic string, spans map[int32]client.Span) bool {
	for p, next := range st.Next {
		if st.Topic != topic || next > spans[p].To {
			return false
		}
	}
	return true
}

// batch collects changes that are written together with the position, so that every record counts exactly once.
type batch struct {
	st      *store
	cutoff  time.Time // older records have expired
	values  map[string][]byte
	minutes map[string]*tally
	newest  map[string]string // the latest place that was written for each order
	err     error             // the first failed read

	answered []string // places of this server's new records
	erased   []string // entities of the records that were erased
}

func (st *store) begin(now time.Time) *batch {
	return &batch{st: st, cutoff: now.Add(-st.retention()), values: map[string][]byte{}, minutes: map[string]*tally{},
		newest: map[string]string{}}
}

func (b *batch) get(key string) []byte {
	value, changed := b.values[key]
	if !changed && b.err == nil {
		value, b.err = b.st.db.Get(key)
	}
	return value
}

// at returns the entry at a place, or nil.
func (b *batch) at(place string) *entry {
	e, err := decode(b.get(keyRecord + place))
	b.err = cmp.Or(b.err, err)
	return e
}

func (b *batch) minute(at time.Time) *tally {
	key := keyMinute + stamp(at.Truncate(time.Minute))
	if b.minutes[key] == nil {
		b.minutes[key] = new(tally)
		b.err = cmp.Or(b.minutes[key].merge(b.get(key)), b.err)
	}
	return b.minutes[key]
}

var errInvalid = errors.New("its id, order, time or action is missing, or doesn't match its key")

// apply applies a record of the topic, and returns an error if it is invalid. Applying it again changes nothing.
func (b *batch) apply(key, value []byte, own, erased bool) error {
	order, id := splitKey(key)
	var old *entry
	if at := b.get(keyID + string(id)); at != nil {
		old = b.at(string(at) + string(id))
	}
	if value == nil {
		if old != nil && old.OrderID == string(order) {
			b.remove(old)
		}
		return nil
	}
	e := new(entry)
	if err := json.Unmarshal(value, &e.Record); err != nil {
		return err
	}
	if e.ID == "" || e.ID != string(id) || e.OrderID != string(order) || e.At.IsZero() || !e.Action.Valid() ||
		!chosen(&e.Record).Valid() {
		return errInvalid
	}
	e.flags = flags(slices.Index(actions, chosen(&e.Record)))
	e.mark(isFallback, e.Fallback != "")
	e.mark(isCompared, e.Later != nil)
	e.mark(isDifferent, e.Later != nil && e.Later.Differs)
	e.mark(isErased, erased)
	if old != nil && old.At.Before(b.cutoff) {
		b.remove(old)
		old = nil
	}
	switch {
	case e.At.Before(b.cutoff):
	case old == nil:
		e.mark(isOwn, own)
		b.insert(e, value)
	case erased && old.flags&isErased == 0:
		b.erased = append(append(b.erased, old.Asked.Entities...), "order:"+old.OrderID)
		b.replace(old, e, value)
	case old.flags&isErased != 0 && !erased: // a comparison that crossed the erasure
	case old.place() == e.place() && (erased || e.Later != nil):
		b.replace(old, e, value)
	} // otherwise it is a copy, or another server's answer to the same Idempotency-Key; the first answer stays
	return nil
}

func (b *batch) insert(e *entry, value []byte) {
	place := e.place()
	b.values[keyID+e.ID] = []byte(place[:stampSize])
	b.put(e, value)
	if e.flags&(isOwn|isCompared) == isOwn {
		b.answered = append(b.answered, place)
	}
	blocked := string(b.get(keyBlocked + e.OrderID))
	if blocked > place {
		return
	}
	if blocked != "" {
		b.unblock(b.at(blocked))
	}
	if chosen(&e.Record) == assessment.Block && !b.hasNewer(e) {
		b.values[keyBlocked+e.OrderID] = []byte(place)
		b.minute(e.At).addBlocked(&e.Record, 1)
	}
}

// hasNewer reports whether the entry's order has a later record. Two servers' records may arrive out of order.
func (b *batch) hasNewer(e *entry) bool {
	place := e.place()
	if b.newest[e.OrderID] > place {
		return true
	}
	prefix, found := orderPrefix(e.OrderID), false
	b.err = cmp.Or(b.err, b.st.db.Scan(prefix+place+"\x00", prefix+afterAll, false, func(_, _ []byte) bool {
		found = true
		return false
	}))
	return found
}

// unblock stops counting an entry's order as blocked.
func (b *batch) unblock(e *entry) {
	if e != nil {
		b.values[keyBlocked+e.OrderID] = nil
		b.minute(e.At).addBlocked(&e.Record, -1)
	}
}

// put stores and counts an entry.
func (b *batch) put(e *entry, value []byte) {
	place, stored := e.place(), append([]byte{byte(e.flags)}, value...)
	b.values[keyRecord+place], b.values[orderPrefix(e.OrderID)+place] = stored, stored[:1]
	if e.flags&notable != 0 {
		b.values[keyNotable+place] = stored[:1]
	}
	b.newest[e.OrderID] = max(b.newest[e.OrderID], place)
	b.minute(e.At).add(&e.Record, 1)
}

func (b *batch) replace(old, e *entry, value []byte) {
	if old.place() != e.place() || old.OrderID != e.OrderID {
		b.remove(old)
		b.insert(e, value)
		return
	}
	if old.flags&notable != 0 {
		b.values[keyNotable+old.place()] = nil
	}
	b.minute(old.At).add(&old.Record, -1)
	e.flags |= old.flags & isOwn
	b.put(e, value)
}

func (b *batch) remove(e *entry) {
	place := e.place()
	for _, key := range []string{keyRecord + place, keyID + e.ID, orderPrefix(e.OrderID) + place, keyNotable + place} {
		b.values[key] = nil
	}
	b.minute(e.At).add(&e.Record, -1)
	if string(b.get(keyBlocked+e.OrderID)) == place {
		b.unblock(e)
	}
}

func (b *batch) commit() error {
	for key, t := range b.minutes {
		b.values[key] = t.encode()
	}
	state, err := json.Marshal(b.st.position)
	if err = cmp.Or(b.err, err); err != nil {
		return err
	}
	b.values[keyState] = state
	return b.st.db.Write(b.values)
}

const expireAtOnce = 2_000 // records

// expire deletes some of the records that are older than the retention, and reports whether none are left.
func (st *store) expire(now time.Time) (done bool, err error) {
	b, count := st.begin(now), 0
	err = st.db.Scan(keyRecord+st.oldest, keyRecord+stamp(b.cutoff), false, func(key, value []byte) bool {
		var e *entry
		if e, b.err = decode(value); b.err == nil {
			b.remove(e)
		}
		st.oldest = string(key[1:])
		count++
		return count < expireAtOnce && b.err == nil
	})
	if err == nil && count > 0 {
		err = b.commit()
	}
	return count < expireAtOnce, err
}

// uncompared returns the places of this server's newest records that have no comparison, oldest first.
func (st *store) uncompared(since time.Time, limit int) (places []string, err error) {
	scanned := 0
	err = st.db.Scan(keyRecord+stamp(since), keyRecord+afterAll, true, func(key, value []byte) bool {
		if flags(value[0])&(isOwn|isCompared|isErased) == isOwn {
			places = append(places, string(key[1:]))
		}
		scanned++
		return scanned < limit
	})
	slices.Reverse(places)
	return places, err
}
