package bench

import (
	"context"
	"errors"
)

// Suite configures a run that measures all performance goals together, so that the ratios between them are valid on any
// machine. The goals assume two cores, shared with the broker and the load generator.
type Suite struct {
	Of      func(workload string) (Options, error)
	Growth  int // size of an extra backlog, as a multiple of W; 1 skips it
	Clients ClientOptions
	Done    func(text string) // called with the result of each measurement
}

// Goals holds the results of a suite.
type Goals struct {
	rows  []goal
	sizes []cost // cost by backlog size
	rates []cost // cost by live event rate

	constants []constant
	ladder    []rung

	// fastestW is the lowest CPU time per event, in µs, that the suite measured for workload W. Noise on a shared
	// machine only adds CPU time, so a slower run would flatter everything that is compared with it.
	fastestW float64
	relative []func(w float64) // callbacks that add the rows that depend on fastestW, once it is final
}

// RunGoals runs all measurements. It returns the results of those that succeeded, and the errors of those that failed.
func RunGoals(ctx context.Context, s Suite) (*Goals, error) {
	g := new(Goals)
	w, err := s.Of("w")
	if err != nil {
		return g, err
	}
	shop, err := s.Of(Shop)
	if err != nil {
		return g, err
	}
	err = errors.Join(
		g.reads(ctx, s),   // first, because Kafka cleans up for minutes after a backlog
		s.profile(ctx, w), // before W, because a freshly started broker is slow
		g.small(ctx, s, w),
	)
	if failed := g.backlog(ctx, s, w); failed != nil {
		return g, errors.Join(err, failed) // the remaining measurements are relative to this one
	}
	for _, measure := range []func() error{
		func() error { return g.large(ctx, s, w) },
		func() error { return g.shop(ctx, s, shop, w) },
		func() error { return g.rekeyed(ctx, s, w) },
		func() error { return g.instances(ctx, s, w) },
		func() error { return g.takeover(ctx, w) },
		func() error { return g.stored(ctx, s, shop) },
		func() error { return g.fleet(ctx, s, shop) },
		func() error { return g.history(ctx, s, shop) }, // doesn't use Kafka, which cleans up before the live streams
		func() error { return g.live(ctx, s, w) },
	} {
		if ctx.Err() != nil {
			break
		}
		err = errors.Join(err, measure())
	}
	for _, add := range g.relative {
		add(g.fastestW)
	}
	return g, err
}
