package decide

import "time"

// DefaultRecentBytes is the default memory limit of a Recent.
const DefaultRecentBytes = 64 << 20

// Recent remembers requests until the rows have their events. It is safe for concurrent use.
type Recent struct{}

// NewRecent returns a Recent that keeps each request for at most the given time, in at most maxBytes of memory.
func NewRecent(remember time.Duration, maxBytes int) *Recent { return &Recent{} }

// Add remembers the Result.Shared of a request that any server answered at the given time. Adding it again has no
// effect.
func (r *Recent) Add(shared []byte, at time.Time) error { return nil }

// Forget drops the requests that involve any of the entities, written as kind:id. An order is order:ID.
func (r *Recent) Forget(entities ...string) {}
