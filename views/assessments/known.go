package assessments

import (
	"hash/maphash"
	"slices"
	"sync/atomic"

	"github.com/greatroar/blobloom"
)

const (
	firstLayerKeys = 1 << 15
	maxKnownKeys   = 12 << 20 // two for each record, at 12 bits each
	knownErrors    = 0.005    // of each layer
	// learnPerRecord is how many stored keys are read for each new record, until all are known. So a server reads
	// nothing while no checkout asks, and is done the sooner the more it gains.
	learnPerRecord = 64
)

var knownSeed = maphash.MakeSeed()

// knownKeys is a Bloom filter of the ids and orders in the copy. Nearly all that are looked up are new, and LevelDB
// would search each of its recent files for them. A deleted key stays in the filter, which only costs such a search.
//
// Any goroutine may call lacks. The rest is for the follower, which adds a key before it writes it.
type knownKeys struct {
	layers  []*blobloom.SyncFilter // each has four times the room of the one before
	room    uint64                 // left in the last layer
	size    uint64                 // of all layers
	unknown string                 // the first stored key that may be missing, or afterAll
	isOff   bool                   // the copy has too many keys

	whole atomic.Pointer[[]*blobloom.SyncFilter] // the layers, while they have all keys
}

// lacks reports whether the copy is sure not to have a keyID, or any key with an orderPrefix.
func (k *knownKeys) lacks(key string) bool {
	layers := k.whole.Load()
	return layers != nil && !anyHas(*layers, maphash.String(knownSeed, key))
}

func anyHas(layers []*blobloom.SyncFilter, hash uint64) bool {
	return slices.ContainsFunc(layers, func(layer *blobloom.SyncFilter) bool { return layer.Has(hash) })
}

func (k *knownKeys) add(key string) { k.addHash(maphash.String(knownSeed, key)) }

func (k *knownKeys) addHash(hash uint64) {
	if k.isOff || anyHas(k.layers, hash) {
		return
	}
	if k.room == 0 {
		k.room = max(firstLayerKeys, 3*k.size)
		k.size += k.room
		k.layers = append(k.layers, blobloom.NewSyncOptimized(blobloom.Config{Capacity: k.room, FPRate: knownErrors}))
		k.publish()
	}
	k.room--
	k.layers[len(k.layers)-1].Add(hash)
}

func (k *knownKeys) publish() {
	if k.unknown == afterAll {
		k.whole.Store(new(k.layers))
	}
}

// limit empties a full filter, which then learns the keys that haven't expired. If those alone fill it, it stays off.
// All added keys must have been written.
func (k *knownKeys) limit() {
	if k.size-k.room < maxKnownKeys {
		return
	}
	k.whole.Store(nil)
	k.isOff = k.unknown != afterAll
	k.layers, k.room, k.size, k.unknown = nil, 0, 0, ""
}

// learnKeys adds up to n of the stored ids and orders that the filter may be missing.
func (st *store) learnKeys(n int) error {
	k := &st.known
	k.limit()
	if k.isOff || k.unknown == afterAll {
		return nil
	}

	for _, index := range []string{keyID, keyOrder} {
		end := string(index[0] + 1)
		if k.unknown >= end {
			continue
		}
		next := end
		err := st.db.Scan(max(k.unknown, index), end, false, func(key, _ []byte) bool {
			if n == 0 {
				next = string(key)
				return false
			}
			if index == keyOrder {
				key = orderPrefixIn(key)
			}
			k.addHash(maphash.Bytes(knownSeed, key))
			n--
			return true
		})
		if err != nil {
			return st.note(err)
		}
		k.unknown = next
		if next != end {
			return nil
		}
	}
	k.unknown = afterAll
	k.publish()
	return nil
}
