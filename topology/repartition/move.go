package repartition

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/lib/retry"
	"weir/topology/client"
	"weir/topology/engine"
	"weir/topology/logic"
	"weir/topology/outputs"
)

// Config describes the group and topics to repartition.
type Config struct {
	Kafka      client.Config
	Group      string
	Sources    []string
	Table      string
	Forwarded  client.TopicSpec // the forwarding topic, which the first repartitioning creates
	Partitions int32            // target count; 0 means the sources' count
	Rows       Rows
	Say        func(format string, args ...any) // prints progress messages
}

// Result summarizes a repartitioning. After a successful run, Before and After are equal.
type Result struct {
	From   int32  `json:"from"`
	To     int32  `json:"to"`
	Moved  int64  `json:"moved"`
	Stayed int64  `json:"stayed"` // rows not moved because the target partition already has their key
	Before Digest `json:"before"`
	After  Digest `json:"after"`
}

const (
	leaveTimeout  = time.Minute // a running weir notices new partitions and leaves within seconds
	settleTimeout = time.Minute // longer than any transaction can stay open
	readTimeout   = time.Minute // longest wait for the next record while reading the table
	pollEvery     = 500 * time.Millisecond
	batchBytes    = 4 << 20 // size of the rows in one transaction
	batchRows     = 5_000
	readAttempts  = 10 // attempts to read a table that is being compacted
)

// errCompacted means that the table was compacted while it was being read. The embedded broker compacts by copying rows
// to the end of the log and deleting everything before them, so the reader may have missed rows.
var errCompacted = errors.New("the table was compacted while it was read")

// mover holds the state of one repartitioning run.
type mover struct {
	Config
	cl  *kgo.Client // a transactional client
	adm *kadm.Client

	produced client.Produced
	n        int32            // target partition count
	fills    map[int32][]byte // metric backfill rows by partition; set by mover.table
	undos    map[int32][]byte // likewise, the rows of undone imports
	pages    rowIndex         // of tombstones that outputs have yet to send, in all partitions
}

// Run repartitions the table to cfg.Partitions, or to the sources' partition count if that is 0. If nothing has to
// move, the result's From and To are equal.
func Run(ctx context.Context, cfg Config) (*Result, error) {
	cl, err := cfg.Kafka.Client(kgo.TransactionalID(cfg.Group+"-repartition"), kgo.TransactionTimeout(settleTimeout/2),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	m := &mover{Config: cfg, cl: cl, adm: kadm.NewClient(cl)}
	r, err := m.run(ctx)
	if err != nil {
		return nil, client.Diagnose(cfg.Kafka, err)
	}
	return r, nil
}

func (m *mover) run(ctx context.Context) (*Result, error) {
	l, err := client.ReadLayout(ctx, m.adm, m.Sources, m.Table, m.Forwarded.Name)
	if err != nil {
		return nil, err
	}
	if m.n, err = target(l, m.Partitions); err != nil {
		return nil, err
	}
	if l.Rows == 0 {
		return nil, fmt.Errorf("the table %s does not exist, so there are no rows to move; "+
			"`weir topics --ensure` creates it with the sources' partition count", m.Table)
	}
	from := l.Rows
	if l.Forwarded > 0 {
		from = min(from, l.Forwarded) // an earlier run was interrupted
	}
	if from == m.n && l.Check() == nil {
		return &Result{From: from, To: m.n}, nil
	}
	if l.Check() == nil || l.Forwarded == l.Rows { // the group still runs, so it can finish them
		if err := m.checkUnfinished(ctx); err != nil {
			return nil, err
		}
	}
	if err := m.grow(ctx, m.n, m.Sources...); err != nil {
		return nil, err
	}
	// The group pauses while the forwarding topic has fewer partitions than the table, so that topic grows last. A new
	// one starts with a single partition, or the group would begin to forward before its rows are in place.
	m.Forwarded.Partitions, m.Forwarded.CoPartition = 1, ""
	if _, err := client.PrepareTopics(ctx, m.adm, []client.TopicSpec{m.Forwarded}); err != nil {
		return nil, err
	}
	if err := m.grow(ctx, m.n, m.Table); err != nil {
		return nil, err
	}
	if err := m.awaitMembers(ctx); err != nil {
		return nil, err
	}
	r := &Result{From: from, To: m.n}
	m.Say("moving rows of %s from %d to %d partitions", m.Table, from, m.n)
	if err = m.move(ctx, r); err != nil {
		return nil, fmt.Errorf("%w; no data is lost: run `%s` again", err, client.RepartitionCommand)
	}
	m.Say("moved %d rows; verifying", r.Moved)
	if r.After, err = m.digest(ctx); err != nil {
		return nil, fmt.Errorf("%w; no data is lost: run `%s` again", err, client.RepartitionCommand)
	}
	if r.After != r.Before {
		return nil, fmt.Errorf("%s had %s before and has %s now; another program wrote to the table. "+
			"Group %s will not start: "+
			"stop that program and run `%s` again", m.Table, r.Before, r.After, m.Group, client.RepartitionCommand)
	}
	return r, m.grow(ctx, m.n, m.Forwarded.Name)
}

// grow increases each topic to n partitions if it has fewer, and waits until every partition has a leader.
func (m *mover) grow(ctx context.Context, n int32, topics ...string) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	for printed := false; ; {
		have, err := m.adm.ListTopics(kadm.WithAuthorizedOps(ctx), topics...)
		if err == nil {
			err = have.Error()
		}
		if err != nil {
			return fmt.Errorf("list topics: %w", err)
		}
		var small, waiting []string
		for _, topic := range topics {
			ps := have[topic].Partitions
			if int32(len(ps)) < n {
				small = append(small, topic)
			}
			for _, p := range ps {
				if p.Leader < 0 {
					waiting = append(waiting, fmt.Sprintf("%s/%d", topic, p.Partition))
				}
			}
		}
		if len(small)+len(waiting) == 0 {
			return nil
		}
		if len(small) > 0 && !printed {
			printed = true
			m.Say("increasing %s to %d partitions", strings.Join(small, ", "), n)
			if err := client.GrowTopics(ctx, m.adm, int(n), small...); err != nil {
				return err
			}
		}
		if !retry.Pause(ctx, pollEvery/5) {
			return fmt.Errorf("partitions without a leader after %v: %s; check that all brokers are up",
				settleTimeout, strings.Join(append(waiting, small...), ", "))
		}
	}
}

