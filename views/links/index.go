package links

import (
	"cmp"
	"encoding/binary"
	"math"
	"strings"
	"sync"

	"weir/topology/table"
)

// Index finds orders by their entities. The zero value is empty and safe for concurrent use.
type Index struct {
	mu       sync.RWMutex
	postings postings // sorted by key, then as Use.Compare sorts; an order is also listed under its own id
	records  []record // by the order's number
	free     []uint32 // unused numbers

	backend Backend // if set, it replaces the fields above
	err     error
}

// Use is one order of an entity.
type Use struct {
	Order string
	AtMs  int64 // see TimeOf
}

// Compare sorts the newest first, and orders of the same time by descending id.
func (u Use) Compare(o Use) int {
	return cmp.Or(cmp.Compare(o.AtMs, u.AtMs), strings.Compare(o.Order, u.Order))
}

// record is an order in one allocation: its time, the number of its keys, the keys, and its id.
type record string

const keyBytes, headBytes = 8, 10

func newRecord(id string, row *table.Order) record {
	entities := Entities(row)
	entities = entities[:min(len(entities), math.MaxUint16)]
	b := make([]byte, 0, headBytes+keyBytes*len(entities)+len(id))
	b = binary.LittleEndian.AppendUint64(b, uint64(TimeOf(row)))
	b = binary.LittleEndian.AppendUint16(b, uint16(len(entities)))
	for _, entity := range entities {
		b = binary.LittleEndian.AppendUint64(b, uint64(KeyOf(entity)))
	}
	return record(append(b, id...))
}

func (r record) word(at int) uint64 { return binary.LittleEndian.Uint64([]byte(r[at : at+keyBytes])) }

func (r record) idStart() int { return headBytes + keyBytes*(int(r[8])|int(r[9])<<8) }

func (r record) use() Use { return Use{string(r[r.idStart():]), int64(r.word(0))} }

func (r record) keys() (keys []Key) {
	for at := headBytes; at < r.idStart(); at += keyBytes {
		keys = append(keys, Key(r.word(at)))
	}
	return keys
}

// Put stores an order in place of the one that had its id. A nil row removes it. Put returns the keys of the order's
// entities, both old and new, possibly with repeats.
func (x *Index) Put(id string, row *table.Order) (touched []Key) {
	var r record
	if row != nil {
		r = newRecord(id, row)
	}
	own := KeyOf("order:" + id)
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, run := range x.find(own, Span{}) { // at most one posting
		number := run[0].order
		old := x.records[number]
		if touched = old.keys(); old == r {
			return touched
		}
		for _, k := range append(touched, own) {
			x.postings.delete(x.seek(k, old.use()))
		}
		x.records[number], x.free = "", append(x.free, number)
	}
	if row == nil {
		return touched
	}
	number, keys := x.store(r), r.keys()
	for _, k := range append(keys, own) {
		x.postings.insert(x.seek(k, r.use()), newPosting(k, number))
	}
	return append(touched, keys...)
}

func (x *Index) store(r record) (number uint32) {
	if last := len(x.free) - 1; last >= 0 {
		number, x.free = x.free[last], x.free[:last]
		x.records[number] = r
		return number
	}
	x.records = append(x.records, r)
	return uint32(len(x.records) - 1)
}

// seek returns the place where an entity's order is, or would be.
func (x *Index) seek(k Key, u Use) place {
	return x.search(k, func(o Use) bool { return o.Compare(u) >= 0 })
}

// search returns the place of an entity's first order that passes the test, or else the place after its orders.
func (x *Index) search(k Key, test func(Use) bool) place {
	return x.postings.search(func(p posting) bool {
		return p.key() > k || p.key() == k && test(x.records[p.order].use())
	})
}

// Span selects some of an entity's orders. The zero value selects all.
type Span struct {
	FromMs, ToMs int64 // both inclusive; 0 means no limit
	After        *Use  // only the orders that follow this one, for paging
}

func (x *Index) find(k Key, s Span) [][]posting {
	from := x.search(k, func(u Use) bool {
		return (s.ToMs == 0 || u.AtMs <= s.ToMs) && (s.After == nil || u.Compare(*s.After) > 0)
	})
	return x.postings.between(from, x.search(k, func(u Use) bool { return s.FromMs != 0 && u.AtMs < s.FromMs }))
}

// Orders returns up to limit orders of an entity, newest first, and how many the span has in all. It stays fast for
// an entity with a million orders.
func (x *Index) Orders(entity string, s Span, limit int) (uses []Use, total int) {
	if x.backend != nil {
		return x.askBackend(entity, s, limit)
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	for _, run := range x.find(KeyOf(entity), s) {
		total += len(run)
		for _, p := range run[:max(0, min(len(run), limit-len(uses)))] {
			uses = append(uses, x.records[p.order].use())
		}
	}
	return uses, total
}
