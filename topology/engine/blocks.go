package engine

import (
	"sync"

	lru "github.com/syndtr/goleveldb/leveldb/cache"
)

// blocks is the cache of decoded LevelDB blocks. All databases in the process share it, so the memory goes to whichever
// databases are being read. Every lookup needs an SSTable's index and filter blocks; if the cache is too small for
// those, each lookup has to read and decode them again.
var blocks = lru.NewLRU(MostBlocks)

// blockLimit is the size of blocks outside bulk mode.
var blockLimit = struct {
	sync.Mutex
	bytes int
}{bytes: MostBlocks}

// MostBlocks is the default size of the LevelDB block cache, in bytes.
const MostBlocks = 32 << 20

// LimitBlocks sets the size of the LevelDB block cache. Actual memory use can be twice as high, because LevelDB rounds
// buffer sizes up.
func LimitBlocks(bytes int) {
	blockLimit.Lock()
	blockLimit.bytes = bytes
	blockLimit.Unlock()
	resizeBlocks()
}

// resizeBlocks applies the limit, which is higher in bulk mode.
func resizeBlocks() {
	blockLimit.Lock()
	defer blockLimit.Unlock()
	bytes := blockLimit.bytes
	if InBulk() {
		bytes = max(bytes, bulkBlocks)
	}
	blocks.SetCapacity(bytes)
}

// ForgetBlocks empties the LevelDB block cache. Later reads refill it as needed.
func ForgetBlocks() {
	blocks.SetCapacity(0)
	resizeBlocks()
}
