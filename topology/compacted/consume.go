package compacted

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
)

// Consume passes a topic's committed records to take in batches, starting at the given offsets. It returns when ctx
// ends, take fails, or the client hits an error that it doesn't retry. It is for copies that store their own offsets;
// others use a Follower. If Kafka has lost records before an offset, the error is client.ErrHistoryLost.
//
// The first batch is empty, and later ones may be. The next one comes within the time that take returns.
func Consume(ctx context.Context, kafka client.Config, topic string, from map[int32]int64,
	take func([]*kgo.Record) (idle time.Duration, err error), opts ...kgo.Opt,
) error {
	h := newHistory(kafka, topic)
	for partition, at := range from {
		h.at[partition] = position{next: at}
	}
	return h.consume(ctx, take, opts...)
}

// consume is like Consume, but starts where the history ends, and extends it.
func (h *history) consume(ctx context.Context, take func([]*kgo.Record) (time.Duration, error), opts ...kgo.Opt) error {
	offsets := map[int32]kgo.Offset{}
	for partition, at := range h.at {
		offsets[partition] = kgo.NewOffset().At(at.next)
	}
	// Markers move the position too, or it would seem to fall behind the start of a compacted log.
	cl, err := h.kafka.Client(append([]kgo.Opt{kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.KeepControlRecords(), kgo.WithHooks(h),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), // by default, an offset past the end would go unnoticed
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{h.topic: offsets})}, opts...)...)
	if err != nil {
		return err
	}
	defer cl.Close()

	idle, err := take(nil)
	for err == nil {
		var fetches kgo.Fetches
		if fetches, err = h.poll(ctx, cl, idle); err != nil {
			return err
		}
		h.advance(fetches)
		isMarker := func(r *kgo.Record) bool { return r.Attrs.IsControl() }
		idle, err = take(slices.DeleteFunc(fetches.Records(), isMarker))
		for _, e := range fetches.Errors() {
			// The poll's timeout has no topic.
			if e.Topic != "" && (!kerr.IsRetriable(e.Err) || client.TopicGone(e.Err)) {
				return e.Err
			}
		}
	}
	return err
}
