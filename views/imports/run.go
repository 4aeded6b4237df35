package imports

import (
	"context"
	"errors"
	"fmt"
	"time"

	"weir/topology/retry"
)

// ErrDemo means that the destination has the demo shop's data.
var ErrDemo = errors.New("this weir has the demo shop's data, which must not mix with yours")

const (
	batchEvents = 2000
	batchBytes  = 2 << 20
	maxLag      = 50_000 // records; sending pauses above it, so that live events don't queue behind the history
	pollEvery   = 200 * time.Millisecond
	stalledFor  = 2 * time.Minute
)

// importing holds the state of one call of Run.
type importing struct {
	*Understanding
	to       Destination
	report   *Report
	progress func(Progress)
}

// Run sends what Understand found, waits until it is counted, and compares. It fails if a question is open. The
// progress callback may be nil.
func Run(ctx context.Context, u *Understanding, to Destination, progress func(Progress)) (*Report, error) {
	if err := u.Obstacle(); err != nil {
		return nil, err
	}
	if progress == nil {
		progress = func(Progress) {}
	}
	im := &importing{Understanding: u, to: to, report: u.Preview.clone(), progress: progress}
	before, err := im.begin(ctx)
	if err != nil {
		return nil, err
	}
	if err = im.send(ctx); err == nil {
		err = im.compare(ctx, before)
	}
	if err != nil {
		return nil, fmt.Errorf("%w\nthe import may be incomplete; run it again, nothing will be counted twice", err)
	}
	from, until := im.report.days()
	const layout = "2006-01-02T15:04Z" // these are days of UTC, and the dashboard reads a bare date in the shop's zone
	im.report.Page = "/overview?from=" + from.Format(layout) + "&to=" + until.Format(layout)
	return im.report, nil
}

// begin checks that the destination can take the import, and records what it has already.
func (im *importing) begin(ctx context.Context) (*census, error) {
	status, err := im.to.Status(ctx)
	if err != nil {
		return nil, err
	}
	if status.Demo {
		return nil, ErrDemo
	}
	if _, err := im.to.Send(ctx, []byte("[]")); err != nil {
		return nil, err
	}
	before, err := im.count(ctx, nil)
	if err != nil {
		return nil, fmt.Errorf("%w\nthe import has sent nothing; run it again", err)
	}
	return before, nil
}

func (im *importing) send(ctx context.Context) error {
	var batch []byte
	var sent, pending int64
	flush := func() error {
		batch[0] = '['
		refused, err := im.to.Send(ctx, append(batch, ']'))
		if err != nil {
			return err
		}
		for _, r := range refused {
			addReason(&im.report.Differences, "weir refused events: "+r.Reason, r.Fix, r.ID+": "+r.Detail)
		}
		batch, sent, pending = nil, sent+pending, 0 // the destination may still hold the old buffer
		im.progress(Progress{Sending, sent, im.report.Events})
		_, err = im.await(ctx, func(s *Status) bool { return s.LagRecords <= maxLag })
		return err
	}
	im.progress(Progress{Sending, 0, im.report.Events})
	for e, err := range im.allEvents(ctx) {
		if err != nil {
			return err
		}
		batch = append(append(batch, ','), e...)
		if pending++; pending == batchEvents || len(batch) >= batchBytes {
			if err := flush(); err != nil {
				return err
			}
		}
	}
	if pending == 0 {
		return ctx.Err()
	}
	return flush()
}

// settle waits until weir has counted everything that was sent so far.
func (im *importing) settle(ctx context.Context) (*Status, error) {
	var since time.Time
	return im.await(ctx, func(s *Status) bool {
		if since.IsZero() {
			since = s.Time
		}
		return s.CaughtUpAt != nil && s.CaughtUpAt.After(since)
	})
}

// await polls the status until it satisfies the condition. It fails if weir stops making progress.
func (im *importing) await(ctx context.Context, isDone func(*Status) bool) (*Status, error) {
	var lag int64
	for moved := time.Now(); ; {
		s, err := im.to.Status(ctx)
		switch {
		case err != nil || isDone(s):
			return s, err
		case s.LagRecords < lag:
			moved = time.Now()
		case time.Since(moved) > stalledFor:
			return nil, fmt.Errorf("weir hasn't counted anything for %v; check that its processors are running "+
				"(weir doctor)", stalledFor)
		}
		if lag = s.LagRecords; !retry.Pause(ctx, pollEvery) {
			return nil, ctx.Err()
		}
	}
}
