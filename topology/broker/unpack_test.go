package broker

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var codecs = map[string]kgo.CompressionCodec{"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression()}

// packedOrders returns the compressed records of a batch that unpacks to about the given size.
func packedOrders(t testing.TB, codec kgo.CompressionCodec, size int) ([]byte, kgo.CompressionCodecType, int32) {
	var records []byte
	var count int32
	for ; len(records) < size; count++ {
		r := kmsg.Record{OffsetDelta: count, Value: fmt.Appendf(nil,
			`{"type":"order.placed","order_id":"o-%d","customer":"c-%x","total":%d}`, count, count*7919, count%9973)}
		r.Length = int32(len(r.AppendTo(nil)) - 1)
		records = r.AppendTo(records)
	}
	compressor, err := kgo.DefaultCompressor(codec)
	if err != nil {
		t.Fatal(err)
	}
	packed, kind := compressor.Compress(new(bytes.Buffer), records)
	return packed, kind, count
}

func TestOnlyLargeBatchesTakeTurns(t *testing.T) {
	u := must(newUnpacker())(t)
	for name, codec := range codecs {
		if why := u.check(packedOrders(t, codec, usualUnpacked+1)); why != nil {
			t.Errorf("a large batch of %s: %s", name, *why.message)
		}
	}

	u.large = nil // using it would panic
	for name, codec := range codecs {
		packed, kind, count := packedOrders(t, codec, 1<<20)
		if why := u.check(packed, kind, count); why != nil {
			t.Errorf("a usual batch of %s: %s", name, *why.message)
		}
		if u.check(packed, kind, count+1) == nil {
			t.Errorf("a batch of %s that lacks a record was accepted", name)
		}
	}
}

// BenchmarkUnpack measures the check of a full batch with producers' default settings.
func BenchmarkUnpack(b *testing.B) {
	const size = 1 << 20
	u, err := newUnpacker()
	if err != nil {
		b.Fatal(err)
	}
	for name, codec := range codecs {
		packed, kind, count := packedOrders(b, codec, size)
		b.Run(name, func(b *testing.B) {
			b.SetBytes(size)
			for b.Loop() {
				if why := u.check(packed, kind, count); why != nil {
					b.Fatal(*why.message)
				}
			}
		})
	}
}
