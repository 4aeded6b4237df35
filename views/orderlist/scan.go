package orderlist

import (
	"bytes"
	"cmp"
	"math/bits"
	"slices"
	"strings"

	"weir/topology/metric"
)

// Key is an order's place in a list.
type Key struct {
	Created  int64 // Unix milliseconds
	ID       string
	Position uint8 // among the orders with this id

	// These are set only in a list that is sorted by total. Group is empty if Total is in the base currency. Otherwise it
	// is the currency that has no exchange rate, or noTotal.
	Group string
	Total int64
}

// compare sorts the newest first.
func (k Key) compare(o Key) int {
	return cmp.Or(cmp.Compare(o.Created, k.Created), strings.Compare(o.ID, k.ID), cmp.Compare(o.Position, k.Position))
}

func (p *page) key(i int) Key {
	return Key{Created: p.slots[i].created, ID: string(p.id(i)), Position: p.position(i)}
}

// check is a metric.Test on a list of hashes.
type check struct {
	at     int
	hashes []uint32
	negate bool
}

func passes[T string | []byte](checks []check, list T) bool {
	for i := range checks {
		if c := &checks[i]; slices.Contains(c.hashes, word(list, c.at)) == c.negate {
			return false
		}
	}
	return true
}

// checks returns the checks for those tests that are about one of the fields.
func (x *Index) checks(tests []metric.Test, fields []metric.Field) (checks []check) {
	for _, t := range tests {
		at := slices.IndexFunc(fields, func(d metric.Field) bool { return d.Name == t.Name && d.Scope == t.Scope })
		if at < 0 {
			continue
		}
		c := check{at: at, negate: t.Negate}
		for _, v := range t.Values {
			c.hashes = append(c.hashes, x.hash(v))
		}
		checks = append(checks, c)
	}
	return checks
}

// passing returns whether each list in the pool passes the checks, or nil if there are no checks.
func (p *pool) passing(checks []check) []bool {
	if len(checks) == 0 {
		return nil
	}
	results := make([]bool, len(p.lists))
	for n, list := range p.lists {
		results[n] = list != "" && passes(checks, list)
	}
	return results
}

// matcher is a clause, evaluated for everything that orders share. A nil slice means that there is nothing to test.
type matcher struct {
	during                  period
	own                     []check
	profiles, items, events []bool
	// stories has, for each story, where its list in the next field starts. It is 0 if no event of the story passes.
	stories []uint32
	times   []int32 // for each passing event, which of the record's times it has, or atCreation; then endOfList
}

const atCreation, endOfList = -1, -2

func (x *Index) matcher(c clause) matcher {
	m := matcher{during: c.during, own: x.checks(c.tests, x.own),
		profiles: x.profiles.passing(x.checks(c.tests, x.shared)),
		items:    x.items.passing(x.checks(c.tests, x.ofItem)),
		events:   x.events.passing(x.checks(c.tests, x.ofEvent))}
	if m.events == nil {
		return m
	}
	m.stories, m.times = make([]uint32, len(x.stories.lists)), []int32{endOfList}
	for n, story := range x.stories.lists {
		start, timed := len(m.times), int32(0)
		for i := range len(story) / wordBytes {
			step, at := word(story, i), int32(atCreation)
			if step&1 != 0 {
				at = timed
				timed++
			}
			if m.events[step>>1] {
				m.times = append(m.times, at)
			}
		}
		if len(m.times) > start {
			m.stories[n], m.times = uint32(start), append(m.times, endOfList)
		}
	}
	return m
}

// slotSet has a bit for each slot of a page. A scan applies one test at a time to a whole page, in loops without
// branches: orders are stored in no particular order, so the processor would often guess a branch wrong.
type slotSet uint64

// slotIf returns the set with only slot i if the condition holds, and otherwise the empty set.
func slotIf(i int, holds bool) slotSet {
	var bit slotSet
	if holds { // compiles to no branch
		bit = 1
	}
	return bit << (i & (pageSlots - 1))
}

// where returns the slots of the set that pass a test.
func (set slotSet) where(test func(i int) bool) (passed slotSet) {
	for ; set != 0; set &= set - 1 {
		i := bits.TrailingZeros64(uint64(set))
		passed |= slotIf(i, test(i))
	}
	return passed
}

// narrow returns the slots of the set whose orders meet the clause. Records start with the given number of hashes.
func (m *matcher) narrow(p *page, set slotSet, hashes int) slotSet {
	if m.profiles != nil {
		set = set.where(func(i int) bool { return m.profiles[p.slots[i].profile] })
	}
	if m.stories != nil {
		set = set.where(func(i int) bool { return m.stories[p.slots[i].story] != 0 })
	}
	if m.own != nil {
		set = set.where(func(i int) bool { return passes(m.own, p.record(i)) })
	}
	if m.items != nil {
		set = set.where(func(i int) bool { return m.hasItem(&p.slots[i], p.record(i), hashes) })
	}
	if m.stories != nil && m.during != always {
		set = set.where(func(i int) bool { return m.hasEventInPeriod(&p.slots[i], p.record(i), hashes) })
	}
	return set
}

