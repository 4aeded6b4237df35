package api

import (
	"cmp"
	"context"

	"weir/internal/figures/digest/publish"
	"weir/views/panels"
)

// Digests says which digests to publish, and where.
type Digests = publish.Config

// RunDigests publishes digests until ctx ends. It reads the facts as requests do, so that both show the same figures.
func RunDigests(ctx context.Context, deps Deps, cfg Digests) error {
	s := deps.questions(deps.Server())
	boards := cmp.Or(deps.boards, &panels.Routes{}) // without routes, there are no schedules
	return publish.Run(ctx, cfg, &publish.Sources{Catalogue: s.Catalogue, Progress: s.Metrics.Progress,
		Facts: s.OpenReader, Incidents: deps.Incidents.List, Ledger: deps.Ledger, Cases: deps.Cases,
		Schedules: boards.Schedules})
}
