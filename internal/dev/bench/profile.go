package bench

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"time"
)

// profileFor is the length of a CPU profile. It covers most of the measured part of a backlog.
const profileFor = 5 * time.Second

// noProfile is a closed channel that serves as the result when no profile is taken.
var noProfile = func() <-chan error { c := make(chan error); close(c); return c }()

// profile starts a CPU profile of the child, written to dir as CHILD-PART.pprof, and returns a channel for the result.
// It does nothing if dir is empty.
func (c *child) profile(ctx context.Context, dir, part string) <-chan error {
	if dir == "" {
		return noProfile
	}
	done := make(chan error, 1)
	go func() {
		path := filepath.Join(dir, c.name+"-"+part+".pprof")
		if err := c.writeProfile(ctx, path); err != nil {
			done <- fmt.Errorf("write the CPU profile %s: %w; the measurement must last at least %s",
				path, err, profileFor)
		}
		close(done)
	}()
	return done
}

func (c *child) writeProfile(ctx context.Context, path string) error {
	ctx, cancel := context.WithTimeout(ctx, 3*profileFor)
	defer cancel()
	return WriteFile(path, func(w io.Writer) error {
		return c.get(ctx, fmt.Sprintf("/debug/pprof/profile?seconds=%.0f", profileFor.Seconds()), w)
	})
}
