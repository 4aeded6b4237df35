package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/internal/app/env"
	"weir/topology"
	"weir/topology/client"
	"weir/topology/engine"
	"weir/topology/retry"
	"weir/topology/table"
)

// guardTopic exists only while a restore is in progress. It stops the groups from starting on partially restored
// tables, and allows a later restore to delete the leftovers of an interrupted one.
const guardTopic = topology.RestoreUnfinished

// CheckRestored returns an error if a restore on the cluster hasn't finished. It returns nil if the Kafka user isn't
// allowed to see the guard topic.
func CheckRestored(ctx context.Context, adm *kadm.Client, names topology.Names) error {
	if found, _ := existing(ctx, adm, names.In(guardTopic)); len(found) > 0 {
		return errors.New("a restore has not finished on this cluster; wait for it, or run `weir restore` again")
	}
	return nil
}

func existing(ctx context.Context, adm *kadm.Client, topics ...string) (found []string, err error) {
	have, err := adm.ListTopics(kadm.WithAuthorizedOps(ctx), topics...) // bypasses the client's metadata cache
	for _, topic := range topics {
		if len(have[topic].Partitions) > 0 {
			found = append(found, topic)
		}
	}
	return found, err
}

// Restore creates and fills the topics of a verified archive. None of them may exist yet, unless an interrupted restore
// left them behind.
func (c *Cluster) Restore(ctx context.Context, file string, from *Origin, isTrial bool) error {
	if from.Prefix != c.Config.Topics.Prefix {
		return fmt.Errorf("topics.prefix is %q in the backup but %q in this configuration; they must match",
			from.Prefix, c.Config.Topics.Prefix)
	}
	if err := c.prepare(ctx, from); err != nil {
		return err
	}
	if isTrial { // first, so that no view server finds the receivers without it
		if err := env.SetTrial(ctx, c.Config, true); err != nil {
			return err
		}
	}
	cl, err := c.Config.Kafka.Client(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return err
	}
	defer cl.Close()
	_, err = read(file, func(name string, _ int64, content io.Reader) error {
		records, err := c.decode(path.Dir(name), content, from)
		if isTrial && path.Dir(name) == c.Config.Names().In(topology.MetricBook) { // it may have ended a trial
			records = slices.DeleteFunc(records, func(r *kgo.Record) bool { return string(r.Key) == env.TrialKey })
		}
		if err == nil {
			ctx, cancel := context.WithTimeout(ctx, stallLimit)
			defer cancel()
			err = cl.ProduceSync(ctx, records...).FirstErr()
		}
		if err != nil {
			return fmt.Errorf("restore topic %s: %w; run `weir restore` again", path.Dir(name), err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return c.delete(ctx, c.Config.Names().In(guardTopic))
}

// prepare creates the topics. It also deletes the consumer groups, whose offsets may be ahead of the saved rows.
func (c *Cluster) prepare(ctx context.Context, from *Origin) error {
	ctx, cancel := context.WithTimeout(ctx, stallLimit)
	defer cancel()
	replication := int16(c.Config.Topics.Replication)
	compactWithin := map[string]time.Duration{}
	for _, t := range topology.OwnTopics() {
		compactWithin[c.Config.Names().In(t.Name)] = t.CompactWithin
	}
	var names, groups []string
	var specs []client.TopicSpec
	for _, t := range from.Topics {
		if group, isTable := groupOf(t.Name); isTable {
			groups = append(groups, group)
		}
		names = append(names, t.Name)
		specs = append(specs, client.TopicSpec{Name: t.Name, Partitions: t.Partitions, Replication: replication,
			Cleanup: t.Cleanup, Retention: time.Duration(t.RetentionMs) * time.Millisecond,
			RetentionBytes: t.RetentionBytes, CompactWithin: compactWithin[t.Name]})
	}
	found, err := existing(ctx, c.Admin, names...)
	if err != nil {
		return err
	}
	if len(found) > 0 && CheckRestored(ctx, c.Admin, c.Config.Names()) == nil {
		return fmt.Errorf("these topics already exist: %v; stop weir and delete them, or restore to another cluster",
			found)
	}
	deleted, err := c.Admin.DeleteGroups(ctx, groups...)
	if err != nil {
		return err
	}
	for _, g := range deleted {
		if g.Err != nil && !errors.Is(g.Err, kerr.GroupIDNotFound) {
			return fmt.Errorf("delete group %s: %w; stop all `weir process` instances first", g.Group, g.Err)
		}
	}
	guard := client.TopicSpec{Name: c.Config.Names().In(guardTopic), Partitions: 1, Replication: replication}
	if err := client.EnsureTopic(ctx, c.Admin, guard); err != nil {
		return err
	}
	if err := c.delete(ctx, found...); err != nil {
		return err
	}
	if err := client.EnsureTopics(ctx, c.Admin, specs); err != nil {
		return err
	}
	for _, t := range from.Topics {
		if t.RetentionMs >= 0 || !strings.Contains(string(t.Cleanup), string(client.Delete)) {
			continue
		}
		unlimited := []kadm.AlterConfig{{Name: "retention.ms", Value: new("-1")}} // TopicSpec can't express this
		altered, err := c.Admin.AlterTopicConfigs(ctx, unlimited, t.Name)
		if err == nil {
			err = altered[0].Err
		}
		if err != nil {
			return fmt.Errorf("set the retention of topic %s: %w", t.Name, err)
		}
	}
	return nil
}

// delete deletes topics, and waits until they are gone.
func (c *Cluster) delete(ctx context.Context, topics ...string) error {
	if len(topics) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, stallLimit)
	defer cancel()
	deleted, err := c.Admin.DeleteTopics(ctx, topics...)
	if err == nil {
		err = deleted.Error()
	}
	for left := topics; err == nil && len(left) > 0; {
		if left, err = existing(ctx, c.Admin, topics...); len(left) > 0 && !retry.Pause(ctx, pollEvery) {
			err = ctx.Err()
		}
	}
	if err != nil {
		return fmt.Errorf("delete topics %v: %w", topics, err)
	}
	return nil
}

// decode returns the records in one archive entry.
func (c *Cluster) decode(topic string, content io.Reader, from *Origin) (records []*kgo.Record, err error) {
	if !from.has(topic) {
		return nil, errors.New("the topic is not listed in the backup's manifest")
	}
	_, isTable := groupOf(topic)
	for lines := json.NewDecoder(content); lines.More(); {
		var r record
		err := lines.Decode(&r)
		if err == nil && isTable && string(r.Key) == engine.MarksKey {
			r.Value, err = c.rewind(r.Value, from)
		}
		if err != nil {
			return nil, err
		}
		records = append(records, &kgo.Record{Topic: topic, Partition: r.Partition, Key: r.Key, Value: r.Value,
			Headers: r.Headers, Timestamp: time.UnixMilli(r.Timestamp)})
	}
	return records, nil
}

func (o *Origin) has(topic string) bool {
	return slices.ContainsFunc(o.Topics, func(t Topic) bool { return t.Name == topic })
}

// rewind adjusts the input positions in a marks row. A restored stream begins with its first unread record, so its
// position becomes 0. Offsets in source topics are valid only on the original cluster; on any other cluster they are
// dropped, so the sources are read from the beginning.
func (c *Cluster) rewind(row []byte, from *Origin) ([]byte, error) {
	var marks table.Marks
	if err := marks.UnmarshalVT(row); err != nil {
		return nil, err
	}
	marks.Inputs = slices.DeleteFunc(marks.Inputs, func(at *table.Position) bool {
		return !from.has(at.Topic) && from.ID != c.ID
	})
	for _, at := range marks.Inputs {
		if from.has(at.Topic) {
			at.TopicId, at.NextOffset = nil, 0
		}
	}
	return marks.MarshalVT()
}
