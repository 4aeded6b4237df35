package broker

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// abortMany writes 120 kB to each partition and aborts them. Then it commits one record to each.
func (c *contract) abortMany() {
	p := c.producer(tooLong)
	for i := range int32(12 * contractPartitions) {
		c.expect("write", p.write(i%contractPartitions, strings.Repeat("x", 10_000)), nil)
	}
	c.expect("abort", p.end(false), nil)
	for i := range int32(contractPartitions) {
		c.expect("write", p.write(i, "committed"), nil)
	}
	c.expect("commit", p.end(true), nil)
	c.awaitMarkers(c.name)
}

func TestContractFullResponsesHideAbortedRecords(t *testing.T) {
	onBothBrokers(t, func(c *contract) {
		var readers []*kgo.Client // they start first, so their fetches are usually waiting when the abort comes
		for _, limit := range []struct{ response, partition int32 }{
			{35_000, 35_000}, {60_000, 25_000}, {100_000, 25_000}, {200_000, 200_000}, {5000, 1000},
		} {
			readers = append(readers, c.client(kgo.ConsumeTopics(c.name), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
				kgo.FetchMaxBytes(limit.response), kgo.FetchMaxPartitionBytes(limit.partition),
				kgo.FetchMaxWait(time.Second)))
		}
		c.abortMany()
		for i, cl := range readers {
			for read := 0; read < contractPartitions; {
				fetches := cl.PollFetches(c.ctx)
				for _, r := range must(fetches.Records(), fetches.Err())(c.T) {
					if read++; string(r.Value) != "committed" {
						c.Fatalf("reader %d got the aborted record %d/%d", i, r.Partition, r.Offset)
					}
				}
			}
		}
	})
}

func TestContractResponsesKeepTheirSizeLimit(t *testing.T) {
	onBothBrokers(t, func(c *contract) {
		c.abortMany()
		req := kmsg.NewPtrFetchRequest()
		req.IsolationLevel, req.MaxBytes = 1, 150_000
		req.Topics = []kmsg.FetchRequestTopic{{Topic: c.name, TopicID: c.topicID}}
		for i := range int32(contractPartitions) {
			p := kmsg.NewFetchRequestTopicPartition()
			p.Partition, p.FetchOffset, p.PartitionMaxBytes = i, 3, 1<<20
			req.Topics[0].Partitions = append(req.Topics[0].Partitions, p)
		}
		size := 0
		for _, p := range must(req.RequestWith(c.ctx, c.cl))(c.T).Topics[0].Partitions {
			size += len(p.RecordBatches)
		}
		if size < 139_000 || size > 150_000 {
			c.Errorf("%d bytes of records, want at most one batch less than the limit of 150000", size)
		}
	})
}
