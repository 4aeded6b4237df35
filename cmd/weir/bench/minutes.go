package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/gorilla/websocket"
)

// minutes remembers when each order of a minute was handed to the producer, and how many of them have been seen.
type minutes struct {
	mu   sync.Mutex
	at   map[int64]*minute // by start, Unix ms
	from time.Time         // orders produced before are not measured
	seen []time.Duration
}

type minute struct {
	produced []time.Time
	seen     int
}

func newMinutes(from time.Time) *minutes { return &minutes{at: map[int64]*minute{}, from: from} }

// delays returns how long the orders took that have been seen, sorted.
func (m *minutes) delays() []time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Sorted(slices.Values(m.seen))
}

func (m *minutes) produce(at time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	start := at.Truncate(time.Minute).UnixMilli()
	if m.at[start] == nil {
		m.at[start] = &minute{}
	}
	m.at[start].produced = append(m.at[start].produced, at)
}

// count notes that the minute's row now counts n orders.
func (m *minutes) count(start int64, n int, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	w := m.at[start]
	if w == nil {
		return
	}
	for ; w.seen < n && w.seen < len(w.produced); w.seen++ {
		if at := w.produced[w.seen]; at.After(m.from) {
			m.seen = append(m.seen, now.Sub(at))
		}
	}
}

// subscribe opens a websocket and asks for the last minutes of a metric.
func subscribe(ctx context.Context, listen, metric string) (*websocket.Conn, error) {
	sub := `"topic":"metrics/` + metric + `","filter":{"window":["1m"],"from":["now-5m"]}`
	return dialAndSend(ctx, listen, subFrame(0, sub, 20*time.Millisecond))
}

// subFrame returns the frame for the nth subscription, given its topic and filter.
func subFrame(n int, sub string, interval time.Duration) string {
	return fmt.Sprintf(`{"type":"sub","id":"p%d",%s,"interval_ms":%d}`, n, sub, interval.Milliseconds())
}

// dialAndSend opens a websocket, and sends a greeting and the frames.
func dialAndSend(ctx context.Context, listen string, frames ...string) (*websocket.Conn, error) {
	d := websocket.Dialer{Subprotocols: []string{"weir.v1"}, HandshakeTimeout: 10 * time.Second}
	ws, _, err := d.DialContext(ctx, "ws://"+listen+"/v1/ws", nil)
	if err != nil {
		return nil, err
	}
	for _, frame := range append([]string{`{"type":"hello"}`}, frames...) {
		if err := ws.WriteMessage(websocket.TextMessage, []byte(frame)); err != nil {
			return nil, err
		}
	}
	return ws, nil
}

// point is the part of a pushed row that is measured.
type point struct {
	Start time.Time `json:"start"`
	Count int       `json:"count"`
}

// frame is a snap or delta of weir.v1.
type frame struct {
	Type string              `json:"type"`
	Rows [][]json.RawMessage `json:"rows"` // [key, row]
	Ops  [][]json.RawMessage `json:"ops"`  // ["u", key, row] or ["d", key]
}

func readFrames(ws *websocket.Conn, m *minutes) error {
	for {
		_, b, err := ws.ReadMessage()
		if err != nil {
			return err
		}
		now := time.Now()
		var f frame
		if err := json.Unmarshal(b, &f); err != nil {
			return err
		}
		switch f.Type {
		case "error", "goaway":
			return fmt.Errorf("unexpected frame from the server: %s", strconv.Quote(string(b)))
		}
		for _, row := range append(f.Rows, f.Ops...) {
			if len(row) < 2 || string(row[0]) == `"d"` {
				continue
			}
			var p point
			if err := json.Unmarshal(row[len(row)-1], &p); err != nil {
				return fmt.Errorf("decoding a websocket row: %w", err)
			}
			m.count(p.Start.UnixMilli(), p.Count, now)
		}
	}
}
