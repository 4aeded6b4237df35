package ingest

import (
	"context"
	"errors"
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
		record := &kgo.Record{Topic: topic, Key: []byte(e.Key()), Value: by.Parser.Redact(data)}
		g.client.TryProduce(context.Background(), record, func(_ *kgo.Record, err error) { // the client has a timeout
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
