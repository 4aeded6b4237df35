package views

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/internal/figures/facts/store"
	"weir/internal/figures/facts/stored"
	"weir/internal/support/spans"
	"weir/internal/support/tasks"
	"weir/topology"
	"weir/topology/client"
	"weir/topology/retry"
	"weir/views/sink"
)

// The feed works in rounds, and fetches nothing in between, so that it stores an order once for several events. A
// waiting request ends the rest, and so do a backlog and the end of a burst, such as an import.
const (
	factsRest        = 20 * time.Second
	factsBacklog     = 8192             // records
	factsLongBacklog = 8 * factsBacklog // replaces that while the group is behind too, as in an import
	factsBurst       = 256              // records
	factsCheckEvery  = time.Minute      // for topics that are new, grown or replaced
	factsPollWait    = time.Second
	factsAdminWait   = 30 * time.Second
	factsFetchBytes  = 1 << 20
)

// errFactsKafka marks the errors that the feed retries itself, while the store goes on answering.
var errFactsKafka = errors.New("reading from Kafka")

// factsFeed is the state of the goroutine that feeds the store.
type factsFeed struct {
	*Facts
	store   *store.Store
	deriver *stored.Deriver
	purger  factsPurger

	admin              *kadm.Client
	consumer           *kgo.Client
	skipsChangelog     bool // the view supplies its records; see takeFollowed
	at                 factsCheckpoint
	batch              factsBatch
	replaced           replacedRecords // set only during a long round
	hasGaps            bool            // records were skipped, and those that replace them may not be stored yet
	isComplete         bool
	isLoading          bool // it has waited for history, and that isn't over or isn't stored yet
	tableRuns          int64
	checkedAt, savedAt time.Time
	warnedAt, deniedAt time.Time
	movedAt            time.Time // when the table last showed new records
}

func (f *factsFeed) run(ctx context.Context) error {
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, factsPollWait) {
		switch err := f.follow(ctx); {
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, errFactsOutdated) || errors.Is(err, store.ErrDamaged):
			f.log.Warn("rebuilding the store of facts", "reason", err)
			f.rebuilds.Add(1)
			f.report(factsProgress{})
			if f.isComplete, f.isLoading, err = false, false, f.store.Reset(); err != nil {
				return err
			}
		case errors.Is(err, errFactsKafka):
			if time.Since(f.warnedAt) > factsCheckEvery {
				f.warnedAt = time.Now()
				f.log.Warn("cannot update the store of facts; retrying", "error", client.Diagnose(f.orders.deps.Kafka, err))
			}
		case !errors.Is(err, errMissing): // the orders view reports that
			return err
		}
		retry.Pause(ctx, pause)
	}
}

// follow continues from the stored checkpoint until ctx ends or something fails.
func (f *factsFeed) follow(ctx context.Context) error {
	f.at, f.replaced, f.checkedAt = factsCheckpoint{}, nil, time.Time{}
	f.batch = factsBatch{needsArchive: f.lacksArchive.Load()}
	saved, err := f.store.Checkpoint()
	if err != nil {
		return err
	}
	if saved != nil && json.Unmarshal(saved, &f.at) != nil {
		return fmt.Errorf("%w: its checkpoint is unreadable", errFactsOutdated)
	}
	cl, err := f.orders.deps.Kafka.Client()
	if err != nil {
		return err
	}
	defer cl.Close()
	defer f.closeConsumer()
	for f.admin = kadm.NewClient(cl); ctx.Err() == nil; f.awaitHistory(ctx) {
		if err := f.round(ctx); err != nil {
			return err
		}
		f.rest(ctx)
	}
	return f.finish(ctx)
}

// finish stores what arrived during the last rest. Otherwise the next start would have to, and after a weekend it might
// find those records compacted, and rebuild the store.
func (f *factsFeed) finish(ctx context.Context) error {
	if !f.isComplete || f.consumer == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), factsPollWait)
	defer cancel()
	f.savedAt = time.Time{}
	f.noteVisible()
	return f.catchUp(ctx)
}

