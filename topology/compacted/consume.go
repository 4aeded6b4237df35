package compacted

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
)

// Consume passes a topic's committed records to take in batches, starting at the given offsets. It returns when ctx
// ends, take fails, or the client hits an error that it doesn't retry. It is for copies that store their own offsets;
// others use a Follower. If Kafka has lost records before an offset, the error is client.ErrHistoryLost.
//
// The first batch is empty. So is the next one, if no record arrives within the time that take returns.
func Consume(ctx context.Context, kafka client.Config, topic string, from map[int32]int64,
	take func([]*kgo.Record) (idle time.Duration, err error), opts ...kgo.Opt,
) error {
	offsets := map[int32]kgo.Offset{}
	for partition, at := range from {
		offsets[partition] = kgo.NewOffset().At(at)
	}
	cl, err := kafka.Client(append([]kgo.Opt{kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), // by default, an offset past the end would go unnoticed
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: offsets})}, opts...)...)
	if err != nil {
		return err
	}
	defer cl.Close()
	idle, err := take(nil)
	for err == nil {
		poll, cancel := context.WithTimeout(ctx, idle)
		fetches := cl.PollFetches(poll)
		cancel()
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := checkHistory(fetches, from); err != nil {
			return err
		}
		idle, err = take(fetches.Records())
		for _, e := range fetches.Errors() {
			// The poll's timeout has no topic.
			if e.Topic != "" && (!kerr.IsRetriable(e.Err) || client.TopicGone(e.Err)) {
				return e.Err
			}
		}
	}
	return err
}

// checkHistory returns client.ErrHistoryLost if the client has gone back in a partition, because the log no longer
// reaches its offset. The client reports that only if it has already read from the partition.
func checkHistory(fetches kgo.Fetches, from map[int32]int64) (err error) {
	fetches.EachPartition(func(p kgo.FetchTopicPartition) {
		hasGoneBack := len(p.Records) > 0 && p.Records[0].Offset < from[p.Partition]
		if hasGoneBack || errors.As(p.Err, new(*kgo.ErrDataLoss)) {
			err = fmt.Errorf("%w: partition %d of %s has lost records", client.ErrHistoryLost, p.Partition, p.Topic)
		}
	})
	return err
}
