package tables

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lovoo/goka"

	"weir/configs"
	"weir/internal/domain/metric"
	rows "weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/lib/retry"
	"weir/internal/lib/tasks"
	"weir/topology"
	"weir/topology/client"
	"weir/topology/engine"
	"weir/topology/tracing"
	"weir/views/query"
	"weir/views/tables/peers"
)

// Deps is what a view is opened with.
type Deps struct {
	Brokers []string
	Names   topology.Names // of this installation's tables
	// Options are the engine's for a table of so many partitions: consumer, storage, topic manager, hasher. They may have
	// to wait for the table's group. end is called after the view.
	Options func(ctx context.Context, table string, partitions int) (options []goka.ViewOption, end func())
	// Copies are the tables' open partitions, as Options keep them.
	Copies *engine.Copies
	// Count is how many partitions a table's topic has, 0 if there is none; nil: all tables exist and never grow. An installation may
	// do without the groups for fraud, and then without their tables.
	Count func(ctx context.Context, table string) (int, error)
	// Aliases is that there is a group aliases.
	Aliases bool
	// Entity reads rows of weir-entities-table; nil: entities are not shown.
	Entity EntityReader
	// Tracer continues traces of orders; nil: there are none.
	Tracer *tracing.Tracer
	Logger *slog.Logger // nil: silent
	// Kafka and FactsDir are needed by Facts.Run.
	Kafka    client.Config
	FactsDir string
	// Peers, if set, fills an empty store of facts from another view server, and offers this one's to others.
	Peers *peers.Peers
	// With a URL in ClickHouse, the facts are read from there, and Facts.Run deletes FactsDir.
	ClickHouse configs.ClickHouse
}

// view is one table's copy: the goka view, what it has told about itself, and who listens.
type view struct {
	table string
	deps  Deps
	log   *slog.Logger
	// optional: the table may be missing. Then the server is ready without it.
	optional bool
	before   []*view // tables of the groups whose output this table's group reads
	aliases  *view   // of the orders and metrics tables, if events can wait there for their order
	recounts bool    // a rebuild fills the table from the stored orders

	mu   sync.RWMutex // held for reading while the goka view is read: it closes its storage only when nobody does
	goka *goka.View

	listener atomic.Pointer[query.Listener]
	toFacts  chan struct{} // signalled when rows change; nil except for orders
	toUndos  chan struct{} // signalled when the undone imports may have changed
	feeds    feeds
	followed followedRecords // for the store of facts
	runs     atomic.Int64    // how often the view has stopped, as it does when its topic is replaced

	arriving    sync.Map     // partition → *arriving
	visible     sync.Map     // partition → offset after the last transaction that readers see
	proofs      sync.Map     // partition → client.Proof of the last record that was received
	asOf        atomic.Int64 // Unix ms of the newest record that readers see
	changes     atomic.Int64 // transactions that readers see
	rowChanges  atomic.Int64 // those of them that wrote or deleted rows
	liveRows    atomic.Int64 // rows in transactions that arrived within liveWithin
	written     atomic.Int64 // see WrittenRows
	openedAt    atomic.Int64 // Unix ms; earlier records only fill the copy
	caughtUpAt  atomic.Int64 // Unix ms: everything sent until then is here; 0 while unknown
	waiting     atomic.Int64 // records that the groups before the table have not read yet
	marksMoved  atomic.Bool
	definedAnew atomic.Bool  // the rows with what metrics have been changed
	undoneAt    atomic.Int64 // Unix ms; see query.Progress.UndoneAt
	damaged     damagedRows
	pollMu      sync.Mutex // taken before mu
	marksMu     sync.Mutex // held while marks that moved are read: whoever asks meanwhile waits for them. Before progressMu and mu.

	waitingSince atomic.Int64 // Unix ms: stands in for caughtUpAt until that is known; 0 until it is measured

	progressMu  sync.Mutex
	partitions  []PartitionState
	unreachable int     // partitions of a remote table, when they were last looked at
	ends        []int64 // of the table's topic, as NoteEnds was told last
	watermark   event.UnixMilli
	newest      event.UnixMilli
	counters    map[string]int64
	hasMarks    bool
	rebuiltAt   event.UnixMilli
	olderUntil  event.UnixMilli
	missed      int64 // of counters
	definitions *metric.History
	fills       []*rows.MetricFill // of the table of orders
	imports     *rows.Imports      // likewise, of all partitions together; never modified
	failure     error              // why the view is not running
	missing     bool               // there is no such table
}

const lookEvery = 250 * time.Millisecond

