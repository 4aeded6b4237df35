package live

import (
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"weir/internal/support/fair"
)

// Everything that a client makes the hub hold is charged to the client's share of fair.Memory: connections,
// subscriptions, the rows of cohorts and questions, and the frames that wait to be written. The sizes are estimates,
// and what several clients share is charged in full to each of their queues.
const (
	connectionBytes   = 16 << 10 // the socket, its reader, and a queue of up to freeQueueBytes
	freeQueueBytes    = 4 << 10
	subscriptionBytes = 300
	cohortBytes       = 12 << 10 // its goroutines, its request and its filter
	rowBytes          = 100      // beside the row's key and JSON
	opBytes           = 50       // likewise
	frameBytes        = 100      // likewise

	// leastHistoryBytes is the history that any cohort may keep. A larger one may keep as much as its rows take.
	leastHistoryBytes = 64 << 10

	// sharedBodyBytes is the size from which frames refer to their body, instead of copying it.
	sharedBodyBytes = 32 << 10

	// cutAfter is how long a client may fail to read one write while others are short of memory.
	cutAfter = 2 * time.Second
	// shortageLasts is how long a shortage is remembered, which is until the writes that it overlapped have been judged.
	shortageLasts = time.Minute
)

const noMemory = "the server has no memory to spare for this subscription; follow fewer or smaller ones"

func errNoMemory() *Problem {
	return &Problem{Title: "Too many subscriptions", Status: http.StatusTooManyRequests, Detail: noMemory}
}

// payer returns the name under which the client's memory is counted. An address that many people may share is limited
// only by the total.
func (c client) payer() string {
	if !c.isOne {
		return ""
	}
	return c.name
}

// memory returns the size of a frame. It is held twice: as it is, and framed for the socket.
func (f *frame) memory() int { return frameBytes + 2*f.size() }

func memoryOf(frames []*frame) (bytes int) {
	for _, f := range frames {
		bytes += f.memory()
	}
	return bytes
}

// reserve resizes a hold. If there is no room, the next ticks cut off the connections that are in the way: the payer's
// own, or anybody's if the whole budget is short.
func (h *Hub) reserve(hold *fair.Hold, payer string, bytes int) bool {
	hasRoom := hold.Resize(payer, bytes)
	if !hasRoom {
		if h.shortAt.Store(payer, time.Now()); h.memory.IsShort() {
			h.shortAt.Store(everybody{}, time.Now())
		}
	}
	return hasRoom
}

// everybody is the key in Hub.shortAt for a shortage of the whole budget.
type everybody struct{}

// wasShort reports whether a payer, or everybody, has found no memory since shortly before a time.
func (h *Hub) wasShort(payer any, since time.Time) bool {
	at, ok := h.shortAt.Load(payer)
	return ok && since.Sub(at.(time.Time)) < cutAfter
}

// forgetShortages drops the shortages that are over, so that the payers' names don't pile up.
func (h *Hub) forgetShortages(now time.Time) {
	for payer, at := range h.shortAt.Range {
		if now.Sub(at.(time.Time)) > shortageLasts {
			h.shortAt.CompareAndDelete(payer, at)
		}
	}
}

// hold changes the memory of the frames that are queued or being written, and reports whether the client has room. The
// caller holds c.mu.
func (c *conn) hold(change int) bool {
	held := c.held + change
	if max(held, c.held) > freeQueueBytes && !c.hub.reserve(c.queueMemory, c.payer, max(0, held-freeQueueBytes)) {
		return false
	}
	c.held = held
	return true
}

// holdSubscriptions reserves the memory of the connection with a number of subscriptions. The caller holds c.mu.
func (c *conn) holdSubscriptions(n int) bool {
	return c.hub.reserve(c.memory, c.payer, connectionBytes+n*subscriptionBytes)
}

// isInTheWay reports whether the connection sits on memory that somebody else has asked for during its write. A refused
// subscription asks only once, so the shortage needn't have lasted. The caller holds c.mu.
func (c *conn) isInTheWay(now time.Time) bool {
	isStuck := c.held > freeQueueBytes && !c.writingSince.IsZero() && now.Sub(c.writingSince) > cutAfter
	return isStuck && (c.hub.wasShort(c.payer, c.writingSince) || c.hub.wasShort(everybody{}, c.writingSince))
}

// memory returns the size of an answer's rows.
func (a *answer) memory() int { return a.bytes + len(a.rows)*rowBytes }

// account reserves the cohort's memory after a refresh with the given changes, and reports whether a subscriber had
// room for it. Measuring takes a pass over the rows, so in between it assumes that each change has added a row. The
// caller holds c.mu.
func (c *cohort) account(ops []Op) bool {
	for _, op := range ops {
		c.grown += rowBytes + len(op.Key) + len(op.Row)
	}
	if a := c.shown(); a != nil {
		c.size, c.grown = a.memory(), 0
	} else if !c.loaded || c.grown > c.size/4 {
		c.size, c.grown = 0, 0
		c.feed.Rows(func(key string, row json.RawMessage) { c.size += rowBytes + len(key) + len(row) })
		if c.metrics != nil {
			c.size += c.metrics.table.Bytes() / 2
		}
	}
	bytes := cohortBytes + 2*(c.size+c.grown) + c.trimHistory() // the rows, and their snapshot
	if c.hub.reserve(c.memory, c.payer, bytes) {
		return true
	}
	for s := range c.subs {
		if payer := s.client.payer(); payer != c.payer && c.memory.Resize(payer, bytes) {
			c.payer = payer
			return true
		}
	}
	return false
}

// trimHistory drops the oldest steps once a new snapshot is as cheap as a delta with all of them. It returns the memory
// of the rest. A Telling cohort keeps them all. The caller holds c.mu.
func (c *cohort) trimHistory() (bytes int) {
	for i, s := range slices.Backward(c.history) {
		if bytes > max(leastHistoryBytes, c.size) && !c.telling {
			c.history = slices.Delete(c.history, 0, i+1)
			break
		}
		bytes += s.bytes
	}
	return bytes
}

// isWaitingForMemory reports whether a frame was refused since the last tick. The connection then catches up with all
// its subscriptions at the next one.
func (c *conn) isWaitingForMemory() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.isStarved
}

// isBehind reports whether a frame was refused since the connection last caught up.
func (c *conn) isBehind() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.behind
}

// dropRefused removes a cohort for which no subscriber has memory. The caller must not hold any lock.
func (c *cohort) dropRefused() {
	c.mu.Lock()
	isRefused := c.isRefused
	c.mu.Unlock()
	if isRefused {
		c.hub.mu.Lock()
		c.hub.drop(c)
		c.hub.mu.Unlock()
		c.end(errNoMemory())
	}
}
