package broker

import (
	"errors"
	"log/slog"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestClientsRetryEveryRefusal(t *testing.T) {
	refuse := func(req kmsg.Request) kmsg.Response { return must(refused(req, syscall.ENOSPC))(t) }
	produce := func(version int16) int16 {
		req := &kmsg.ProduceRequest{Version: version, Acks: -1,
			Topics: []kmsg.ProduceRequestTopic{{Partitions: make([]kmsg.ProduceRequestTopicPartition, 1)}}}
		return refuse(req).(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode
	}
	if old, current := produce(3), produce(4); old != kerr.NotLeaderForPartition.Code ||
		current != kerr.KafkaStorageError.Code {
		t.Errorf("version 3 of produce gets the code %d, and version 4 gets %d", old, current)
	}
	commit := &kmsg.OffsetCommitRequest{Topics: []kmsg.OffsetCommitRequestTopic{
		{Partitions: make([]kmsg.OffsetCommitRequestTopicPartition, 1)}}}
	txnCommit := &kmsg.TxnOffsetCommitRequest{Topics: []kmsg.TxnOffsetCommitRequestTopic{
		{Partitions: make([]kmsg.TxnOffsetCommitRequestTopicPartition, 1)}}}
	create := &kmsg.CreateTopicsRequest{Topics: make([]kmsg.CreateTopicsRequestTopic, 1)}
	grow := &kmsg.CreatePartitionsRequest{Topics: make([]kmsg.CreatePartitionsRequestTopic, 1)}
	for key, code := range map[kmsg.Key]int16{
		kmsg.Produce:          produce(12),
		kmsg.EndTxn:           refuse(new(kmsg.EndTxnRequest)).(*kmsg.EndTxnResponse).ErrorCode,
		kmsg.InitProducerID:   refuse(new(kmsg.InitProducerIDRequest)).(*kmsg.InitProducerIDResponse).ErrorCode,
		kmsg.OffsetCommit:     refuse(commit).(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode,
		kmsg.TxnOffsetCommit:  refuse(txnCommit).(*kmsg.TxnOffsetCommitResponse).Topics[0].Partitions[0].ErrorCode,
		kmsg.CreateTopics:     refuse(create).(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode,
		kmsg.CreatePartitions: refuse(grow).(*kmsg.CreatePartitionsResponse).Topics[0].ErrorCode,
	} {
		if err := kerr.ErrorForCode(code); !kerr.IsRetriable(err) {
			t.Errorf("%s is refused with %v, which isn't retriable", key.Name(), err)
		}
	}
}

func TestRecordsThatWouldFillTheDiskAreRefused(t *testing.T) {
	r := &room{dir: t.TempDir(), log: slog.New(slog.DiscardHandler), free: func(string) int64 { return 20 << 20 }}
	for megabytes, want := range map[int]error{1: nil, 9: syscall.ENOSPC} {
		req := &kmsg.ProduceRequest{Topics: []kmsg.ProduceRequestTopic{
			{Partitions: []kmsg.ProduceRequestTopicPartition{{Records: make([]byte, megabytes<<20)}}}}}
		if err := r.checkFor(bytesToWrite(req)); !errors.Is(err, want) {
			t.Errorf("%d MiB: got %v, want %v", megabytes, err, want)
		}
	}
}
