// Package decompress provides one decompressor for all clients of the embedded broker.
//
// franz-go gives each client its own zstd decoders, and weir has dozens of clients. It also closes them in a finalizer,
// which is fatal in the virtual time of testing/synctest. A decoder without goroutines doesn't need to be closed.
package decompress

import (
	"errors"
	"fmt"
	"sync"

	"github.com/klauspost/compress/zstd"
	"github.com/twmb/franz-go/pkg/kgo"
)

// maxBatchBytes is franz-go's default limit for a decompressed batch.
const maxBatchBytes = 1 << 30

// Shared is safe for concurrent use.
var Shared kgo.Decompressor = &decompressor{others: kgo.DefaultDecompressor()}

type decompressor struct {
	zstd   sync.Pool
	others kgo.Decompressor
}

// Decompress implements kgo.Decompressor.
func (d *decompressor) Decompress(src []byte, codec kgo.CompressionCodecType) (out []byte, err error) {
	if codec != kgo.CodecZstd {
		return d.others.Decompress(src, codec)
	}
	decoder, ok := d.zstd.Get().(*zstd.Decoder)
	if !ok {
		decoder, err = zstd.NewReader(nil, zstd.WithDecoderLowmem(true), zstd.WithDecoderConcurrency(1),
			zstd.WithDecoderMaxMemory(maxBatchBytes))
		if err != nil {
			return nil, err
		}
	}
	defer d.zstd.Put(decoder)
	if out, err = decoder.DecodeAll(src, nil); errors.Is(err, zstd.ErrDecoderSizeExceeded) {
		return nil, fmt.Errorf("%w: %w", kgo.ErrMaxDecompress, err)
	}
	return out, err
}