func (f *factsFeed) rest(ctx context.Context) {
	var lull <-chan time.Time
	var waiting int64 // when the lull began
	for end := time.After(factsRest); !f.isLoading && f.tableRuns == f.orders.runs.Load(); {
		select {
		case <-f.orders.toFacts:
			behind := f.progress.Load().behind(f.orders.Visible())
			if behind >= factsBurst && behind > waiting+waiting/100 {
				lull, waiting = time.After(time.Second), behind
			}
			if behind < factsBacklog || behind < factsLongBacklog && f.orders.waiting.Load() >= backlogRecords {
				continue
			}
		case <-lull:
		case <-f.hurry:
		case <-end:
		case <-ctx.Done():
		}
		return
	}
}

// round catches up, and does the checks and purges that are due.
func (f *factsFeed) round(ctx context.Context) error {
	if err := f.store.Damage(); err != nil {
		return err
	}
	f.isAsked.Store(false)
	purgeID, isPurgeDue := f.duePurge()
	isCheckDue := f.consumer == nil || f.tableRuns != f.orders.runs.Load() || time.Since(f.checkedAt) > factsCheckEvery
	if isPurgeDue || isCheckDue {
		if err := f.check(ctx); err != nil {
			return err
		}
	}
	if f.noteVisible(); f.replaced == nil && f.at.lag() > lookAheadLag {
		f.replaced, f.hasGaps = f.findReplaced(ctx), true
	}
	err := f.catchUp(ctx)
	if err == nil && isPurgeDue && f.at.lag() == 0 {
		f.startPurge(purgeID)
	}
	return err
}

// noteVisible makes the round include everything that the orders table shows.
func (f *factsFeed) noteVisible() {
	for partition, offset := range f.orders.Visible() {
		if p := f.at.position(f.orders.table, int32(partition)); p != nil && offset > p.End {
			p.End, f.movedAt = offset, time.Now()
		}
	}
}

// catchUp stores everything that is known to be in the topics.
func (f *factsFeed) catchUp(ctx context.Context) error {
	if err := f.drain(ctx); err != nil {
		return err
	}
	if f.batch.needsArchive { // or expired orders would vanish until the next round
		if err := f.check(ctx); err != nil {
			return err
		}
		if err := f.drain(ctx); err != nil {
			return err
		}
	}
	return f.commit(ctx, f.at.lag() == 0)
}

// check compares the checkpoint with the topics as they are now, and finds their ends.
func (f *factsFeed) check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(kadm.WithAuthorizedOps(ctx), factsAdminWait) // goes past the client's cache
	defer cancel()
	now, runs := time.Now().Round(0), f.orders.runs.Load() // the monotonic clock stops during sleep
	changelog, err := sink.Partitions(ctx, f.admin, []string{f.orders.table})
	if err != nil {
		return fmt.Errorf("%w: %w", errFactsKafka, err)
	}
	var archive []sink.Partition
	if now.Sub(f.deniedAt) > factsCheckEvery {
		archive, err = f.listArchive(ctx)
	}
	if client.IsDenied(err) {
		f.noteDenied()
	} else if err != nil {
		return fmt.Errorf("%w: %w", errFactsKafka, err)
	}
	read := f.at.read()
	changed, err := f.at.match(slices.Concat(changelog, archive), now)
	if err != nil {
		return err
	}
	if len(changelog) == 0 {
		return errMissing
	}
	f.batch.needsArchive = false // the archive's ends now cover the deletions that were read
	if f.checkedAt, f.tableRuns = now, runs; !changed && f.consumer != nil && f.at.read() == read {
		return nil
	}
	if changed {
		f.replaced = nil
	}
	if f.isComplete = f.isComplete && (!changed || f.at.lag() < batchOrders); len(f.batch.rows) == 0 {
		f.publish()
	}
	return f.openConsumer()
}

func (f *factsFeed) archiveTopic() string { return f.orders.deps.Names.In(topology.Archive) }

