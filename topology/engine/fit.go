package engine

import "runtime/debug"

// ampleMemory is the Go memory limit at which a backlog can be processed with full-size buffers.
const ampleMemory = 2 << 30

// Fit scales a buffer or cache size down in proportion to the process's memory limit, if that is below ampleMemory.
// Otherwise, in a backlog, Go would collect garbage constantly and the OS would kill the process. It never scales below
// 1/32, because that would save no more memory. In bulk mode, it assumes a limit of bulkFit.
func Fit(most int) int {
	limit := debug.SetMemoryLimit(-1)
	if InBulk() {
		limit = min(limit, bulkFit)
	}
	share := float64(limit) / ampleMemory
	return int(float64(most) * min(1, max(share, 1.0/32)))
}
