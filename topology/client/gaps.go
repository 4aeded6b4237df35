package client

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxTimestamp limits searches by time. In milliseconds, it is later than the year 6000.
const maxTimestamp = 1 << 47

// IsEmpty reports whether the partition's leader proves that a span has no committed records or markers left to read.
// It returns false if a request fails.
//
// A fetch without records proves nothing, because that is also how Kafka answers when tiered storage is slow.
func IsEmpty(ctx context.Context, cl *kgo.Client, topic string, partition int32, s Span) bool {
	for s.From < s.To {
		found, err := fetchOnce(ctx, cl, topic, partition, s.From, readCommitted)
		if err != nil {
			return false
		}

		opts := kgo.ProcessFetchPartitionOpts{Topic: topic, Partition: partition, Offset: s.From,
			KeepControlRecords: true, IsolationLevel: kgo.ReadCommitted()}
		fetched, next := kgo.ProcessFetchPartition(opts, found, kgo.DefaultDecompressor(), nil)
		switch {
		case found.ErrorCode == kerr.OffsetOutOfRange.Code: // retention may have moved the start of the log
			start, err := listOffset(ctx, cl, topic, partition, startOfLog)
			if err != nil || start.Offset <= s.From {
				return false
			}
			s.From = start.Offset
		case fetched.Err != nil:
			return false
		case len(fetched.Records) > 0:
			return fetched.Records[0].Offset >= s.To
		case next > s.From: // the batches were aborted, or emptied by compaction
			s.From = next
		default:
			return found.LastStableOffset >= s.To && isEndCompactedAway(ctx, cl, topic, partition, s.From)
		}
	}
	return true
}

// isEndCompactedAway reports whether compaction has removed every batch from an offset to the end of the log, as
// Redpanda and older versions of Kafka can. That needs a compacted topic, a time index without a later record, and
// storage that serves the newest record in that index, but nothing from the offset on.
func isEndCompactedAway(ctx context.Context, cl *kgo.Client, topic string, partition int32, offset int64) bool {
	if !mayBeCompacted(ctx, kadm.NewClient(cl), topic) {
		return false
	}
	newest, err := newestOffset(ctx, cl, topic, partition, offset)
	if err != nil || newest >= offset {
		return false
	}

	if newest >= 0 {
		found, err := fetchUpTo(ctx, cl, topic, partition, newest, readUncommitted, 1)
		if err != nil || len(found.RecordBatches) == 0 {
			return false
		}
	}
	found, err := fetchUpTo(ctx, cl, topic, partition, offset, readUncommitted, 1)
	return err == nil && found.ErrorCode == 0 && len(found.RecordBatches) == 0
}

// mayBeCompacted reports whether a topic is compacted. If this user may not read its settings, it assumes so only on
// Redpanda, where removed ends are common.
func mayBeCompacted(ctx context.Context, adm *kadm.Client, topic string) bool {
	configs, denied, _ := TopicConfigs(ctx, adm, topic)
	if denied {
		metadata, err := adm.BrokerMetadata(ctx)
		return err == nil && ClusterInfo{ID: metadata.Cluster}.IsRedpanda()
	}
	return len(configs) == 1 && slices.Contains(Cleanup(configValue(configs[0], cleanupPolicy)).policies(), Compact)
}

// newestOffset returns the offset of the record with the latest timestamp, or -1 if the log has no records. It stops
// early at any record from the offset stopAt on. It bisects, because Redpanda can't list the latest timestamp.
func newestOffset(ctx context.Context, cl *kgo.Client, topic string, partition int32, stopAt int64) (int64, error) {
	newest := int64(-1)
	for low, high := int64(0), int64(maxTimestamp); low <= high && newest < stopAt; {
		middle := low + (high-low)/2
		found, err := listOffset(ctx, cl, topic, partition, middle)
		if err != nil {
			return 0, err
		}
		if found.Offset < 0 {
			high = middle - 1
			continue
		}
		newest = found.Offset
		low = max(middle, found.Timestamp) + 1
	}
	return newest, nil
}

// startOfLog is the timestamp that makes listOffset return the first offset.
const startOfLog = -2

// listOffset looks up a partition's first record with at least the given timestamp. Its offset is -1 if there is none.
func listOffset(
	ctx context.Context, cl *kgo.Client, topic string, partition int32, timestamp int64,
) (*kmsg.ListOffsetsResponseTopicPartition, error) {
	asked := kmsg.NewListOffsetsRequestTopicPartition()
	asked.Partition, asked.Timestamp = partition, timestamp
	req := kmsg.NewPtrListOffsetsRequest()
	req.Topics = []kmsg.ListOffsetsRequestTopic{
		{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{asked}}}

	resp, err := req.RequestWith(ctx, cl)
	if err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, fmt.Errorf("the leader of partition %d of %s sent no offset", partition, topic)
	}
	found := &resp.Topics[0].Partitions[0]
	return found, kerr.ErrorForCode(found.ErrorCode)
}
