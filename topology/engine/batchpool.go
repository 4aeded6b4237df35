package engine

import (
	"sync"

	"github.com/syndtr/goleveldb/leveldb"
)

// writeBatches lets the writes of views and thrifty groups share their memory. A backlog would otherwise allocate
// each row once more. A quiet process keeps nothing, because collections empty the pool.
var writeBatches sync.Pool

// takeBatch returns an empty batch with room for a number of rows, whose keys and values have the given size in all.
// Beyond 3,000 rows, growing a batch would take quadratic time. Pass it to returnBatch after the write.
func takeBatch(rows, bytes int) *leveldb.Batch {
	const notesBytes = 1 << 10 // the offset and the proof
	size := bytes + rows*rowOverhead + notesBytes
	if b, ok := writeBatches.Get().(*leveldb.Batch); ok && cap(b.Dump()) >= size {
		return b
	}
	return leveldb.MakeBatch(size + size/8)
}

func returnBatch(b *leveldb.Batch) {
	b.Reset()
	writeBatches.Put(b)
}
