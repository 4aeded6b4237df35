// Package bitfilter is a set of hashes with a fixed size, for skipping lookups that would find nothing.
package bitfilter

import "sync/atomic"

// Filter takes a megabyte. With a million hashes, it is wrong about one in 20 others. The zero value is empty and safe
// for concurrent use.
type Filter struct{ words [1 << 17]atomic.Uint64 }

// bits returns the two bits of a hash. They share a word, so that a lookup misses the cache only once.
func (f *Filter) bits(hash uint64) (word *atomic.Uint64, mask uint64) {
	return &f.words[hash>>12%uint64(len(f.words))], 1<<(hash%64) | 1<<(hash>>6%64)
}

// Add adds a hash, all of whose bits must be well mixed.
func (f *Filter) Add(hash uint64) {
	word, mask := f.bits(hash)
	word.Or(mask)
}

// MayHave returns true for every hash that was added, and for a few others.
func (f *Filter) MayHave(hash uint64) bool {
	word, mask := f.bits(hash)
	return word.Load()&mask == mask
}
