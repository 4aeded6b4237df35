package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
	"weir/topology/metric"
	"weir/topology/retry"
	"weir/views/sink"
)

// Batch sizes and intervals.
const (
	writeEvery          = time.Second // unless there is a backlog; combines an order's successive changes
	maxRecords          = 10_000
	fetchBytes          = 8 << 20
	fetchPartitionBytes = 1 << 20
	checkEvery          = 10 * time.Second
	kafkaTimeout        = 30 * time.Second
	retryDeniedAfter    = 5 * time.Minute
)

// Versions of the row formats. Increase one to rebuild existing rows, for example after adding a column.
const (
	format        = 2
	ordersFormat  = 3
	metricsFormat = 2
)

// follower consumes the tables' topics and writes their rows over one connection.
type follower struct {
	*Sink
	conn      *pgx.Conn
	kafka     *kgo.Client
	set       *metric.Set
	rows      *sink.MetricRows
	content   string // fingerprint of the metric definitions
	positions positions
	known     []sink.Partition
	seenAt    time.Time // when caught-up positions were last refreshed
}

var (
	errNoTables = errors.New("weir's tables do not exist yet; `weir process` creates them")
	errChanged  = errors.New("topics or metrics have changed")
)

// follow writes rows until ctx is cancelled or an error occurs.
func (s *Sink) follow(ctx context.Context, conn *pgx.Conn) error {
	f := &follower{Sink: s, conn: conn, set: s.cfg.Metrics.Load()}
	f.rows = sink.NewMetricRows(f.set)
	var err error
	if f.positions, err = load(ctx, conn, s.topics); err != nil {
		return err
	}
	cl, err := s.cfg.Kafka.Client()
	if err != nil {
		return err
	}
	defer cl.Close()
	adm := kadm.NewClient(cl)
	if f.known, err = f.partitions(ctx, adm); err != nil {
		return err
	}
	if len(f.known) == 0 {
		return errNoTables
	}
	if err := keepAlive(ctx, conn, checkEvery, func(ctx context.Context) error {
		return f.rows.Learn(ctx, s.cfg.Kafka, adm, s.cfg.Names)
	}); err != nil {
		return fmt.Errorf("reading the history of metric definitions: %w", client.Diagnose(s.cfg.Kafka, err))
	}
	from, err := f.start(ctx)
	if err != nil {
		return err
	}
	if err := f.sweep(ctx); err != nil { // finish rereads of empty partitions, and sweeps interrupted by a restart
		return err
	}
	if f.kafka, err = f.consumer(from); err != nil {
		return err
	}
	defer f.kafka.Close()
	s.health.Set(true, "")
	return f.run(ctx, adm)
}

func (f *follower) partitions(ctx context.Context, adm *kadm.Client) (all []sink.Partition, err error) {
	err = withTimeout(ctx, kafkaTimeout, func(ctx context.Context) error {
		all, err = sink.Partitions(ctx, adm, f.topics[:3])
		if err != nil || time.Since(f.deniedAt) < retryDeniedAfter {
			return err
		}
		assessments, err := sink.Partitions(ctx, adm, f.topics[3:])
		if f.isDenied(err) {
			return nil
		}
		all = append(all, assessments...)
		return err
	})
	return all, err
}

// isDenied reports whether an error from the topic of assessments means that an ACL is missing. If so, the sink goes
// without that topic for a while.
func (f *follower) isDenied(err error) bool {
	if !errors.Is(err, kerr.TopicAuthorizationFailed) {
		return false
	}
	if f.deniedAt.IsZero() {
		f.log.Warn(sink.AssessmentsDenied)
	}
	f.deniedAt = time.Now()
	return true
}

