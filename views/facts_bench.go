package views

import (
	"context"
	"io"
	"time"

	"weir/internal/figures/facts/benchmark"
)

// BenchFacts runs `weir bench --config questions` in dir, and prints its table. The function cpu returns the process's
// CPU time.
func BenchFacts(ctx context.Context, dir string, orders int, cpu func() time.Duration, out io.Writer) error {
	return benchmark.Run(ctx, dir, orders, cpu, out)
}
