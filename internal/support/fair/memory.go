package fair

import "sync"

// Memory is this process's budget. It has a gigabyte until the server sets it from its own memory.
var Memory = NewBudget(1 << 30)

// Budget counts the bytes that clients make a server hold. A client may have at most as much as it leaves free. So one
// alone gets half of the budget, and a newcomer always finds some room. No other lock is taken under its own.
type Budget struct {
	mu          sync.Mutex
	total, used int
	of          map[string]int
}

// NewBudget returns an unused budget of the given size.
func NewBudget(bytes int) *Budget { return &Budget{total: bytes, of: map[string]int{}} }

// SetTotal changes the size. What is already held stays.
func (b *Budget) SetTotal(bytes int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.total = bytes
}

// Usage returns how many bytes are held, and the size of the budget.
func (b *Budget) Usage() (used, total int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.used, b.total
}

// IsShort reports whether the budget itself is running out, rather than one client's share. That takes at least three
// clients, because two always leave a quarter free.
func (b *Budget) IsShort() bool {
	used, total := b.Usage()
	return total-used < total/4
}

// Passing returns an empty hold for memory that is soon released, such as a response.
func (b *Budget) Passing() *Hold { return &Hold{budget: b, weight: 2} }

// Lasting returns an empty hold for memory that stays, such as a subscription. A client can fill only four fifths of
// its share with those, so that there is room to send it what it has subscribed to.
func (b *Budget) Lasting() *Hold { return &Hold{budget: b, weight: 3} }

// Hold is the part of a budget that one thing takes. It is safe for concurrent use.
type Hold struct {
	budget *Budget
	weight int // how many halves of the client's bytes must stay free

	client string
	bytes  int
}

// Resize sets the hold's size and the client that pays for it. If that client has no room, it changes nothing and
// returns false. A hold can always shrink. The server itself is limited only by the total.
func (h *Hold) Resize(client string, bytes int) bool {
	h.budget.mu.Lock()
	defer h.budget.mu.Unlock()
	return h.resize(client, bytes)
}

// Release returns all of the hold's memory. It can be used again.
func (h *Hold) Release() {
	h.budget.mu.Lock()
	defer h.budget.mu.Unlock()
	h.resize(h.client, 0)
}

func (h *Hold) resize(client string, bytes int) bool {
	b, own := h.budget, 0
	if client == h.client {
		own = h.bytes
	}
	free := b.total - (b.used - h.bytes + bytes)
	if bytes > own && (free < 0 || client != "" && (b.of[client]-own+bytes)*h.weight/2 > free) {
		return false
	}
	b.add(h.client, -h.bytes)
	b.add(client, bytes)
	h.client, h.bytes = client, bytes
	return true
}

func (b *Budget) add(client string, bytes int) {
	b.used += bytes
	if b.of[client] += bytes; b.of[client] == 0 {
		delete(b.of, client)
	}
}
