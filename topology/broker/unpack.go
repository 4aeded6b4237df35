package broker

import (
	"errors"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Producers' default settings keep an unpacked batch at about 1 MB.
const (
	usualUnpacked = 4 << 20
	usualAtOnce   = 8
)

// unpacker checks the records of other programs' batches within a limit on memory. A few bytes can unpack to
// maxUnpacked, so such batches take turns. The usual ones run in parallel, and don't wait for those.
type unpacker struct {
	usual, large kgo.Decompressor
	slots        chan struct{} // has an entry for each usual batch in memory
	largeTurn    sync.Mutex
}

func newUnpacker() (*unpacker, error) {
	usual, usualErr := newDecompressor(usualUnpacked)
	large, largeErr := newDecompressor(maxUnpacked)
	return &unpacker{usual: usual, large: large, slots: make(chan struct{}, usualAtOnce)}, errors.Join(usualErr, largeErr)
}

// newDecompressor returns a decompressor that stops at the limit. franz-go only builds a limited one for a client.
func newDecompressor(limit int) (kgo.Decompressor, error) {
	cl, err := kgo.NewClient(kgo.MaxDecompressBatchBytes(limit), kgo.DisableClientMetrics()) // it never connects
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	return cl.OptValue(kgo.WithDecompressor).(kgo.Decompressor), nil
}

// check returns why readers couldn't read the given number of records from a batch's data, or nil.
func (u *unpacker) check(data []byte, codec kgo.CompressionCodecType, count int32) *refusal {
	if codec == kgo.CodecNone {
		return checkRecords(data, count)
	}
	// Any error gets a second try, because zstd also refuses a small batch whose window exceeds the limit.
	if why, err := u.checkUsual(data, codec, count); err == nil {
		return why
	}

	u.largeTurn.Lock()
	defer u.largeTurn.Unlock()
	records, err := u.large.Decompress(data, codec)
	if errors.Is(err, kgo.ErrMaxDecompress) {
		return refuse(kerr.MessageTooLarge, "the batch unpacks to more than %d MiB; send smaller batches", maxUnpacked>>20)
	} else if err != nil {
		return refuse(kerr.InvalidRecord, "the batch can't be decompressed: %v", err)
	}
	return checkRecords(records, count)
}

// checkUsual is like check, but returns an error if the data doesn't unpack within usualUnpacked.
func (u *unpacker) checkUsual(data []byte, codec kgo.CompressionCodecType, count int32) (*refusal, error) {
	u.slots <- struct{}{}
	defer func() { <-u.slots }()

	records, err := u.usual.Decompress(data, codec)
	if err != nil {
		return nil, err
	}
	return checkRecords(records, count), nil
}
