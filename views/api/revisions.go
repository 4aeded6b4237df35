package api

import (
	"weir/internal/figures/definitions"
	"weir/topology/rulebook"
)

// RevisionsPath returns the path that lists and adds the revisions of the rules, metrics or monitors.
func RevisionsPath(of rulebook.Subject) string { return definitions.RevisionsPath(of) }
