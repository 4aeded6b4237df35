// Package spans probes ranges of offsets in Kafka, for the readers that keep the facts current.
package spans

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
)

// IsEmpty reports whether a span of a partition has no records, as after compaction. It returns false if Kafka can't
// be read before ctx ends.
func IsEmpty(ctx context.Context, kafka client.Config, topic string, partition int32, span client.Span) bool {
	stop := func(*kgo.Record) error { return errors.New("found a record") }
	return client.EachRecord(ctx, kafka, topic, map[int32]client.Span{partition: span}, stop) == nil
}
