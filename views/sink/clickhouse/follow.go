package clickhouse

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	database "weir/internal/figures/clickhouse"
	"weir/internal/support/spans"
	"weir/topology/client"
	"weir/topology/retry"
	"weir/views/sink"
)

const (
	saveEvery    = 30 * time.Second // while no records arrive
	archivePause = 100 * time.Millisecond
)

var errSlowFill = errors.New("filling a partition took so long that deletions may be missed; " +
	"start more instances, or raise delete.retention.ms of the orders table and the archive")

// follower stores this instance's partitions of one topic.
type follower struct {
	*Sink
	admin      *kadm.Client
	topic      string
	partitions []sink.Partition // all of the topic's, in order, as of the last check
	isMine     func(partition int32) bool

	writer             *database.Writer
	checkedAt, savedAt time.Time
}

// sourceOf converts a partition to its source, and back.
func (f *follower) sourceOf(partition int32) int32 {
	if f.topic == f.archive {
		return database.ArchiveSource(partition)
	}
	return partition
}

func (f *follower) exists(p *database.Position) bool { return int(p.Partition) < len(f.partitions) }

func (f *follower) run(ctx context.Context) error {
	if err := f.claim(ctx); err != nil {
		return err
	}
	from := map[int32]kgo.Offset{}
	for _, p := range f.writer.Positions {
		if f.exists(p) { // with the last stored record, which shows whether the log is still the same
			from[p.Partition] = kgo.NewOffset().At(max(p.Next-1, f.partitions[p.Partition].Start))
		}
	}
	consumer, err := f.cfg.Kafka.Client(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{f.topic: from}),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchMaxWait(f.cfg.Kafka.FetchWait()), kgo.FetchMaxBytes(batchBytes/2), kgo.MaxConcurrentFetches(2))
	if err != nil {
		return err
	}
	defer consumer.Close()
	for ctx.Err() == nil {
		if err := f.round(ctx, consumer); err != nil {
			return err
		}
	}
	return nil
}

// claim takes over this instance's partitions, including those that only ClickHouse still has.
func (f *follower) claim(ctx context.Context) error {
	stored, err := f.db.Progress(ctx)
	if err != nil {
		return err
	}
	var sources []int32
	for _, is := range f.partitions {
		sources = append(sources, f.sourceOf(is.Partition))
	}
	for source, p := range stored {
		if int(f.sourceOf(source)) >= len(f.partitions) && !p.IsGone {
			sources = append(sources, source)
		}
	}
	sources = slices.DeleteFunc(sources, func(source int32) bool { return !f.isMine(f.sourceOf(source)) })
	if f.writer, err = f.db.Claim(ctx, sources...); err != nil {
		return err
	}
	f.writer.BeforeRemoving = f.awaitArchive
	f.writer.OnCorrupt = func(key string, err error) {
		f.health.Skipped.Inc()
		f.log.Warn("unreadable row skipped", "topic", f.topic, "key", key, "error", err)
	}
	if err := f.refresh(ctx); err != nil { // the previous owner may have passed the ends that were listed
		return err
	}
	for source, p := range f.writer.Positions {
		if p.Partition = f.sourceOf(source); !f.exists(p) {
			f.refill(p, "the partition no longer exists")
		} else if p.Topic == "" || p.IsGone {
			p.Restart(f.partitions[p.Partition], f.checkedAt)
		} else if why := f.outdated(p); why != "" {
			f.refill(p, why)
		}
	}
	return f.save(ctx, nil)
}

// outdated returns why a partition must be read from its start again, or "".
func (f *follower) outdated(p *database.Position) string {
	is := f.partitions[p.Partition]
	is.Tombstones = max(is.Tombstones, 4*saveEvery)
	_, why := sink.Continue(&sink.Position{TopicID: p.TopicID, Next: p.Next, SeenAt: p.SeenAt}, is, "", f.checkedAt)
	if why == "" && p.Next >= is.End {
		p.SeenAt = f.checkedAt
	}
	return why
}

// refill starts a partition again. Its rows stay until they are replaced, or turn out to be left over.
func (f *follower) refill(p *database.Position, why string) {
	f.health.Refills.Inc()
	f.log.Warn("rereading a partition", "topic", f.topic, "partition", p.Partition, "reason", why)
	is := sink.Partition{Topic: f.topic, Partition: p.Partition, TopicID: p.TopicID}
	if f.exists(p) {
		is = f.partitions[p.Partition]
	}
	p.Restart(is, f.checkedAt)
}

// restart stores that a partition must be read again, and returns errChanged.
func (f *follower) restart(ctx context.Context, p *database.Position, why string) error {
	f.refill(p, why)
	return cmp.Or(f.save(ctx, nil), errChanged)
}

// refresh looks up the partitions again, and returns errChanged if they have changed.
func (f *follower) refresh(ctx context.Context) error {
	now := time.Now().Round(0) // the monotonic clock stops while the machine sleeps
	partitions, err := f.Sink.partitions(ctx, f.admin, f.topic)
	if err != nil {
		return err
	}
	if !slices.EqualFunc(partitions, f.partitions, func(a, b sink.Partition) bool { return a.TopicID == b.TopicID }) {
		return errChanged
	}
	f.partitions, f.checkedAt = partitions, now
	return nil
}