// awaitMembers waits until the group has no members. Instances leave on their own when they notice that their table
// has grown.
func (m *mover) awaitMembers(ctx context.Context) error {
	deadline := time.Now().Add(leaveTimeout)
	for printed := ""; ; {
		groups, err := m.adm.DescribeGroups(ctx, m.Group)
		if err == nil {
			err = groups[m.Group].Err
		}
		if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
			return fmt.Errorf("describe group %s: %w", m.Group, err)
		}
		var names []string
		for _, member := range groups[m.Group].Members {
			names = append(names, fmt.Sprintf("%s (%s)", client.InstanceOf(&member), strings.TrimPrefix(member.ClientHost, "/")))
		}
		if len(names) == 0 {
			return nil
		}
		slices.Sort(names)
		now := strings.Join(names, ", ")
		if time.Now().After(deadline) {
			return fmt.Errorf("group %s still has members after %v: %s; nothing was moved. Stop them and run `%s` again",
				m.Group, leaveTimeout, now, client.RepartitionCommand)
		}
		if now != printed {
			printed = now
			m.Say("waiting for these instances to leave group %s: %s", m.Group, now)
		}
		if !retry.Pause(ctx, pollEvery) {
			return ctx.Err()
		}
	}
}

// spans waits until the table has no open transactions, and returns the offset range of each non-empty partition.
func (m *mover) spans(ctx context.Context) (map[int32]client.Span, error) {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	for {
		starts, committed, err := client.Bounds(ctx, m.adm, m.Table)
		var ends kadm.ListedOffsets
		if err == nil {
			if ends, err = m.adm.ListEndOffsets(ctx, m.Table); err == nil {
				err = ends.Error()
			}
		}
		if err != nil {
			return nil, fmt.Errorf("list offsets of %s: %w", m.Table, err)
		}
		spans, open := map[int32]client.Span{}, -1
		for p, end := range ends[m.Table] {
			if committed[m.Table][p].Offset < end.Offset {
				open = int(p)
			}
			if start := starts[m.Table][p].Offset; start < end.Offset {
				spans[p] = client.Span{From: start, To: end.Offset}
			}
		}
		if open < 0 {
			return spans, nil
		}
		if !retry.Pause(ctx, pollEvery) {
			return nil, fmt.Errorf("a transaction has been open in partition %d of %s for %v; "+
				"find it with `kafka-transactions.sh find-hanging` and end it with `abort`",
				open, m.Table, settleTimeout)
		}
	}
}

// read calls fn for every committed record in spans. It fails if no record arrives for readTimeout.
func (m *mover) read(ctx context.Context, spans map[int32]client.Span, fn func(*kgo.Record) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silent := fmt.Errorf("reading %s: no record for %v", m.Table, readTimeout)
	alarm := time.AfterFunc(readTimeout, func() { cancel(silent) })
	defer alarm.Stop()
	err := client.EachRecord(ctx, m.Kafka, m.Table, spans, func(r *kgo.Record) error {
		defer alarm.Reset(readTimeout)
		return fn(r)
	})
	if err != nil && errors.Is(context.Cause(ctx), silent) {
		return silent
	}
	return err
}

