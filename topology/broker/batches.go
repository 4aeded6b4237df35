package broker

import (
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Limits on an unpacked batch. Every reader must hold it in memory, and weir's own would do so again at each start.
const (
	maxUnpacked     = 64 << 20
	maxBatchEntries = 500_000 // records and headers

	attrCodec = 0x07
)

// reviewProduce refuses the batches that readers couldn't read. kfake checks only a batch's header, and trusts its
// number of records, even a negative one.
func (g *gate) reviewProduce(r *kmsg.ProduceRequest) amendment {
	var valid []kmsg.ProduceRequestTopic
	var refused []kmsg.ProduceResponseTopic
	checker := batchChecker{gate: g, isTransactional: r.TransactionID != nil}
	for _, t := range r.Topics {
		var partitions []kmsg.ProduceRequestTopicPartition
		for _, p := range t.Partitions {
			if why := checker.check(p.Records); why != nil {
				answer := kmsg.NewProduceResponseTopicPartition()
				answer.Partition, answer.BaseOffset = p.Partition, -1
				answer.ErrorCode, answer.ErrorMessage = why.code, why.message
				refused = append(refused, kmsg.ProduceResponseTopic{Topic: t.Topic, TopicID: t.TopicID,
					Partitions: []kmsg.ProduceResponseTopicPartition{answer}})
			} else {
				partitions = append(partitions, p)
			}
		}
		if len(partitions) > 0 {
			t.Partitions = partitions
			valid = append(valid, t)
		}
	}
	if len(refused) == 0 && len(valid) == len(r.Topics) {
		return amendment{}
	}

	r.Topics = valid
	return rewriting(r, func(resp *kmsg.ProduceResponse) {
		for _, t := range refused {
			i := slices.IndexFunc(resp.Topics, func(other kmsg.ProduceResponseTopic) bool {
				return other.Topic == t.Topic && other.TopicID == t.TopicID
			})
			if i < 0 {
				resp.Topics = append(resp.Topics, t)
			} else {
				resp.Topics[i].Partitions = append(resp.Topics[i].Partitions, t.Partitions...)
			}
		}
	})
}

// batchChecker checks the batches of one request.
type batchChecker struct {
	gate            *gate
	isTransactional bool
	writer          *producerEpoch // of the first valid batch
}

func (c *batchChecker) check(raw []byte) *refusal {
	if len(raw) >= batchHeader && binary.BigEndian.Uint16(raw[crcFrom:])&attrControl != 0 { // parseBatch would decode it
		return refuse(kerr.InvalidRecord, "clients can't write transaction markers")
	}
	b, size := parseBatch(raw)
	switch {
	case size == 0:
		return refuse(kerr.CorruptMessage, "the batch is damaged, or isn't in Kafka's format 2")
	case size != len(raw):
		return refuse(kerr.InvalidRecord, "send exactly one batch for each partition")
	case b.records < 1 || b.lastDelta != b.records-1:
		return refuse(kerr.InvalidRecord, "the batch claims %d records for %d offsets", b.records, int64(b.lastDelta)+1)
	case b.transactional() != c.isTransactional:
		return refuse(kerr.InvalidRecord, "the batch and its request disagree on whether it is transactional")
	case c.isTransactional && c.writer != nil && *c.writer != producerEpoch{b.producer, b.producerEpoch}:
		return refuse(kerr.InvalidRecord, "all batches of a transactional request must have the same producer and epoch")
	}

	codec := kgo.CompressionCodecType(b.attributes & attrCodec)
	if why := c.gate.unpacker.check(raw[batchHeader:], codec, b.records); why != nil {
		return why
	}
	c.writer = &producerEpoch{b.producer, b.producerEpoch}
	return nil
}

// checkRecords verifies that the data consists of the given number of whole records, with consecutive offsets.
func checkRecords(data []byte, count int32) *refusal {
	all, entries := kbin.Reader{Src: data}, int(count)
	for i := range count {
		r := kbin.Reader{Src: all.VarintBytes()}
		r.Int8()    // attributes
		r.Varlong() // timestamp
		offset := r.Varint()
		r.VarintBytes() // key
		r.VarintBytes() // value
		headers := r.VarintArrayLen()
		for range headers {
			r.Span(int(r.Varint())) // its key can't be null
			r.VarintBytes()
		}
		if !r.Ok() || len(r.Src) > 0 || offset != i || headers < 0 {
			return refuse(kerr.InvalidRecord, "record %d of the batch is missing or malformed", i)
		}
		entries += int(headers)
	}
	if len(all.Src) > 0 {
		return refuse(kerr.InvalidRecord, "the batch has data after its %d records", count)
	}
	if entries > maxBatchEntries {
		return refuse(kerr.MessageTooLarge, "the batch has more than %d records and headers; send smaller batches",
			maxBatchEntries)
	}
	return nil
}
