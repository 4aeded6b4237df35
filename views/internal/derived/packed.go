package derived

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"
	"slices"
)

// Ref is a Key with a hash in place of the id.
type Ref struct {
	Hash      uint64
	Partition int32
}

// seed is random, so that nobody can choose an id with the same hash as another.
var seed = maphash.MakeSeed()

// Ref returns the key's short form, which is valid only in this process.
func (k Key) Ref() Ref { return Ref{maphash.String(seed, k.ID), k.Partition} }

const (
	shards = 4096
	spare  = 8 // capacity after each value: see Numbers.At
)

// Packed maps rows to short values, at ten bytes per row plus the value. A Go map would take about five times that.
// The zero value is empty.
type Packed struct {
	shards [shards][]byte // each a series of: hash, partition, the value's length, the value
}

// cut splits off a shard's first entry.
func cut(shard []byte) (ref Ref, value, rest []byte) {
	partition, n := binary.Uvarint(shard[8:])
	size, m := binary.Uvarint(shard[8+n:])
	rest = shard[8+n+m:]
	return Ref{binary.LittleEndian.Uint64(shard), int32(partition)}, rest[:size], rest[size:]
}

// Swap stores a copy of a row's value, and returns the previous one. An empty value removes the row.
func (p *Packed) Swap(ref Ref, value []byte) (old []byte) {
	shard := p.shards[ref.Hash%shards]
	for left := shard; len(left) > 0; {
		found, stored, rest := cut(left)
		if found == ref {
			old = append(make([]byte, 0, len(stored)+spare), stored...)
			shard = slices.Delete(shard, len(shard)-len(left), len(shard)-len(rest))
			break
		}
		left = rest
	}
	if len(value) > 0 {
		const maxHeader = 16
		if size := len(shard) + maxHeader + len(value) + spare; size > cap(shard) { // append would leave too much room
			shard = append(slices.Grow([]byte(nil), size), shard...)
		}
		shard = binary.AppendUvarint(binary.LittleEndian.AppendUint64(shard, ref.Hash), uint64(ref.Partition))
		shard = append(binary.AppendUvarint(shard, uint64(len(value))), value...)
	}
	p.shards[ref.Hash%shards] = shard
	return old
}

// Each passes every row to the callback, in no particular order.
func (p *Packed) Each(fn func(ref Ref, value []byte)) {
	for _, shard := range &p.shards {
		for len(shard) > 0 {
			ref, value, rest := cut(shard)
			fn(ref, value)
			shard = rest
		}
	}
}

// Numbers is a series of signed numbers of up to 61 bits. Each starts with its length in three bits, which is much
// faster to read than a varint.
type Numbers []byte

// Append returns the series with another number.
func (n Numbers) Append(number int64) Numbers {
	word := uint64(number<<1^number>>63) << 3
	more := (bits.Len64(word|1) - 1) / 8
	return binary.LittleEndian.AppendUint64(n, word|uint64(more))[:len(n)+1+more]
}

// At returns the number at an offset, and the offset of the next. It reads eight bytes, for which Append and Packed
// leave enough capacity.
func (n Numbers) At(offset int) (number int64, next int) {
	word := binary.LittleEndian.Uint64(n[offset : offset+8])
	more := word & 7
	word = word & (1<<(8*more)<<8 - 1) >> 3
	return int64(word>>1) ^ -int64(word&1), offset + 1 + int(more)
}

// Next removes the first number and returns it.
func (n *Numbers) Next() int64 {
	number, next := n.At(0)
	*n = (*n)[next:]
	return number
}
