package pipeline

import (
	"context"

	"weir/views/route"
)

// features is the list of a view server's features. Add a new one at its end; api.Deps has those that programs can also
// assemble without this package.
func (w *wiring) features(server *route.Server) []route.Feature {
	w.serveMail()
	return append(w.served.Features(server),
		background("case events", w.caseEvents()),
		background("digests", w.digests()),
		background("weekly learning", w.weeklyLearning()),
	)
}

// background returns a feature that has only a task.
func background(name string, run func(context.Context) error) route.Feature {
	return route.Feature{Name: name, Tasks: []route.Task{{Name: name, Run: run}}}
}
