package providertest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"
)

// Health is how well a Faulty API works.
type Health int

const (
	// Healthy answers each request at once.
	Healthy Health = iota
	// Flaky is slow, and answers almost half of the requests with a 429, a 5xx or an empty page. Between two requests,
	// somebody edits a recent order, so lists shift.
	Flaky
	// Down answers each request with a 503.
	Down
)

const (
	faultShare   = 0.15 // of each kind
	longestDelay = 4 * time.Second
	recentBodies = 300 // the webhooks among which a Flaky API chooses what to edit
)

// Faulty adds faults to an API, and counts its requests.
type Faulty struct {
	API

	mu       sync.Mutex
	health   Health
	random   *rand.Rand
	requests int
	edits    int
	recent   []string          // the ids in the latest webhooks
	newest   map[string][]byte // the latest webhook about each order or charge
}

// NewFaulty returns a healthy API.
func NewFaulty(api API, seed uint64) *Faulty {
	return &Faulty{API: api, random: rand.New(rand.NewPCG(seed, 1)), newest: map[string][]byte{}}
}

// SetHealth changes how the API works, and returns how it worked before.
func (f *Faulty) SetHealth(h Health) (was Health) {
	f.mu.Lock()
	defer f.mu.Unlock()
	was, f.health = f.health, h
	return was
}

// Requests returns the number of requests so far.
func (f *Faulty) Requests() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.requests
}

// ServeHTTP implements http.Handler.
func (f *Faulty) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	f.requests++
	health, x, delay := f.health, 1.0, time.Duration(0)
	if health == Flaky {
		x, delay = f.random.Float64(), time.Duration(f.random.Int64N(int64(longestDelay)))
		if n := len(f.recent); n > 0 {
			f.edit(f.recent[n-1-f.random.IntN(min(n, recentBodies))])
		}
	}
	f.mu.Unlock()
	time.Sleep(delay)
	switch {
	case health == Down:
		http.Error(w, "<h1>Down for maintenance</h1>", http.StatusServiceUnavailable)
	case x < faultShare:
		w.Header().Set("Retry-After", "20")
		http.Error(w, "slow down", http.StatusTooManyRequests)
	case x < 2*faultShare:
		http.Error(w, "<h1>There has been a critical error</h1>", http.StatusInternalServerError)
	case x < 3*faultShare:
		f.API.ServeEmpty(w, r)
	default:
		f.API.ServeHTTP(w, r)
	}
}

// Take implements API.
func (f *Faulty) Take(topic string, body []byte) {
	var w struct {
		ID    json.RawMessage
		Items json.RawMessage `json:"line_items"` // only orders have them
		Data  struct{ Object struct{ ID, Object string } }
	}
	wooDecode(body, &w)
	id := string(w.ID)
	if w.Data.Object.Object == "charge" {
		id = w.Data.Object.ID
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.API.Take(topic, body); w.Items != nil || id == w.Data.Object.ID {
		f.recent, f.newest[id] = append(f.recent, id), body
	}
}

// Edit saves an order or a charge without changing it, as adding a note does. It sends no webhook.
func (f *Faulty) Edit(id string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.edit(id)
}

func (f *Faulty) edit(id string) {
	var changes map[string]any
	switch now := time.Now().UTC(); f.API.(type) {
	case *WooCommerce:
		changes = map[string]any{"date_modified_gmt": now.Format(wooTime)}
	case *Shopify:
		changes = map[string]any{"updated_at": now.Format(time.RFC3339)}
	case *Stripe:
		f.edits++
		changes = map[string]any{"id": fmt.Sprint("evt_edit", f.edits), "type": "charge.updated", "created": now.Unix()}
	}
	f.API.Take("", wooEdit(f.newest[id], changes))
}
