package broker

import (
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/topology/internal/created"
)

// handler intercepts a request before kfake sees it. If it returns a response, kfake never gets the request. If it
// returns an error, the connection is closed.
type handler func(kmsg.Request) (kmsg.Response, error)

// handlers holds the interceptors for each request type. They run in the order they were added, one request at a time.
type handlers struct {
	cluster *kfake.Cluster
	files   sync.Mutex // held while a snapshot reads segments or a purge overwrites one
	stopped atomic.Bool

	mu    sync.Mutex
	byKey map[kmsg.Key][]*handler // copy-on-write, because a request may be iterating over a list
}

func newHandlers(c *kfake.Cluster) *handlers {
	return &handlers{cluster: c, byKey: map[kmsg.Key][]*handler{}}
}

func (h *handlers) add(key kmsg.Key, f handler) (remove func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	before, known := h.byKey[key]
	h.byKey[key] = append(slices.Clip(before), &f)
	if !known {
		h.control(key)
	}
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.byKey[key] = slices.DeleteFunc(slices.Clone(h.byKey[key]), func(other *handler) bool { return other == &f })
	}
}

// prepare runs f on kfake's goroutine, after the handlers and right before kfake handles the request. It may change the
// request and kfake's state, but must not block or call the cluster. For a fetch that waited, it runs a second time.
func (h *handlers) prepare(key kmsg.Key, f func(kmsg.Request)) {
	h.cluster.Fault(kfake.Fault{Keys: []kmsg.Key{key}, TopLevel: true, Count: -1, When: func(req kmsg.Request) bool {
		f(req)
		return false
	}})
}

func (h *handlers) of(key kmsg.Key) []*handler {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.byKey[key]
}

// control registers the handlers for one request type with kfake. While a control function exists, kfake retains the
// last request it saw from every connection, even closed ones. To avoid that leak, the function replaces itself after
// each request. Only one is registered at a time, because kfake skips the function that follows one that drops itself.
func (h *handlers) control(key kmsg.Key) {
	var next func(kmsg.Request) (kmsg.Response, error, bool)
	next = func(req kmsg.Request) (kmsg.Response, error, bool) {
		h.cluster.DropControl()
		h.cluster.ControlKey(key.Int16(), next)
		if h.stopped.Load() {
			return nil, net.ErrClosed, true
		}
		for _, f := range h.of(key) {
			if resp, err := (*f)(req); resp != nil || err != nil {
				return resp, err, true
			}
		}
		return nil, nil, false
	}
	h.cluster.ControlKey(key.Int16(), next)
}

// stop refuses all further requests that have a handler, and waits for the current one. kfake can close while a handler
// runs, and would then carry out the request in a folder that is no longer locked.
func (h *handlers) stop(ln *gatedListener) {
	h.stopped.Store(true)
	conn, err := ln.dial()
	if err != nil {
		return
	}
	defer conn.Close()
	// Requests are handled in order, so any outcome of this one will do.
	_ = conn.SetDeadline(time.Now().Add(pauseTimeout))
	_, _ = conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, kmsg.NewPtrApiVersionsRequest(), 0))
	_, _ = conn.Read(make([]byte, 1))
}

// announceTopics notifies the followers in this process that are waiting for a topic.
func announceTopics(h *handlers) {
	h.add(kmsg.CreateTopics, func(kmsg.Request) (kmsg.Response, error) {
		created.Topics.Add(1)
		return nil, nil
	})
}
