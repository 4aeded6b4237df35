package engine

import (
	"bytes"
	"errors"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A broker in the same process, with a shop's few events a second, spends most of what it writes on rows that soon
// change again. There the groups and views are thrifty: rows wait longer in memory before LevelDB gets them, and
// records are compressed by ThriftyCompression.
//
// LevelDB's transactions would write large batches without the journal. But where one can't begin because the disk is
// full, goleveldb keeps its lock, and the database can neither be written nor closed any more.
const (
	thriftySettle  = 5 * time.Minute // how long committed rows wait in memory
	thriftyJournal = 5 * time.Minute // and after that, what LevelDB writes to its journal
	thriftyBytes   = 6 << 20         // but no more of a partition: after a burst there may be so much of each
	thriftyFired   = 8 << 10         // nor more of its deadlines that have passed

	// ThriftyLag is how much a kill makes the next start read again. The broker must not compact tables up to there.
	ThriftyLag = thriftySettle + thriftyJournal
)

// ThriftyCompression makes weir's own records a third smaller than Snappy does. All producers share its memory, a
// megabyte for each that sends at the same time.
func ThriftyCompression() kgo.ProducerOpt { return kgo.WithCompressor(thriftyCompressor()) }

var thriftyCompressor = sync.OnceValue(func() kgo.Compressor {
	own, err := kgo.DefaultCompressor(kgo.ZstdCompression().WithLevel(int(zstd.SpeedFastest))) // others take twice the time
	snappy, err2 := kgo.DefaultCompressor(kgo.SnappyCompression())
	if err := errors.Join(err, err2); err != nil {
		panic(err) // it knows both
	}
	return &compressor{own, snappy}
})

type compressor struct{ own, others kgo.Compressor }

// Compress implements kgo.Compressor. Alerts and dead letters have headers, and stay as other programs have always read
// them.
func (c *compressor) Compress(
	dst *bytes.Buffer, src []byte, flags ...kgo.CompressFlag,
) ([]byte, kgo.CompressionCodecType) {
	var first kmsg.Record
	if err := first.ReadFrom(src); err != nil || len(first.Headers) > 0 {
		return c.others.Compress(dst, src, flags...)
	}
	return c.own.Compress(dst, src, flags...)
}
