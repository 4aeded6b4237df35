package engine

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"strconv"
	"strings"
	"sync"

	"github.com/cespare/xxhash/v2"
)

// A patch turns one version of a row into the next. It knows nothing about the row's format:
//
//	checksum of the old row, checksum of the new row   8 bytes each
//	size of the new row                                uvarint
//	repeated: size and bytes of a literal, then size of a piece of the old row, and its distance from the piece before
//
// A row's patches are numbered from 0, each under its own key, so that compaction keeps them all.
const (
	patchPrefix = "\x00patch/"
	patchHeader = 16

	minPatchedBytes = 4 << 10 // smaller rows are always written whole
	patchShare      = 4       // a patch must be this many times smaller than its row
	maxPatchedBytes = 64 << 20
	diffBlock       = 16  // bytes of the old row per entry of the index
	minPiece        = 8   // shortest piece worth copying
	nearby          = 256 // how far from the last piece such a short one is looked for
	smallPatch      = 80
	smallAppend     = 512
)

func patchKey(rowKey string, n int) string { return patchPrefix + rowKey + "\x00" + strconv.Itoa(n) }

// parsePatchKey is the inverse of patchKey. It reports false for any other key.
func parsePatchKey(key string) (rowKey string, n int, ok bool) {
	rest, isPatch := strings.CutPrefix(key, patchPrefix)
	if !isPatch {
		return "", 0, false
	}
	end := strings.LastIndexByte(rest, 0)
	if end <= 0 {
		return "", 0, false
	}
	n, err := strconv.Atoi(rest[end+1:])
	return rest[:end], n, err == nil && n >= 0
}

// ChangedRow returns the key of the row to which a changelog record gives a new value, whole or as a patch. It reports
// false for deletions and for reserved rows.
func ChangedRow(key string, value []byte) (string, bool) {
	if rowKey, _, isPatch := parsePatchKey(key); isPatch {
		key = rowKey
	}
	return key, value != nil && key != "" && key[0] != 0
}

// makePatch returns the patch from one row to another, or nil if it wouldn't save enough.
func makePatch(old, row []byte) []byte {
	if len(old) < diffBlock {
		return nil
	}
	index := blockIndexes.Get().(*blockIndex)
	index.offsets = index.offsets[:0]
	defer blockIndexes.Put(index)

	limit := len(row) / patchShare
	patch := binary.AppendUvarint(make([]byte, patchHeader, 256), uint64(len(row)))
	done, oldDone := 0, 0 // where the last piece ends, in each row
	for at := 0; at < len(row); {
		if len(patch)+at-done > limit {
			return nil
		}
		from, n := findNearby(old, oldDone, row[at:], at-done)
		// Most changes edit a header and append something. They don't need the index, which costs more than the rest.
		isAppending := oldDone == len(old) && len(row)-done <= smallAppend
		if !isAppending && len(patch)+at-done > smallPatch {
			overlap := 0
			if at == done { // the last piece may be from a look-alike; blocks across its end lead back to the original
				overlap = diffBlock - 1
			}
			if farFrom, farSize := index.find(old, row, at, overlap); farSize > n {
				from, n = farFrom, farSize
			}
		}
		if n == 0 {
			at++
			continue
		}

		for at > done && from > 0 && row[at-1] == old[from-1] {
			at, from, n = at-1, from-1, n+1
		}
		patch = appendPiece(patch, row[done:at], from-oldDone, n)
		at += n
		done, oldDone = at, from+n
	}
	if done < len(row) {
		patch = appendPiece(patch, row[done:], 0, 0)
	}

	binary.LittleEndian.PutUint64(patch, xxhash.Sum64(old))
	binary.LittleEndian.PutUint64(patch[8:], xxhash.Sum64(row))
	return patch
}

