package learning

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/views/dataset"
	"weir/views/internal/derived"
	"weir/views/jobs"
	"weir/views/panics"
	"weir/views/query"
	"weir/views/suggest"
	"weir/views/train"
)

// The kinds of jobs.
const (
	Suggest = "suggest"
	Train   = "train"
)

const maxTime = 30 * time.Minute

var errTimeLimit = errors.New("stopped after 30 minutes; run `weir rules suggest` or `weir model train`, which have " +
	"no time limit")

// Service runs one job at a time, because each needs the features of all orders in memory.
type Service struct {
	*jobs.Pool[Work]
	// Budget is shared with the server's other background work. It is optional, and must be set before the first job.
	Budget *derived.Budget

	orders   dataset.Source
	maturity time.Duration
}

// New returns a service that learns from the given orders. A maturity of 0 is estimated. Close it after use.
func New(orders dataset.Source, maturity time.Duration, log *slog.Logger) *Service {
	return &Service{Pool: jobs.NewPool[Work](panics.Learning, 1, log), orders: orders, maturity: maturity}
}

// Request says what to learn.
type Request struct {
	Kind     string
	Periods  dataset.Periods
	Model    string // the model's name; "" for the default
	Book     rulebook.Book
	Exchange query.Exchange
}

// Work is the progress of a job, and its result once it is done.
type Work struct {
	Kind        string
	Step        string
	Done, Total int64
	Revision    int64
	Base        *rule.Document // the rules of that revision
	Suggestions *suggest.Suggestions
	Training    *train.Training
}

// File returns the rules file of the result, or "" if it offers nothing. The ids select among suggested rules.
func (w *Work) File(ids ...string) (string, error) {
	switch {
	case w.Suggestions != nil:
		return w.Suggestions.File(ids...)
	case w.Training != nil:
		return w.Training.YAML, nil
	}
	return "", nil
}

// Learn starts a job. It returns jobs.ErrBusy while another one runs.
func (s *Service) Learn(r Request) (jobs.Job[Work], error) {
	base, err := r.Book.Parse()
	if err != nil {
		return jobs.Job[Work]{}, err
	}
	work := Work{Kind: r.Kind, Step: "starting", Revision: r.Book.Revision, Base: base}
	return s.Start("", 1, work, func(ctx context.Context, update func(func(*Work))) error {
		ctx, cancel := context.WithTimeout(ctx, maxTime)
		defer cancel()
		err := s.run(ctx, r, base, update)
		if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return errTimeLimit
		}
		return err
	})
}

func (s *Service) run(ctx context.Context, r Request, base *rule.Document, update func(func(*Work))) error {
	pacer := s.Budget.Pacer()
	progress := func(step string, done, total int64) {
		update(func(w *Work) { w.Step, w.Done, w.Total = step, done, total })
		pacer.Step(ctx)
	}
	table, err := dataset.Build(ctx, s.orders, dataset.Options{Current: base, Maturity: s.maturity,
		Exchange: r.Exchange, Progress: progress})
	if err != nil {
		return err
	}
	split, err := table.Split(r.Periods)
	if err != nil {
		return err
	}
	if r.Kind == Train {
		result, err := train.Run(ctx, table, split, train.Options{Name: r.Model, Current: base, Progress: progress})
		if err == nil {
			update(func(w *Work) { w.Training = result })
		}
		return err
	}
	result, err := suggest.Run(ctx, table, split, suggest.Options{Current: base, Progress: progress})
	if err == nil {
		update(func(w *Work) { w.Suggestions = result })
	}
	return err
}
