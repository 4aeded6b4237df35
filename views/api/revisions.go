package api

import (
	"weir/topology/rulebook"
	"weir/views/internal/definitions"
)

// RevisionsPath returns the path that lists and adds the revisions of the rules, metrics or monitors.
func RevisionsPath(of rulebook.Subject) string { return definitions.RevisionsPath(of) }
