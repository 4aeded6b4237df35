package rules

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"sync"
	"time"

	"weir/configs"
	"weir/topology/rule"
	"weir/views/api"
	"weir/views/backtest"
	"weir/views/panics"
)

var _ api.Backtests = (*Backtests)(nil)

// Bounds of what backtests may take of a view server.
const (
	maxBacktests      = 3         // at once: two of the same client leave one to others
	maxBacktestEvents = 5_000_000 // since the time that is reported
	maxBacktestTime   = 15 * time.Minute
	maxBacktestAlerts = 200
	backtestMemory    = 256 << 20 / maxBacktests // of rows, each
	keptBacktests     = 20
	keptBacktestFor   = time.Hour
)

// Backtests runs backtests over the cluster's topics, beside the view server. Close ends them.
type Backtests struct {
	cfg   *configs.Config
	rules *Follower
	log   *slog.Logger
	ctx   context.Context
	end   context.CancelFunc
	done  sync.WaitGroup

	mu   sync.Mutex
	jobs []*backtestJob // oldest first
}

// backtestJob is one of them. Its fields are guarded by Backtests.mu.
type backtestJob struct {
	api.Backtest
	cancel context.CancelFunc
	client string
}

// NewBacktests runs none yet.
func NewBacktests(cfg *configs.Config, rules *Follower, log *slog.Logger) *Backtests {
	b := &Backtests{cfg: cfg, rules: rules, log: log}
	b.ctx, b.end = context.WithCancel(context.Background())
	return b
}

// Close cancels what runs and waits for it.
func (b *Backtests) Close() {
	b.mu.Lock()
	b.end() // none starts any more
	b.mu.Unlock()
	b.done.Wait()
}

// Start implements api.Backtests.
func (b *Backtests) Start(_ context.Context, r api.BacktestRequest) (api.Backtest, error) {
	o, err := BacktestOptions(b.cfg)
	if err != nil {
		return api.Backtest{}, err
	}
	o.MaxEvents, o.MaxTime, o.MaxAlerts, o.MemoryBytes, o.TempDir = maxBacktestEvents, maxBacktestTime, maxBacktestAlerts, backtestMemory, b.cfg.DataDir
	if r.From != nil {
		o.From = *r.From
	}
	if r.To != nil {
		o.To = *r.To
	}
	book, _ := b.rules.InForce()
	current, err := book.Parse()
	if err != nil {
		return api.Backtest{}, err
	}
	if err := compileRequest(&o, current, r); err != nil {
		return api.Backtest{}, err
	}
	o.Set.UseLists(b.rules.lists)
	o.Against.UseLists(b.rules.lists)
	ctx, cancel := context.WithCancel(b.ctx)
	job := &backtestJob{cancel: cancel, client: r.Client}
	job.ID, job.State, job.Started, job.Revision = rand.Text(), "running", time.Now().UTC(), book.Revision
	b.mu.Lock()
	defer b.mu.Unlock()
	switch all, own := b.running(r.Client); {
	case all >= maxBacktests || b.ctx.Err() != nil:
		cancel()
		return api.Backtest{}, api.ErrBusy
	case own >= b.cfg.Serve.BacktestsPerClient:
		cancel()
		return api.Backtest{}, api.ErrBusyClient
	}
	b.forget()
	b.jobs = append(b.jobs, job)
	b.done.Go(func() { b.run(ctx, job, o) })
	return job.Backtest, nil
}

// compileRequest makes the rules that a request is about.
func compileRequest(o *backtest.Options, current *rule.Document, r api.BacktestRequest) (err error) {
	if r.Sweep != nil {
		r.Sweep.Configure(o, time.Now())
		return nil
	}
	tried, over := current, current
	if r.YAML != "" {
		if over, err = rule.Parse(api.SentRules, []byte(r.YAML)); err != nil {
			return err
		}
		tried = current.Merge(over)
	}
	if r.ID != "" {
		if over, err = Only(current, r.ID); err != nil {
			return err
		}
		tried = current.Merge(over)
	}
	over = Tried(over, true)
	if r.Against == "" {
		alone := *tried
		alone.Rules = over.Rules
		tried = &alone
	} else {
		tried = tried.Merge(&rule.Document{Name: api.SentRules, Rules: over.Rules})
		if o.Against, err = rule.Compile(current); err != nil {
			return err
		}
	}
	o.Set, err = rule.Compile(tried)
	return err
}

// run plays a job's events.
func (b *Backtests) run(ctx context.Context, job *backtestJob, o backtest.Options) {
	defer job.cancel()
	var report *backtest.Report
	err := errors.New("internal error; see the server's log") // unless play returns
	panics.Contain(b.log, panics.Backtest, func() { report, err = b.play(ctx, job, o) })
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now().UTC()
	job.Ended = &now
	switch {
	case err != nil && ctx.Err() == nil:
		job.State, job.Problem = "failed", err.Error()
		b.log.Warn("backtest failed", "id", job.ID, "error", err)
	case err != nil || report.Partial == backtest.Cancelled:
		job.State, job.Partial = "cancelled", backtest.Cancelled
	default:
		job.State, job.Partial = "done", report.Partial
	}
	if report != nil {
		job.Events, job.Report = report.Events, report
	}
	b.log.Info("backtest finished", "id", job.ID, "state", job.State, "events", job.Events, "took",
		now.Sub(job.Started).Round(time.Millisecond))
}

func (b *Backtests) play(ctx context.Context, job *backtestJob, o backtest.Options) (*backtest.Report, error) {
	h, err := OpenHistory(ctx, b.cfg, &o)
	if err != nil {
		return nil, err
	}
	defer h.Close()
	b.mu.Lock()
	job.Total = h.Total()
	b.mu.Unlock()
	o.Progress = func(done int64) {
		b.mu.Lock()
		defer b.mu.Unlock()
		job.Events = done
	}
	return backtest.Run(ctx, o)
}

// running counts the jobs that run, and those of a client among them.
func (b *Backtests) running(client string) (all, own int) {
	for _, j := range b.jobs {
		if j.Ended == nil {
			all++
			if j.client == client {
				own++
			}
		}
	}
	return all, own
}

// forget drops jobs that ended long ago, and the oldest of too many.
func (b *Backtests) forget() {
	kept := b.jobs[:0]
	for i, j := range b.jobs {
		if j.Ended == nil || time.Since(*j.Ended) < keptBacktestFor && len(b.jobs)-i < keptBacktests {
			kept = append(kept, j)
		}
	}
	clear(b.jobs[len(kept):])
	b.jobs = kept
}

// Get implements api.Backtests.
func (b *Backtests) Get(id string) (api.Backtest, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.forget()
	for _, j := range b.jobs {
		if j.ID == id {
			return j.Backtest, nil
		}
	}
	return api.Backtest{}, api.ErrNoBacktest
}

// Cancel implements api.Backtests.
func (b *Backtests) Cancel(id string) (api.Backtest, error) {
	job, err := b.Get(id)
	if err != nil {
		return job, err
	}
	b.mu.Lock()
	for _, j := range b.jobs {
		if j.ID == id {
			j.cancel()
		}
	}
	b.mu.Unlock()
	return b.Get(id)
}