// start returns the offset at which to resume each partition, and stores the positions of new and reread partitions.
func (f *follower) start(ctx context.Context) (map[string]map[int32]kgo.Offset, error) {
	var err error
	if f.content, err = f.rows.Fingerprint(); err != nil {
		return nil, err
	}
	from := map[string]map[int32]kgo.Offset{}
	var reset []sink.Position
	for _, p := range f.known {
		content := strconv.Itoa(format)
		switch p.Topic {
		case f.topics[0]:
			content = strconv.Itoa(ordersFormat)
		case f.topics[1]:
			content = strconv.Itoa(metricsFormat) + " " + f.content
		}
		at := topicPartition{p.Topic, p.Partition}
		next, why := sink.Continue(f.positions[at], p, content, time.Now())
		if why != "" {
			f.health.Refills.Inc()
			f.log.Warn("rereading table from the beginning; keeping its rows meanwhile", "topic", p.Topic, "partition",
				p.Partition, "reason", why)
		}
		if why != "" || f.positions[at] == nil {
			reset = append(reset, next)
		}
		f.positions[at] = &next
		if from[p.Topic] == nil {
			from[p.Topic] = map[int32]kgo.Offset{}
		}
		from[p.Topic][p.Partition] = kgo.NewOffset().At(next.Next)
	}
	return from, begin(ctx, f.conn, reset)
}

func (f *follower) consumer(from map[string]map[int32]kgo.Offset) (*kgo.Client, error) {
	return f.cfg.Kafka.Client(kgo.ConsumePartitions(from), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.KeepControlRecords(),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.FetchMaxBytes(fetchBytes),
		kgo.FetchMaxPartitionBytes(fetchPartitionBytes),
		kgo.MaxConcurrentFetches(2))
}

func (f *follower) run(ctx context.Context, adm *kadm.Client) error {
	var checked time.Time
	for ctx.Err() == nil {
		if time.Since(checked) > checkEvery {
			if err := f.check(ctx, adm); err != nil {
				return err
			}
			checked = time.Now()
		}
		started := time.Now()
		records, err := f.poll(ctx)
		if err != nil {
			return err
		}
		if len(records) > 0 {
			if err := f.write(ctx, records); err != nil {
				return err
			}
			if err := f.sweep(ctx); err != nil {
				return err
			}
		}
		if len(records) < maxRecords {
			retry.Pause(ctx, writeEvery-time.Since(started))
		}
	}
	return nil
}

func (f *follower) poll(ctx context.Context) ([]*kgo.Record, error) {
	pollCtx, cancel := context.WithTimeout(ctx, writeEvery)
	defer cancel()
	fetches := f.kafka.PollRecords(pollCtx, maxRecords)
	for _, e := range fetches.Errors() {
		if e.Topic == f.topics[3] && f.isDenied(e.Err) {
			return nil, errChanged
		}
		if pollCtx.Err() == nil && (!kerr.IsRetriable(e.Err) || client.TopicGone(e.Err)) {
			return nil, fmt.Errorf("reading %s: %w", e.Topic, client.Diagnose(f.cfg.Kafka, e.Err))
		}
	}
	return fetches.Records(), nil
}