// listArchive returns the archive's partitions. After orders have left the table, it waits for open transactions,
// because the archived copies may be behind one.
func (f *factsFeed) listArchive(ctx context.Context) ([]sink.Partition, error) {
	topic := f.archiveTopic()
	archive, err := sink.Partitions(ctx, f.admin, []string{topic})
	if err != nil || len(archive) == 0 || !f.batch.needsArchive {
		return archive, err
	}
	ends, err := f.admin.ListEndOffsets(ctx, topic)
	if err = cmp.Or(err, ends.Error()); err != nil {
		return nil, err
	}
	unstable := map[int32]int64{}
	for i, p := range archive {
		if end := ends[topic][p.Partition].Offset; end > p.End {
			archive[i].End, unstable[p.Partition] = end, end-1
		}
	}
	if len(unstable) > 0 {
		err = client.AwaitStable(ctx, f.admin, topic, unstable)
	}
	return archive, err
}

// noteDenied leaves the archive out for a while, so that ACLs from before an upgrade keep working.
func (f *factsFeed) noteDenied() {
	if f.deniedAt.IsZero() {
		f.log.Warn("not allowed to read the archive; leaving out expired orders (`weir topics acls` prints the ACLs)",
			"topic", f.archiveTopic())
	}
	f.deniedAt = time.Now()
}

func (f *factsFeed) openConsumer() (err error) {
	f.closeConsumer()
	from := map[string]map[int32]kgo.Offset{}
	for _, p := range f.at.Positions {
		if f.skipsChangelog && p.Topic == f.orders.table {
			continue
		}
		if from[p.Topic] == nil {
			from[p.Topic] = map[int32]kgo.Offset{}
		}
		from[p.Topic][p.Partition.Partition] = kgo.NewOffset().At(p.Next)
	}
	kafka := f.orders.deps.Kafka
	f.consumer, err = kafka.Client(kgo.ConsumePartitions(from), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.KeepControlRecords(), kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.FetchMaxWait(kafka.FetchWait()),
		kgo.FetchMaxBytes(factsFetchBytes), kgo.FetchMaxPartitionBytes(factsFetchBytes/4))
	return err
}

func (f *factsFeed) closeConsumer() {
	if f.consumer != nil {
		f.consumer.Close()
		f.consumer = nil
	}
}

// drain reads each partition up to its End, or until no more records arrive.
func (f *factsFeed) drain(ctx context.Context) error {
	if err := f.takeFollowed(ctx); err != nil {
		return err
	}
	var noWait context.Context // nil returns only what has already arrived
	fetches := f.consumer.PollFetches(noWait)
	fetches.EachPartition(func(fetched kgo.FetchTopicPartition) {
		if p := f.at.position(fetched.Topic, fetched.Partition); p != nil && fetched.Err == nil {
			p.End = max(p.End, fetched.LastStableOffset)
		}
	})
	for lag, movedAt := f.at.lag(), time.Now(); ; {
		if err := cmp.Or(ctx.Err(), f.take(ctx, fetches)); err != nil || f.at.lag() == 0 {
			return err
		}
		if left := f.at.lag(); left < lag {
			lag, movedAt = left, time.Now()
		} else if time.Since(movedAt) >= factsPollWait {
			tasks.Wake(f.hurry)
			return f.skipEmptyEnds(ctx)
		}
		poll, cancel := context.WithTimeout(ctx, factsPollWait)
		fetches = f.consumer.PollFetches(poll)
		cancel()
	}
}

// skipEmptyEnds moves to the end of each partition whose last records were compacted away, and so will never arrive.
func (f *factsFeed) skipEmptyEnds(ctx context.Context) error {
	if err := f.check(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, factsAdminWait)
	defer cancel()
	for _, p := range f.at.Positions {
		if p.Next >= p.End {
			continue
		}
		rest := client.Span{From: p.Next, To: p.End}
		if !spans.IsEmpty(ctx, f.orders.deps.Kafka, p.Topic, p.Partition.Partition, rest) {
			continue
		}
		if err := errors.Join(p.skipTo(p.End, time.Now()), f.openConsumer()); err != nil {
			return err
		}
	}
	return nil
}

