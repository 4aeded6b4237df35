package incidents

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
	"weir/topology/compacted"
)

// Copy adds the incidents, decisions and marks of one installation's topic to another's, and counts them. It skips
// those that the second topic has, or has deleted, so it is safe to run again. An incident keeps its id and what
// receivers know about it, so an open one isn't announced twice, and is still resolved.
func Copy(ctx context.Context, kafka client.Config, from, to client.TopicSpec) (incidents, marks int, err error) {
	cl, err := kafka.Client()
	if err != nil {
		return 0, 0, err
	}
	defer cl.Close()
	if err := awaitPublisher(ctx, kadm.NewClient(cl), from.Name); err != nil {
		return 0, 0, fmt.Errorf("wait for open transactions in %s: %w", from.Name, err)
	}
	old, err := latestValues(ctx, kafka, from)
	maps.DeleteFunc(old, func(key string, value []byte) bool { return value == nil || key == verdictKey })
	if err != nil || len(old) == 0 {
		return 0, 0, err
	}
	s := New(Config{Kafka: kafka, Topic: to})
	if err := client.EnsureTopic(ctx, kadm.NewClient(cl), to); err != nil {
		return 0, 0, fmt.Errorf("topic %s: %w", to.Name, err)
	}
	// A running publisher doesn't expect others to write incidents. Once it is fenced, it reads the topic again.
	w, err := s.loop().Election.Fence(ctx)
	if err != nil {
		return 0, 0, err
	}
	defer w.Close()
	present, err := latestValues(ctx, kafka, to)
	if err != nil {
		return 0, 0, err
	}
	var changes []change
	for _, key := range slices.Backward(slices.Sorted(maps.Keys(old))) { // incidents before the decisions on them
		if _, known := present[key]; known {
			continue
		}
		changes = append(changes, change{key, old[key]})
		if strings.HasPrefix(key, incidentKey) {
			incidents++
		} else if strings.HasPrefix(key, markKey) {
			marks++
		}
	}
	if len(changes) > 0 {
		if err := s.commit(ctx, w, changes, nil); err != nil {
			return 0, 0, err
		}
	}
	return incidents, marks, nil
}

// awaitPublisher waits until all that is in the topic now can be read. An open transaction hides later decisions and
// marks, and that of a stopped publisher stays open until Kafka times it out.
func awaitPublisher(ctx context.Context, adm *kadm.Client, topic string) error {
	ctx, cancel := context.WithTimeout(ctx, 4*kafkaTimeout)
	defer cancel()
	ends, err := adm.ListEndOffsets(ctx, topic)
	if err == nil {
		err = ends.Error()
	}
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		return nil
	}
	if err != nil {
		return err
	}
	last := map[int32]int64{}
	ends.Each(func(end kadm.ListedOffset) { last[end.Partition] = end.Offset - 1 })
	return client.AwaitStable(ctx, adm, topic, last)
}

// latestValues reads each key's latest value, which is nil if the key was deleted. A missing topic counts as empty.
func latestValues(ctx context.Context, kafka client.Config, topic client.TopicSpec) (map[string][]byte, error) {
	values := map[string][]byte{}
	reader := compacted.Optional{Spec: topic, Follower: compacted.Follower{Kafka: kafka, Topic: topic.Name,
		Of: "incidents", Take: func(r *kgo.Record) { values[string(r.Key)] = r.Value }}}
	return values, reader.Load(ctx)
}