// check compares the positions with the topic as it is now.
func (f *follower) check(ctx context.Context) error {
	if err := f.refresh(ctx); err != nil {
		return err
	}
	for _, p := range f.writer.Positions {
		if f.exists(p) {
			is, why := f.partitions[p.Partition], f.outdated(p)
			if why != "" && p.IsFilling && is.Start <= p.Next && p.Next <= is.End {
				f.refill(p, errSlowFill.Error())
				return cmp.Or(f.save(ctx, nil), errSlowFill)
			}
			if why != "" {
				return f.restart(ctx, p, why)
			}
		}
	}
	return nil
}

// round stores one batch.
func (f *follower) round(ctx context.Context, consumer *kgo.Client) error {
	b, err := f.collect(ctx, consumer)
	if lost, ok := errors.AsType[lostError](err); ok {
		return f.restart(ctx, lost.position, lost.Error())
	}
	if err != nil || time.Now().Round(0).Sub(f.checkedAt) > f.checkEvery { // before the batch hides a long pause
		if err := cmp.Or(ctx.Err(), f.check(ctx), err); err != nil {
			return err
		}
		f.skipEmptyEnds(ctx, b)
	}
	for source, p := range b.positions {
		p.SeenAt = latest(p.SeenAt, f.writer.Positions[source].SeenAt)
		*f.writer.Positions[source] = *p
	}
	if len(b.positions) > 0 || time.Since(f.savedAt) > saveEvery {
		if err := f.save(ctx, b.records); err != nil {
			return err
		}
		f.health.Records.Add(float64(b.read))
	}
	return f.finishFills(ctx)
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// skipEmptyEnds moves to the end of each partition whose last records were compacted away, and so will never arrive.
func (f *follower) skipEmptyEnds(ctx context.Context, b *batch) {
	ctx, cancel := context.WithTimeout(ctx, kafkaTimeout)
	defer cancel()
	for source, p := range f.writer.Positions {
		if f.exists(p) && p.Next < f.partitions[p.Partition].End && b.positions[source] == nil && !b.isFull() {
			end := f.partitions[p.Partition].End
			if spans.IsEmpty(ctx, f.cfg.Kafka, f.topic, p.Partition, client.Span{From: p.Next, To: end}) {
				p = b.positionOf(source, p)
				p.Next, p.LastAt = end, 0
			}
		}
	}
}

func (f *follower) save(ctx context.Context, records []database.Record) error {
	f.savedAt = time.Now()
	if err := f.writer.Write(ctx, records); err != nil {
		return err
	}
	var lag int64
	for _, p := range f.writer.Positions {
		if f.exists(p) {
			lag += max(0, f.partitions[p.Partition].End-p.Next)
		}
	}
	f.lag[-f.sourceOf(0)].Store(lag)
	if inTable, inArchive := f.lag[0].Load(), f.lag[1].Load(); min(inTable, inArchive) >= 0 {
		f.health.Lag.Set(float64(inTable + inArchive))
	}
	f.health.Rows.Add(float64(len(records)))
	f.health.Written.SetToCurrentTime()
	f.health.Set(true, "writing to ClickHouse")
	return nil
}

// finishFills deletes what is left over from earlier fills, in the partitions that have been read to their end.
func (f *follower) finishFills(ctx context.Context) error {
	hasFinished := false
	for source, p := range f.writer.Positions {
		for p.IsFilling && (!f.exists(p) || p.Next >= f.partitions[p.Partition].End) {
			leftovers, err := f.writer.Leftovers(ctx, source, batchRecords)
			if err == nil && len(leftovers) > 0 {
				err = f.save(ctx, leftovers)
			} else if err == nil {
				p.IsFilling, p.IsGone, hasFinished = false, !f.exists(p), true
			}
			if err != nil {
				return err
			}
		}
	}
	if !hasFinished {
		return nil
	}
	return f.save(ctx, nil)
}

// awaitArchive waits until the group has reached the archive's current end. That includes open transactions, because
// a committed record may be waiting behind one.
func (f *follower) awaitArchive(ctx context.Context) error {
	ask, cancel := context.WithTimeout(ctx, kafkaTimeout)
	defer cancel()
	topics, err := f.admin.ListTopics(kadm.WithAuthorizedOps(ask), f.archive)
	if err != nil || client.TopicGone(topics[f.archive].Err) {
		return err
	}
	ends, err := f.admin.ListEndOffsets(ask, f.archive)
	for err = cmp.Or(err, ends.Error()); err == nil; {
		var stored database.Progress
		if stored, err = f.db.Progress(ctx); err != nil {
			break
		}
		isStored, id := true, topics[f.archive].ID
		for partition, end := range ends[f.archive] {
			p := stored[database.ArchiveSource(partition)]
			isStored = isStored && (end.Offset == 0 ||
				p != nil && p.Next >= end.Offset && (id == kadm.TopicID{} || p.TopicID == id.String()))
		}
		if isStored {
			break
		}
		retry.Pause(ctx, archivePause)
	}
	return err
}