// take adds fetched records to the batch, which it commits whenever it is full.
func (f *factsFeed) take(ctx context.Context, fetches kgo.Fetches) error {
	var p *factsPosition
	now := time.Now().Round(0)
	for r := range fetches.RecordsAll() {
		if p == nil || p.Partition.Partition != r.Partition || p.Topic != r.Topic {
			p = f.at.position(r.Topic, r.Partition)
		}
		if r.Offset != p.Next {
			if err := p.skipTo(r.Offset, now); err != nil {
				return err
			}
		}
		if p.Next++; r.Timestamp.After(p.SeenAt) && r.Timestamp.Before(now) {
			p.SeenAt = r.Timestamp
		}
		if f.collect(r); f.batch.isFull() {
			if err := f.commit(ctx, false); err != nil {
				return err
			}
		}
	}
	for _, e := range fetches.Errors() {
		switch {
		case e.Topic == "": // the poll's timeout
			continue
		case client.IsDenied(e.Err) && e.Topic == f.archiveTopic():
			f.noteDenied()
		case errors.As(e.Err, new(*kgo.ErrDataLoss)):
			return fmt.Errorf("%w: %w", errFactsOutdated, e.Err)
		case !errors.Is(e.Err, kerr.OffsetOutOfRange) && !client.TopicGone(e.Err):
			return fmt.Errorf("%w: topic %s: %w", errFactsKafka, e.Topic, e.Err)
		}
		f.closeConsumer()
		return f.check(ctx)
	}
	return nil
}

// commit stores the batch, wakes waiting requests, and then runs the merges that are due.
func (f *factsFeed) commit(ctx context.Context, isCaughtUp bool) error {
	hasRows := len(f.batch.rows) > 0
	lacksArchive := f.batch.needsArchive || slices.ContainsFunc(f.at.Positions, func(p *factsPosition) bool {
		return p.Topic != f.orders.table && p.Next < p.End
	})
	f.lacksArchive.CompareAndSwap(false, lacksArchive) // set before the deletions show, and cleared after the copies do
	changes, err := f.apply()
	if err != nil {
		return err
	}
	if !lacksArchive && f.lacksArchive.Load() {
		f.closedGaps.Add(1) // a snapshot from just before still lacks the copies
	}
	f.lacksArchive.Store(lacksArchive)
	wasComplete := f.isComplete
	if isCaughtUp {
		f.isComplete, f.replaced, f.hasGaps = true, nil, false
		f.isLoading = f.isLoading && f.orders.hasHistoryWaiting() && time.Since(f.movedAt) < factsRest
	}
	if f.changed != nil && wasComplete && len(changes) > 0 {
		f.changed(changes) // first, so that whoever waits for the store finds them in its feed
	}
	if f.publish(); f.changed != nil && f.isComplete != wasComplete {
		f.changed(nil)
	}
	for more := hasRows; more && err == nil; {
		if err = ctx.Err(); err == nil {
			more, err = f.store.Merge()
		}
	}
	return err
}

// publish reports the checkpoint as stored, so the batch must be empty.
func (f *factsFeed) publish() {
	p := factsProgress{store: f.store, lag: f.at.lag(), isComplete: f.isComplete, isLoading: f.isLoading,
		tableRuns: f.tableRuns,
		keptSince: f.at.KeptSince, tableSince: f.at.TableSince, purged: f.at.PurgeID}
	for _, at := range f.at.Positions {
		if at.Topic == f.orders.table {
			p.next, p.ends = append(p.next, at.Next), append(p.ends, max(at.Next, at.End))
		}
	}
	if len(p.next) == len(f.at.Positions) { // without the archive
		p.keptSince = max(p.keptSince, p.tableSince)
	}
	if f.hasGaps {
		p.next = f.progress.Load().next
	}
	f.report(p)
}