func newView(table string, deps Deps) *view {
	if deps.Logger == nil {
		deps.Logger = slog.New(slog.DiscardHandler)
	}
	return &view{table: table, deps: deps, log: deps.Logger.With("table", table), toUndos: make(chan struct{}, 1)}
}

// Subscribe makes l hear of every change from now on. There is one listener: the live hub.
func (v *view) Subscribe(l query.Listener) { v.listener.Store(&l) }

func (v *view) listen() (query.Listener, bool) {
	p := v.listener.Load()
	if p == nil {
		return nil, false
	}
	return *p, true
}

// run keeps the copy until ctx ends. A table that is not there yet is waited for; a view that fails is built anew.
func (v *view) run(ctx context.Context) error {
	defer v.fail(errors.New("the view has stopped")) // not ready until it runs again
	pauses := retry.Doubling(200*time.Millisecond, 5*time.Second)
	retry.Restart(ctx, pauses, v.runOnce, func(err error, pause time.Duration) {
		switch news := v.fail(err); {
		case errors.Is(err, errGrown):
			v.log.Info("table has more partitions now; reopening its copy")
		case errors.Is(err, engine.ErrTableClosed):
			v.log.Info("the group in this process has closed its table; reopening the view")
		case !v.Missing():
			v.log.Warn("view stopped; restarting", "in", pause, "error", err)
		case news:
			v.log.Info("table does not exist yet; waiting for it", "why", err)
		}
	})
	return nil
}

func (v *view) runOnce(ctx context.Context) (err error) {
	n, err := v.count(ctx)
	if err != nil {
		return err
	}
	v.followed.take(false) // this run might not resume where the last one stopped
	options, end := v.deps.Options(ctx, v.table, n)
	defer end()
	v.openedAt.Store(time.Now().UnixMilli())
	g, err := goka.NewView(v.deps.Brokers, goka.Table(v.table), rawCodec{}, append(options, goka.WithViewCallback(v.update))...)
	if err != nil {
		return fmt.Errorf("opening the view of %s: %w", v.table, err)
	}
	if n == 0 { // the table was made a moment ago
		if n, err = v.count(ctx); err != nil {
			return err
		}
	}
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan error, 1)
	go func() { ended <- g.Run(running); close(ended) }()
	v.mu.Lock()
	v.goka = g
	v.mu.Unlock()
	v.marksMoved.Store(true)
	v.definedAnew.Store(true)
	defer v.visible.Clear()
	defer v.proofs.Clear()
	defer func() { // also after a panic, so that the next run can open the copy
		v.detach() // waits for readers, before goka closes the storage under them
		stop()
		err = errors.Join(err, <-ended)
	}()

	reopen := make(chan error, 1)
	go v.watchCount(running, n, reopen)
	tick := time.NewTimer(lookEvery)
	defer tick.Stop()
	for {
		select {
		case err := <-ended:
			if err == nil {
				err = errors.New("the view stopped unexpectedly")
			}
			return err
		case <-ctx.Done():
			return nil
		case why := <-reopen:
			return why
		case <-tick.C:
			if err := v.copyFailure(); err != nil {
				v.fail(err) // not ready from now on
				return fmt.Errorf("the local copy failed: %w", err)
			}
			v.poll(ctx)
			v.look()
			if ok, _ := v.recovered(); ok {
				tick.Reset(retry.UntilTick()) // less often: in a quiet shop, nothing costs more than goka's answer
			} else {
				tick.Reset(lookEvery)
			}
		}
	}
}

func (v *view) detach() {
	v.mu.Lock()
	v.goka = nil
	v.mu.Unlock()
	v.runs.Add(1)
	tasks.Wake(v.toFacts)
	v.feeds.note(0, nil, true)
	if l, ok := v.listen(); ok {
		l.Resync()
	}
}

// fail notes why the view does not run, and tells whether that is worth telling: that a table is missing is, once.
func (v *view) fail(err error) (news bool) {
	v.progressMu.Lock()
	v.failure = err
	was := v.missing
	v.missing = errors.Is(err, errMissing)
	news = !v.missing || !was
	for i := range v.partitions {
		v.partitions[i].Recovered = false
	}
	v.progressMu.Unlock()
	if l, ok := v.listen(); ok {
		l.ProgressChanged()
	}
	return news
}

// rawCodec leaves rows as they are: readers decode what they need.
type rawCodec struct{}

func (rawCodec) Encode(any) ([]byte, error)      { return nil, errors.New("views are read-only") }
func (rawCodec) Decode(data []byte) (any, error) { return data, nil }