// withStableSpans calls f with the table's offset ranges, and retries if the table was compacted in the meantime.
func (m *mover) withStableSpans(ctx context.Context, f func(spans map[int32]client.Span) error) error {
	for attempt := 1; ; attempt++ {
		spans, err := m.spans(ctx)
		if err != nil {
			return err
		}
		if err = f(spans); err == nil {
			err = m.checkNotCompacted(ctx, spans)
		}
		if !errors.Is(err, errCompacted) || attempt == readAttempts {
			return err
		}
	}
}

// checkNotCompacted returns errCompacted if any record in spans has been deleted.
func (m *mover) checkNotCompacted(ctx context.Context, spans map[int32]client.Span) error {
	starts, err := m.adm.ListStartOffsets(ctx, m.Table)
	if err == nil {
		err = starts.Error()
	}
	if err != nil {
		return fmt.Errorf("list offsets of %s: %w", m.Table, err)
	}
	for p, s := range spans {
		if starts[m.Table][p].Offset > s.From {
			return errCompacted
		}
	}
	return nil
}

// table scans the table. For each partition, it returns the marks row and the offset of each key's latest record.
func (m *mover) table(
	ctx context.Context, spans map[int32]client.Span,
) (map[int32]rowIndex, map[int32]*table.Marks, error) {
	indexes, marks := map[int32]rowIndex{}, map[int32]*table.Marks{}
	m.fills, m.undos, m.pages = map[int32][]byte{}, map[int32][]byte{}, rowIndex{}
	err := m.read(ctx, spans, func(r *kgo.Record) error {
		if key := string(r.Key); !logic.IsReserved(key) || logic.IsShelved(key) {
			if indexes[r.Partition] == nil {
				indexes[r.Partition] = rowIndex{}
			}
			indexes[r.Partition].note(key, r.Value == nil, r.Offset)
			return nil
		} else if key == metric.FillKey {
			m.fills[r.Partition] = r.Value
			return nil
		} else if key == table.UndosKey {
			m.undos[r.Partition] = r.Value
			return nil
		} else if outputs.IsPageKey(key) {
			m.pages.note(fmt.Sprint(key, "@", r.Partition), r.Value == nil, r.Offset)
			return nil
		} else if key != engine.MarksKey || r.Value == nil {
			return nil
		}
		row := new(table.Marks)
		if err := row.UnmarshalVT(r.Value); err != nil {
			return fmt.Errorf("marks row of partition %d: %w", r.Partition, err)
		}
		marks[r.Partition] = row
		return nil
	})
	return indexes, marks, err
}

// eachRow calls fn for every live row in spans. It doesn't visit rows that fn itself writes.
func (m *mover) eachRow(
	ctx context.Context, spans map[int32]client.Span, indexes map[int32]rowIndex, fn func(r *kgo.Record) error,
) error {
	return m.read(ctx, spans, func(r *kgo.Record) error {
		if at, ok := indexes[r.Partition][string(r.Key)]; ok && at == r.Offset {
			return fn(r)
		}
		return nil
	})
}

// move moves each row to its key's partition, and records the counts in r.
func (m *mover) move(ctx context.Context, r *Result) error {
	if _, _, err := m.cl.ProducerID(ctx); err != nil { // aborts any transaction left by an earlier run
		return fmt.Errorf("start transactional producer: %w", err)
	}
	return m.withStableSpans(ctx, func(spans map[int32]client.Span) error { return m.moveSpans(ctx, spans, r) })
}

func (m *mover) moveSpans(ctx context.Context, spans map[int32]client.Span, r *Result) error {
	r.Before, r.Stayed = Digest{}, 0 // a retry also visits the rows that were already moved
	indexes, marks, err := m.table(ctx, spans)
	if err == nil {
		err = m.checkNotCompacted(ctx, spans) // a missed marks row would be overwritten
	}
	if err != nil {
		return err
	}
	fill, err := mergeFills(m.fills, len(marks))
	if err != nil {
		return err
	}
	b := &batch{m: m}
	if err := m.spreadUndos(ctx, b, marks); err != nil {
		return errors.Join(err, b.end(ctx, false))
	}
	err = m.eachRow(ctx, spans, indexes, func(rec *kgo.Record) error {
		to, as, err := m.Rows.settle(string(rec.Key), rec.Value, rec.Partition, m.n)
		if err != nil {
			return err
		}
		r.Before.add(string(rec.Key), as)
		if !claim(indexes, string(rec.Key), rec.Partition, to.to) {
			if to.to != rec.Partition {
				r.Stayed++
			}
			return nil
		}
		r.Moved++
		return b.add(ctx, &kgo.Record{Topic: m.Table, Partition: to.to, Key: rec.Key, Value: to.row},
			&kgo.Record{Topic: m.Table, Partition: rec.Partition, Key: rec.Key})
	})
	if err == nil {
		err = m.markNew(ctx, b, marks, fill)
	}
	return errors.Join(err, b.end(ctx, err == nil))
}

