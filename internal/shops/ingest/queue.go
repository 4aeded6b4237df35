package ingest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/event"
)

// CanSend implements checkout.Sender.
func (g *Ingest) CanSend() error {
	_, err := g.sources.OwnFormat()
	return err
}

// Send implements checkout.Sender. Events that Kafka doesn't take later are counted as lost.
func (g *Ingest) Send(events [][]byte) error {
	own, err := g.sources.OwnFormat()
	if err != nil {
		return err
	}
	var e event.Event
	for i, data := range events {
		topic, by, err := own.Place(&e, data, event.UnixMilli(time.Now().UnixMilli()))
		size := int64(len(data))
		if err == nil && !g.memory.TryAcquire(size) {
			err = errors.New("too many events are waiting for Kafka")
		}
		if err != nil {
			g.posted.WithLabelValues("lost").Add(float64(len(events) - i))
			return err
		}
		record := &kgo.Record{Topic: topic, Key: []byte(e.Key()), Value: Stored(by, data)}
		done := g.queued.add(strings.Clone(e.OrderID))
		g.client.TryProduce(context.Background(), record, func(_ *kgo.Record, err error) { // the client has a timeout
			done()
			g.memory.Release(size)
			outcome := "accepted"
			if err != nil {
				outcome = "lost"
			}
			g.posted.WithLabelValues(outcome).Inc()
		})
	}
	return nil
}

// AwaitSent waits until Kafka has taken or refused the events of an order that Send has queued so far.
func (g *Ingest) AwaitSent(ctx context.Context, orderID string) error {
	for _, done := range g.queued.of(orderID) {
		select {
		case <-done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// queued lists the events that are on their way to Kafka.
type queued struct {
	mu      sync.Mutex
	byOrder map[string][]chan struct{} // each is closed when Kafka has answered
}

// add notes an event, and returns the function to call when Kafka has answered.
func (q *queued) add(orderID string) (done func()) {
	answered := make(chan struct{})
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.byOrder == nil {
		q.byOrder = map[string][]chan struct{}{}
	}
	q.byOrder[orderID] = append(q.byOrder[orderID], answered)

	return func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.byOrder[orderID] = slices.DeleteFunc(q.byOrder[orderID], func(c chan struct{}) bool { return c == answered })
		if len(q.byOrder[orderID]) == 0 {
			delete(q.byOrder, orderID)
		}
		close(answered)
	}
}

func (q *queued) of(orderID string) []chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	return slices.Clone(q.byOrder[orderID])
}
