package find

import (
	"bytes"
	"slices"
	"sort"
	"strings"
	"sync"

	"weir/topology/table"
	"weir/views/links"
)

// Names keeps the ids of customers and cards in sorted order. The entities table has only those that a rule's window
// still covers, and the index of links has only hashes. The zero value is empty and safe for concurrent use.
//
// That index decides whether an id still has orders. Ids without any are never returned, and are dropped in passing.
type Names struct {
	mu               sync.Mutex
	customers, cards sortedSet
}

func (n *Names) of(kind string) *sortedSet {
	switch kind {
	case "customer":
		return &n.customers
	case "card":
		return &n.cards
	}
	return nil
}

// Add stores the ids of an order that is already in the index. The row may be nil.
func (n *Names) Add(row *table.Order, index *links.Index) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, entity := range links.Entities(row) {
		kind, id, _ := strings.Cut(entity, ":")
		if set := n.of(kind); set != nil && !strings.Contains(id, separator) && set.add(id) {
			set.sweep(hasOrders(index, kind))
		}
	}
}

// IDs returns the first ids of a kind that start with prefix and have orders. For kinds other than customers and cards,
// it finds only a whole id.
func (n *Names) IDs(kind, prefix string, limit int, index *links.Index) []string {
	set, isLive := n.of(kind), hasOrders(index, kind)
	if set == nil {
		return slices.DeleteFunc([]string{prefix}, func(id string) bool { return !isLive(id) })
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return set.starting(prefix, limit, isLive)
}

func hasOrders(index *links.Index, kind string) func(id string) bool {
	return func(id string) bool {
		_, total := index.Orders(kind+":"+id, links.Span{}, 0)
		return total > 0
	}
}

// sortedSet packs strings into chunks, which takes half the memory of separate strings.
type sortedSet struct {
	chunks [][]byte // never empty; each string ends with the separator
	swept  int      // the chunk that was pruned last
}

const (
	separator  = "\n" // nobody can type an id that contains it
	chunkBytes = 1024
)

func first(chunk []byte) []byte { return chunk[:bytes.IndexByte(chunk, separator[0])] }

// chunkOf returns the chunk in which a string is, or would be.
func (s *sortedSet) chunkOf(text string) int {
	return max(0, sort.Search(len(s.chunks), func(i int) bool { return string(first(s.chunks[i])) > text })-1)
}

// add inserts a string if it is new, and reports whether that split a chunk.
func (s *sortedSet) add(text string) (split bool) {
	if len(s.chunks) == 0 {
		s.chunks = [][]byte{[]byte(text + separator)}
		return false
	}
	i, at := s.chunkOf(text), 0
	chunk := s.chunks[i]
	for at < len(chunk) {
		next := first(chunk[at:])
		if string(next) == text {
			return false
		} else if string(next) > text {
			break
		}
		at += len(next) + 1
	}
	chunk = slices.Insert(chunk, at, []byte(text+separator)...)
	s.chunks[i] = chunk
	half := bytes.LastIndexByte(chunk[:len(chunk)/2], separator[0]) + 1
	if len(chunk) < chunkBytes || half == 0 {
		return false
	}
	s.chunks = slices.Replace(s.chunks, i, i+1, bytes.Clone(chunk[:half]), bytes.Clone(chunk[half:]))
	return true
}

// sweep prunes the next chunks in turn. It takes two for each one that a split adds, so the set can't outgrow it.
func (s *sortedSet) sweep(isLive func(string) bool) {
	for range min(2, len(s.chunks)) {
		s.swept = (s.swept + 1) % len(s.chunks)
		if s.prune(s.swept, isLive) == nil {
			s.swept--
		}
	}
}

// prune drops a chunk's dead strings and returns the others. If there are none, it removes the chunk.
func (s *sortedSet) prune(i int, isLive func(string) bool) []string {
	all := strings.Split(strings.TrimSuffix(string(s.chunks[i]), separator), separator)
	live := slices.DeleteFunc(all, func(text string) bool { return !isLive(text) })
	if len(live) == 0 {
		s.chunks = slices.Delete(s.chunks, i, i+1)
		return nil
	}
	if len(live) < len(all) {
		s.chunks[i] = []byte(strings.Join(live, separator) + separator)
	}
	return live
}

func (s *sortedSet) starting(prefix string, limit int, isLive func(string) bool) (found []string) {
	for i := s.chunkOf(prefix); i < len(s.chunks); {
		live := s.prune(i, isLive)
		for _, text := range live {
			if text < prefix {
				continue
			}
			if len(found) == limit || !strings.HasPrefix(text, prefix) {
				return found
			}
			found = append(found, text)
		}
		if live != nil {
			i++
		}
	}
	return found
}