// markNew initializes each partition that has no marks row, by writing a marks row and a metric backfill row.
func (m *mover) markNew(ctx context.Context, b *batch, marks map[int32]*table.Marks, fill []byte) error {
	if len(marks) == 0 {
		return nil // the group has never run
	}
	var old []*table.Marks
	for _, p := range marks {
		old = append(old, p)
	}
	var sources kadm.TopicDetails
	var err error
	if len(m.Sources) > 0 { // an empty list would return all topics
		sources, err = m.adm.ListTopics(kadm.WithAuthorizedOps(ctx), m.Sources...)
	}
	if err == nil {
		err = sources.Error()
	}
	if err != nil {
		return fmt.Errorf("list topics: %w", err)
	}
	var inputs []*table.Position
	for _, t := range sources.Sorted() {
		p := &table.Position{Topic: t.Topic}
		if t.ID != (kadm.TopicID{}) {
			p.TopicId = t.ID[:]
		}
		inputs = append(inputs, p)
	}
	for p := range m.n {
		if marks[p] != nil {
			continue
		}
		row, err := initialMarks(old, inheritPositions(old, inputs, p)).MarshalVT()
		if err != nil {
			return err
		}
		if err := b.add(ctx, &kgo.Record{Topic: m.Table, Partition: p, Key: []byte(engine.MarksKey), Value: row}); err != nil {
			return err
		}
		if fill == nil {
			continue
		}
		if err := b.add(ctx, &kgo.Record{Topic: m.Table, Partition: p, Key: []byte(metric.FillKey), Value: fill}); err != nil {
			return err
		}
	}
	return nil
}

// digest computes the checksum of the table's current rows.
func (m *mover) digest(ctx context.Context) (d Digest, err error) {
	err = m.withStableSpans(ctx, func(spans map[int32]client.Span) error {
		d = Digest{}
		indexes, _, err := m.table(ctx, spans)
		if err != nil {
			return err
		}
		return m.eachRow(ctx, spans, indexes, func(r *kgo.Record) error {
			_, as, err := m.Rows.settle(string(r.Key), r.Value, r.Partition, m.n)
			d.add(string(r.Key), as)
			return err
		})
	})
	return d, err
}

// batch groups moved rows into transactions.
type batch struct {
	m      *mover
	open   bool
	rows   int
	bytes  int
	failed atomic.Pointer[error] // the first produce error
}

// add produces records that must be in the same transaction, and commits once the batch is full.
func (b *batch) add(ctx context.Context, records ...*kgo.Record) error {
	if !b.open {
		if err := b.m.cl.BeginTransaction(); err != nil {
			return fmt.Errorf("begin a transaction: %w", err)
		}
		b.open = true
	}
	for _, r := range records {
		b.m.produced.Add(r.Topic)
		b.m.cl.Produce(ctx, r, func(r *kgo.Record, err error) {
			if err != nil {
				b.failed.CompareAndSwap(nil, &err)
			}
		})
		b.bytes += len(r.Key) + len(r.Value)
	}
	if b.rows++; b.rows < batchRows && b.bytes < batchBytes {
		return nil
	}
	return b.end(ctx, true)
}

// end commits or aborts the open transaction, if there is one.
func (b *batch) end(ctx context.Context, commit bool) error {
	if !b.open {
		return nil
	}
	b.open, b.rows, b.bytes = false, 0, 0
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), settleTimeout) // finish even after Ctrl-C
	defer cancel()
	var err error
	if commit {
		if err = b.m.cl.Flush(ctx); err == nil {
			err = b.m.produced.Wait(ctx, b.m.cl)
		}
		if failed := b.failed.Load(); err == nil && failed != nil {
			err = *failed
		}
		if err == nil {
			err = b.m.cl.EndTransaction(ctx, kgo.TryCommit)
		}
		if err == nil {
			return nil
		}
		err = fmt.Errorf("commit moved rows: %w", err)
	}
	return errors.Join(err, b.m.cl.AbortBufferedRecords(ctx), b.m.cl.EndTransaction(ctx, kgo.TryAbort))
}
