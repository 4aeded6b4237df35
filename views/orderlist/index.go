package orderlist

import (
	"hash/maphash"
	"math"
	"slices"
	"sync"

	"weir/processors/orders"
	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/table"
	"weir/views/links"
)

// Index holds what is needed to find orders. It is safe for concurrent use.
type Index struct {
	seed maphash.Seed
	// The fields by where their hashes are kept. Those that differ for most orders go into the order's own record.
	shared, own, ofEvent, ofItem []metric.Field

	mu       sync.RWMutex
	pages    []*page
	free     []uint32 // numbers of unused slots
	ids      []uint32 // see ids.go
	count    int
	profiles pool // the shared fields of an order, then its states
	events   pool // the fields of an event
	items    pool // the fields of an item
	stories  pool // the numbers of an order's events, shifted left; the lowest bit is set if the record has its time

	list, story, record []byte // buffers for Put
}

const pageSlots = 64

// page holds some orders, in no particular order. Their records follow each other in one slice.
type page struct {
	slots   [pageSlots]slot
	records []byte
	newest  int64 // no order in the page is newer
}

// slot is one order. Its record consists of the hashes of its own fields, the numbers of its items, the times of the
// events that didn't happen at its creation, the time from which it ages, its position among the orders with the same
// id (one byte), and its id.
type slot struct {
	created        int64
	profile, story uint32 // profile is 0 if the slot is unused
	end            uint32 // of the record
	idBytes, items uint16
}

func (p *page) start(i int) uint32 {
	if i == 0 {
		return 0
	}
	return p.slots[i-1].end
}

func (p *page) record(i int) []byte { return p.records[p.start(i):p.slots[i].end] }

func (p *page) id(i int) []byte {
	s := &p.slots[i]
	return p.records[s.end-uint32(s.idBytes) : s.end]
}

func (p *page) position(i int) uint8 {
	s := &p.slots[i]
	return p.records[s.end-uint32(s.idBytes)-1]
}

func (p *page) agesFrom(i int) uint32 {
	s := &p.slots[i]
	return word(p.records[s.end-uint32(s.idBytes)-1-wordBytes:], 0)
}

func (p *page) setRecord(i int, record []byte) {
	start, end := int(p.start(i)), int(p.slots[i].end)
	growth := len(record) - (end - start)
	if size := len(p.records) + growth; size > cap(p.records) { // append would leave too much room
		p.records = append(make([]byte, 0, size+size/8), p.records...)
	}
	p.records = slices.Replace(p.records, start, end, record...)
	for ; i < pageSlots; i++ {
		p.slots[i].end += uint32(growth)
	}
}

// New returns an empty index for the custom fields that are declared now.
func New() *Index {
	x := &Index{seed: maphash.MakeSeed(), ids: make([]uint32, pageSlots),
		profiles: newPool(), events: newPool(), items: newPool(), stories: newPool()}
	for _, d := range metric.Fields() {
		switch {
		case d.Scope == metric.OfEvent:
			x.ofEvent = append(x.ofEvent, d)
		case d.Scope == metric.OfItem:
			x.ofItem = append(x.ofItem, d)
		case d.Name == "customer_id" || d.Name == "coupon" || event.AttributeOf(d.Name) != nil:
			x.own = append(x.own, d)
		default:
			x.shared = append(x.shared, d)
		}
	}
	return x
}

func (x *Index) locate(number uint32) (*page, int) {
	return x.pages[number/pageSlots], int(number % pageSlots)
}

func (x *Index) hash(value string) uint32 {
	if value == "" {
		return 0
	}
	return uint32(maphash.String(x.seed, value))
}

func (x *Index) appendHashes(list []byte, fields []metric.Field, f *metric.Facts, item *table.Item) []byte {
	for i := range fields {
		list = appendWord(list, x.hash(fields[i].Value(f, item)))
	}
	return list
}

// Put stores the orders in a row, in place of those that had its id. A nil row removes them.
func (x *Index) Put(id string, row *table.Order) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for number, found := x.unlink([]byte(id)); found; number, found = x.unlink([]byte(id)) {
		x.remove(number)
	}
	if row == nil || len(id) > math.MaxUint16 {
		return
	}
	for i, o := range row.Earlier {
		x.add(id, i, o)
	}
	x.add(id, len(row.Earlier), row)
}

func (x *Index) add(id string, position int, o *table.Order) {
	order := &metric.Facts{Order: o}
	s := slot{created: links.TimeOf(o), idBytes: uint16(len(id)), items: uint16(min(len(o.Items), math.MaxUint16))}
	risk, agesFrom := riskOf(o)
	x.list = appendWord(x.appendHashes(x.list[:0], x.shared, order, nil), statesOf(o)|risk)
	s.profile = x.profiles.add(x.list)
	x.record = x.appendHashes(x.record[:0], x.own, order, nil)
	for _, item := range o.Items[:s.items] {
		x.list = x.appendHashes(x.list[:0], x.ofItem, order, item)
		x.record = appendWord(x.record, x.items.add(x.list))
	}
	x.story = x.story[:0]
	orders.Counted(o, func(f *metric.Facts) {
		x.list = x.appendHashes(x.list[:0], x.ofEvent, f, nil)
		step := x.events.add(x.list) << 1
		if int64(f.At) != s.created {
			step |= 1
			x.record = appendWord(x.record, uint32(min(max(f.At/1000, 0), math.MaxUint32)))
		}
		x.story = appendWord(x.story, step)
	})
	s.story = x.stories.add(x.story)
	x.record = append(append(appendWord(x.record, agesFrom), byte(position)), id...)

	number := x.freeSlot()
	p, i := x.locate(number)
	p.setRecord(i, x.record)
	s.end = p.slots[i].end
	p.slots[i], p.newest = s, max(p.newest, s.created)
	x.link(number)
}

func (x *Index) freeSlot() uint32 {
	if len(x.free) == 0 {
		for i := pageSlots - 1; i >= 0; i-- {
			x.free = append(x.free, uint32(len(x.pages)*pageSlots+i))
		}
		x.pages = append(x.pages, new(page))
	}
	number := x.free[len(x.free)-1]
	x.free = x.free[:len(x.free)-1]
	return number
}

func (x *Index) remove(number uint32) {
	p, i := x.locate(number)
	s := &p.slots[i]
	for n := range int(s.items) {
		x.items.drop(word(p.record(i), len(x.own)+n))
	}
	story := x.stories.lists[s.story]
	for n := range len(story) / wordBytes {
		x.events.drop(word(story, n) >> 1)
	}
	x.stories.drop(s.story)
	x.profiles.drop(s.profile)
	p.setRecord(i, nil)
	*s = slot{end: s.end}
	x.free = append(x.free, number)
}