// write stores the records' rows and offsets in one transaction.
func (f *follower) write(ctx context.Context, records []*kgo.Record) error {
	steps := f.steps(records)
	b := f.batch(records)
	rows := 0
	err := withTimeout(ctx, writeTimeout, func(ctx context.Context) error {
		return pgx.BeginFunc(ctx, f.conn, func(tx pgx.Tx) error {
			if err := move(ctx, tx, steps); err != nil {
				return err
			}
			metrics, err := f.metricRows(ctx, tx, b.cells)
			if err != nil {
				return err
			}
			for _, c := range []*changes{b.orders, b.earlier, metrics, b.alerts, b.decisions, b.assessments} {
				if err := c.write(ctx, tx); err != nil {
					return err
				}
				rows += len(c.rows)
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	for _, s := range steps {
		p := f.positions[s.topicPartition]
		p.Next, p.SeenAt = s.to, s.seen
	}
	f.health.Records.Add(float64(len(records)))
	f.health.Rows.Add(float64(rows))
	f.health.Written.SetToCurrentTime()
	return nil
}

// steps returns the range of offsets that the records cover in each partition.
func (f *follower) steps(records []*kgo.Record) (steps []step) {
	index := map[topicPartition]int{}
	for _, r := range records {
		at := topicPartition{r.Topic, r.Partition}
		i, known := index[at]
		if !known {
			i = len(steps)
			index[at], steps = i, append(steps, step{topicPartition: at, from: f.positions[at].Next})
		}
		steps[i].to, steps[i].seen = r.Offset+1, r.Timestamp
	}
	return steps
}

// sweep deletes the stale rows of every partition that has been fully reread.
func (f *follower) sweep(ctx context.Context) error {
	for at, p := range f.positions {
		if !p.Refilled() {
			continue
		}
		all := int64(0)
		for _, table := range f.tablesOf(at.topic) {
			deleted, err := sweep(ctx, f.conn, table, at.partition, "source_generation", p.Generation)
			if err != nil {
				return err
			}
			all += deleted
		}
		if err := withTimeout(ctx, writeTimeout, func(ctx context.Context) error {
			_, err := f.conn.Exec(ctx,
				"UPDATE weir_positions SET refilling = false WHERE topic = $1 AND partition = $2", at.topic, at.partition)
			return err
		}); err != nil {
			return err
		}
		p.Refilling = false
		f.log.Info("finished rereading table", "topic", at.topic, "partition", at.partition, "rows_deleted", all)
	}
	return nil
}

func (f *follower) tablesOf(topic string) []string {
	switch topic {
	case f.topics[0]:
		return []string{sink.Orders.Name}
	case f.topics[1]:
		return []string{sink.Metrics.Name, "weir_metric_parts"}
	case f.topics[3]:
		return []string{sink.Assessments.Name}
	}
	return []string{sink.Alerts.Name, sink.Decisions.Name}
}

// expire deletes the assessments that Kafka has deleted because of their age.
func (f *follower) expire(ctx context.Context, partitions []sink.Partition) error {
	for _, p := range partitions {
		if p.Topic != f.topics[3] {
			continue
		}
		if _, err := sweep(ctx, f.conn, sink.Assessments.Name, p.Partition, sourceOffset, p.Start); err != nil {
			return err
		}
	}
	return nil
}

// check updates the lag metric and the positions of caught-up partitions. It returns errChanged if topics or metrics
// have changed, so that follow is restarted.
func (f *follower) check(ctx context.Context, adm *kadm.Client) error {
	now := time.Now()
	current, err := f.partitions(ctx, adm)
	if err != nil {
		return err
	}
	content, err := f.rows.Fingerprint()
	if err != nil {
		return err
	}
	same := slices.EqualFunc(current, f.known, func(a, b sink.Partition) bool {
		return a.Topic == b.Topic && a.Partition == b.Partition && a.TopicID == b.TopicID
	})
	if !same || f.cfg.Metrics.Load() != f.set || content != f.content {
		return errChanged
	}
	behind := int64(0)
	var complete []step
	for _, p := range current {
		at := topicPartition{p.Topic, p.Partition}
		lag := p.End - f.positions[at].Next
		if behind += max(lag, 0); lag <= 0 {
			complete = append(complete, step{at, f.positions[at].Next, f.positions[at].Next, now})
		}
	}
	f.health.Lag.Set(float64(behind))
	if now.Sub(f.seenAt) < time.Minute { // once a minute is often enough for delete.retention.ms
		return withTimeout(ctx, connectTimeout, f.conn.Ping)
	}
	f.seenAt = now
	if err := f.expire(ctx, current); err != nil {
		return err
	}
	return withTimeout(ctx, writeTimeout, func(ctx context.Context) error {
		return pgx.BeginFunc(ctx, f.conn, func(tx pgx.Tx) error { return move(ctx, tx, complete) })
	})
}
