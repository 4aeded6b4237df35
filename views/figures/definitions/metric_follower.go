package definitions

import (
	"context"
	"log/slog"

	"weir/configs"
	"weir/internal/domain/metric"
	"weir/topology"
	"weir/topology/books"
	"weir/topology/rulebook"
)

var _ Book = (*MetricFollower)(nil)

// OpenMetrics loads the metrics file, which applies until a revision is published. It does not connect to Kafka.
func OpenMetrics(cfg *configs.Config, log *slog.Logger) (*books.Book, error) {
	b, _, err := openMetrics(cfg, log)
	return b, err
}

func openMetrics(cfg *configs.Config, log *slog.Logger) (*books.Book, *metric.Set, error) {
	name, data, err := cfg.MetricsFile()
	if err != nil {
		return nil, nil, err
	}
	d, set, err := metric.LoadDocument(name, data)
	if err == nil {
		err = checkOutputs(cfg, set)
	}
	if err != nil {
		return nil, nil, err
	}
	store := &rulebook.Store{Of: rulebook.Metrics, Kafka: cfg.Kafka, Topic: cfg.Names().In(topology.MetricBook), Logger: log}
	return &books.Book{Store: store, FileName: name, File: books.AsFile(rulebook.KeepMetrics(d, set), name),
		Given: cfg.Metrics.File != "", Check: func(d rulebook.Document) error { return CheckOutputs(cfg, d) },
		Admit: formatGate{cfg}.admit}, set, nil
}

// MetricFollower keeps the compiled metrics up to date with the latest revision.
type MetricFollower struct {
	*books.Follower
	current *metric.Current
}

// FollowMetrics loads the current metrics and returns a Follower for them.
func FollowMetrics(ctx context.Context, cfg *configs.Config, in books.Process) (*MetricFollower, error) {
	book, set, err := openMetrics(cfg, in.Logger)
	if err != nil {
		return nil, err
	}
	f := &MetricFollower{current: metric.NewCurrent(set)}
	f.Follower, err = books.Follow(ctx, book, in, f.use)
	if err == nil && in.RunsGroups {
		err = f.storeOutputs(ctx, in.Logger)
	}
	return f, err
}

// Current returns the holder of the compiled metrics, which is updated on each new revision.
func (f *MetricFollower) Current() *metric.Current { return f.current }

func (f *MetricFollower) use(b rulebook.Book) error {
	set, err := b.CompileMetrics()
	if err == nil {
		f.current.Store(set)
	}
	return err
}