func (m *matcher) hasItem(s *slot, record []byte, hashes int) bool {
	for n := range int(s.items) {
		if m.items[word(record, hashes+n)] {
			return true
		}
	}
	return false
}

func (m *matcher) hasEventInPeriod(s *slot, record []byte, hashes int) bool {
	for n := m.stories[s.story]; m.times[n] != endOfList; n++ {
		at := s.created
		if m.times[n] != atCreation {
			at = 1000 * int64(word(record, hashes+int(s.items)+int(m.times[n])))
		}
		if m.during.has(at) {
			return true
		}
	}
	return false
}

// scanner is a filter, prepared for one scan.
type scanner struct {
	*Filter
	inState      []bool   // by profile
	bits         []uint32 // likewise
	matchers     [][]matcher
	part         []byte
	ofCustomer   []check
	customerHash []byte // as a record has it
	hashes       int
}

func (x *Index) scanner(f *Filter) *scanner {
	s := &scanner{Filter: f, inState: make([]bool, len(x.profiles.lists)), part: []byte(f.partOfID), hashes: len(x.own)}
	s.bits = make([]uint32, len(s.inState))
	for n, profile := range x.profiles.lists {
		if profile != "" {
			s.bits[n] = word(profile, len(x.shared))
			s.inState[n] = s.bits[n]&f.states == f.states && f.hasStatus(s.bits[n])
		}
	}
	if f.customer != "" {
		s.ofCustomer = x.checks([]metric.Test{metric.Is("customer_id", metric.OfOrder, f.customer)}, x.own)
		s.customerHash = appendWord(nil, s.ofCustomer[0].hashes[0])
	}
	for _, either := range f.all {
		var matchers []matcher
		for _, c := range either {
			matchers = append(matchers, x.matcher(c))
		}
		s.matchers = append(s.matchers, matchers)
	}
	return s
}

// finds returns the slots of a page whose orders pass the filter.
func (s *scanner) finds(p *page) (set slotSet) {
	for i := range p.slots {
		o := &p.slots[i]
		set |= slotIf(i, s.inState[o.profile]) & slotIf(i, s.created.from <= o.created) &
			slotIf(i, o.created < s.created.to)
	}
	for _, either := range s.matchers {
		var found slotSet
		for n := range either {
			found |= either[n].narrow(p, set&^found, s.hashes)
		}
		set = found
	}
	if s.outcomes != nil {
		set = set.where(func(i int) bool {
			return slices.Contains(s.outcomes, outcomeOf(s.bits[p.slots[i].profile], p.agesFrom(i), &s.maturity))
		})
	}
	if !s.searches() {
		return set
	}
	// Few pages have a match, and one search through all records of a page is much faster than one for each.
	var found slotSet
	if len(s.part) > 0 && bytes.Contains(p.records, s.part) {
		found = set.where(func(i int) bool { return bytes.Contains(p.id(i), s.part) })
	}
	if s.ofCustomer != nil && bytes.Contains(p.records, s.customerHash) {
		found |= set.where(func(i int) bool { return passes(s.ofCustomer, p.record(i)) })
	}
	return found
}

// scan counts the orders that pass the filter, and returns up to limit of them that follow the key, if there is one.
// Since it compares hashes, about one order in four billion passes by mistake.
func (x *Index) scan(f *Filter, after *Key, limit int) (keys []Key, total int) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	// The first pass counts. The second takes the pages with the newest matches first, and can stop after a few.
	type hits struct {
		page   *page
		slots  slotSet // the matches after the key
		newest int64
	}
	s, found := x.scanner(f), make([]hits, 0, len(x.pages))
	for _, p := range x.pages {
		if p.newest < f.created.from {
			continue
		}
		h := hits{page: p, slots: s.finds(p), newest: always.from}
		total += bits.OnesCount64(uint64(h.slots))
		if after != nil {
			h.slots = h.slots.where(func(i int) bool {
				if p.slots[i].created == after.Created {
					return after.compare(p.key(i)) < 0
				}
				return p.slots[i].created < after.Created
			})
		}
		for rest := uint64(h.slots); rest != 0; rest &= rest - 1 {
			h.newest = max(h.newest, p.slots[bits.TrailingZeros64(rest)].created)
		}
		if h.slots != 0 {
			found = append(found, h)
		}
	}
	slices.SortFunc(found, func(a, b hits) int { return cmp.Compare(b.newest, a.newest) })
	oldest := always.from // older orders can't be among the first
	cut := func() {
		slices.SortFunc(keys, Key.compare)
		if len(keys) >= limit {
			keys, oldest = keys[:limit], keys[limit-1].Created
		}
	}
	for _, h := range found {
		if h.newest < oldest {
			break
		}
		for i := range pageSlots {
			if h.slots&(1<<i) != 0 && h.page.slots[i].created >= oldest {
				keys = append(keys, h.page.key(i))
			}
		}
		if len(keys) >= 2*limit {
			cut()
		}
	}
	cut()
	return keys, total
}
