package links

import (
	"slices"
	"sort"
)

// posting says that an order has an entity. The key is split so that a posting takes 12 bytes, not 16.
type posting struct{ high, low, order uint32 }

func newPosting(k Key, order uint32) posting { return posting{uint32(k >> 32), uint32(k), order} }

func (p posting) key() Key { return Key(p.high)<<32 | Key(p.low) }

const chunkSize = 512

// chunk is a run of sorted postings, never empty. It repeats the last one so that a search reads few chunks.
type chunk struct {
	last posting
	all  []posting
}

// postings is one sorted set for all entities. A map of lists would take several times the memory, because most
// entities have only one or two orders.
type postings []chunk

// place is a position in the set. The end is the start of the chunk after the last.
type place struct{ chunk, at int }

// search returns the place of the first posting that passes the test. All later postings must pass it too.
func (s postings) search(test func(posting) bool) place {
	c := sort.Search(len(s), func(i int) bool { return test(s[i].last) })
	if c == len(s) {
		return place{c, 0}
	}
	all := s[c].all
	return place{c, sort.Search(len(all), func(i int) bool { return test(all[i]) })}
}

// between returns the runs of postings from one place up to another.
func (s postings) between(from, to place) (runs [][]posting) {
	for ; from.chunk < to.chunk; from = (place{from.chunk + 1, 0}) {
		runs = append(runs, s[from.chunk].all[from.at:])
	}
	if from.chunk == to.chunk && from.at < to.at {
		runs = append(runs, s[from.chunk].all[from.at:to.at])
	}
	return runs
}

func newChunk(all ...posting) chunk {
	return chunk{all[len(all)-1], append(make([]posting, 0, chunkSize), all...)}
}

func (s *postings) insert(to place, p posting) {
	if len(*s) == 0 {
		*s = postings{newChunk(p)}
		return
	}
	if to.chunk == len(*s) {
		to = place{to.chunk - 1, len((*s)[to.chunk-1].all)}
	}
	c := &(*s)[to.chunk]
	c.set(slices.Insert(c.all, to.at, p))
	if len(c.all) == chunkSize {
		upper := newChunk(c.all[chunkSize/2:]...)
		c.set(c.all[:chunkSize/2])
		*s = slices.Insert(*s, to.chunk+1, upper)
	}
}

func (s *postings) delete(from place) {
	if c := &(*s)[from.chunk]; len(c.all) > 1 {
		c.set(slices.Delete(c.all, from.at, from.at+1))
	} else {
		*s = slices.Delete(*s, from.chunk, from.chunk+1)
	}
}

func (c *chunk) set(all []posting) { c.all, c.last = all, all[len(all)-1] }
