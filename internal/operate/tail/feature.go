// Package tail shows the newest events of the source topics, and what each of them has changed.
package tail

import (
	"weir/internal/app/core"
	"weir/views/route"
)

// NewFeature returns the feature that serves the tail and the path of an event.
func NewFeature(*core.Server) route.Feature {
	return route.Feature{Name: "tail"}
}
