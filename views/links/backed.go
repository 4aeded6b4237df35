package links

import "cmp"

// Backend does what Index.Orders does, with data that is kept elsewhere.
type Backend func(entity string, s Span, limit int) (uses []Use, total int, err error)

// Backed returns a read-only index that asks the backend. Use it for one request, and then check Err.
func Backed(b Backend) *Index { return &Index{backend: b} }

// Err returns the backend's first error. After one, the index may have left out orders.
func (x *Index) Err() error {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.err
}

func (x *Index) askBackend(entity string, s Span, limit int) ([]Use, int) {
	uses, total, err := x.backend(entity, s, limit)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.err = cmp.Or(x.err, err)
	return uses, total
}