// findNearby returns a piece of the old row with which `wanted` begins, shortly after the last piece, which ended at
// `end` and has been followed by `skipped` new bytes. Its size is 0 if there is none. This keeps up with many small
// edits, between which the index would find no whole block.
func findNearby(old []byte, end int, wanted []byte, skipped int) (from, n int) {
	from = end + skipped
	if from < len(old) {
		n = commonPrefix(old[from:], wanted)
	}
	if n >= minPiece {
		return from, n
	}
	if skipped > 2*diffBlock || len(wanted) < minPiece {
		return 0, 0
	}

	i := bytes.Index(old[end:min(end+nearby, len(old))], wanted[:minPiece])
	if i < 0 {
		return 0, 0
	}
	return end + i, commonPrefix(old[end+i:], wanted)
}

func appendPiece(patch, literal []byte, distance, n int) []byte {
	patch = append(binary.AppendUvarint(patch, uint64(len(literal))), literal...)
	return binary.AppendVarint(binary.AppendUvarint(patch, uint64(n)), int64(distance))
}

// applyPatch returns the next version of a row, or nil if the patch is missing, damaged or for another version.
func applyPatch(old, patch []byte) []byte {
	if len(patch) <= patchHeader || binary.LittleEndian.Uint64(patch) != xxhash.Sum64(old) {
		return nil
	}
	rest := patch[patchHeader:]
	number := func(limit int) (int, bool) {
		n, width := binary.Uvarint(rest)
		rest = rest[max(width, 0):]
		return int(n), width > 0 && n <= uint64(limit)
	}
	size, ok := number(maxPatchedBytes)
	if !ok {
		return nil
	}

	row, oldDone := make([]byte, 0, size), 0
	for len(rest) > 0 && len(row) <= size {
		literal, ok := number(len(rest))
		if !ok || literal > len(rest) {
			return nil
		}
		row = append(row, rest[:literal]...)
		rest = rest[literal:]

		n, hasSize := number(len(old))
		distance, width := binary.Varint(rest)
		from := oldDone + int(distance)
		if !hasSize || width <= 0 || from < 0 || from > len(old)-n {
			return nil
		}
		row = append(row, old[from:from+n]...)
		rest, oldDone = rest[width:], from+n
	}
	if xxhash.Sum64(row) != binary.LittleEndian.Uint64(patch[8:]) {
		return nil
	}
	return row
}

// commonPrefix returns how many leading bytes two slices share.
func commonPrefix(a, b []byte) (n int) {
	size := min(len(a), len(b))
	for ; n+8 <= size; n += 8 {
		if differs := binary.LittleEndian.Uint64(a[n:]) ^ binary.LittleEndian.Uint64(b[n:]); differs != 0 {
			return n + bits.TrailingZeros64(differs)/8
		}
	}
	for n < size && a[n] == b[n] {
		n++
	}
	return n
}

// blockIndex finds the blocks of a row by their content. Its size is a power of two, and it forgets colliding blocks.
type blockIndex struct{ offsets []uint32 }

var blockIndexes = sync.Pool{New: func() any { return new(blockIndex) }}

func (x *blockIndex) build(row []byte) {
	x.offsets = append(x.offsets[:0], make([]uint32, 2<<bits.Len(uint(len(row)/diffBlock)))...)
	for at := 0; at+diffBlock <= len(row); at += diffBlock {
		*x.slot(row[at:]) = uint32(at)
	}
}

func (x *blockIndex) slot(block []byte) *uint32 {
	const odd = 0x9e3779b97f4a7c15
	var hash uint64
	for i := 0; i < diffBlock; i += 8 {
		hash = (bits.RotateLeft64(hash, 29) ^ binary.LittleEndian.Uint64(block[i:])) * odd
	}
	return &x.offsets[hash>>(64-bits.TrailingZeros(uint(len(x.offsets))))]
}

// find returns the longest piece of the old row that it knows for the new row's bytes from `at` on. Its size is 0 if
// there is none. It also tries the blocks that begin up to `overlap` bytes earlier.
func (x *blockIndex) find(old, row []byte, at, overlap int) (from, n int) {
	if len(x.offsets) == 0 {
		x.build(old)
	}
	for back := range min(at, overlap) + 1 {
		wanted := row[at-back:]
		if len(wanted) < diffBlock {
			continue
		}
		block := int(*x.slot(wanted))
		size := commonPrefix(old[block:], wanted)
		if size >= diffBlock && size-back > max(n, minPiece) {
			from, n = block+back, size-back
		}
	}
	return from, n
}
