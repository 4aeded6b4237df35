package main

import (
	"cmp"
	"context"
	"io"
	"os"
	"testing"

	"weir/cmd/weir/internal/testkit/lifetest"
	"weir/topology/broker"
	"weir/topology/testkit/tier"
)

// `make life` chooses a longer scenario, and the setup.
func TestLife(t *testing.T) {
	tier.Slow(t)
	longForm(t)
	t.Parallel()
	scenario, setup := cmp.Or(os.Getenv("WEIR_LIFE"), "night"), cmp.Or(os.Getenv("WEIR_LIFE_SETUP"), "stripe")
	lifetest.Play(t, "testdata/life/"+scenario, setup,
		func(ctx context.Context, network broker.Network, log io.Writer, environ, args []string) error {
			root := newRoot(system{out: io.Discard, err: log, environ: environ, virtual: network})
			root.SetArgs(args)
			return root.ExecuteContext(ctx)
		})
}
