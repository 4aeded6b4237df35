package bench

import (
	"context"
	"encoding/json"
	"time"

	"weir/topology/event"
	"weir/topology/sim/shop"
)

const (
	decideOrders = 200       // per second, in the shop that runs beside the checkouts
	maxCheckouts = 1_000_000 // requests are prepared in memory
)

// liveShop returns a shop with fraud. All such shops have the same customers, so checkouts find their rows.
func liveShop(start time.Time) (*shop.Shop, error) {
	mix, err := shop.ParseMix("default")
	if err != nil {
		return nil, err
	}
	return shop.New(shop.Options{Seed: 7, Start: start, Rate: decideOrders, LifeScale: 0.001, Fraud: mix})
}

// runShop produces each of a shop's events when it is due, until ctx is cancelled.
func runShop(ctx context.Context, produce func(record)) error {
	s, err := liveShop(time.Now())
	for err == nil && ctx.Err() == nil {
		r, _ := s.Next() // the shop has no end
		time.Sleep(time.Until(r.Due.Time()))
		produce(record{stream: streams[r.Type.Stream()], key: r.OrderID, value: string(r.Value)})
	}
	return err
}

// checkouts returns n request bodies, each with an order and its first payment attempt.
func checkouts(n int, hot bool) (bodies [][]byte, err error) {
	// Start early enough that no customer signs up in the future.
	s, err := liveShop(time.Now().Add(-time.Hour - time.Duration(n)*time.Second/decideOrders))
	if err != nil {
		return nil, err
	}
	orders := map[string]map[string]any{}
	for len(bodies) < n {
		r, _ := s.Next()
		order := orders[r.OrderID]
		if r.Type != event.OrderCreated && (r.Type != event.PaymentAttempted || order == nil) {
			continue
		}
		var fields map[string]any
		if err := json.Unmarshal(r.Value, &fields); err != nil {
			return nil, err
		}
		for _, name := range []string{"id", "type", "time", "promised_at"} {
			delete(fields, name)
		}
		if r.Type == event.OrderCreated {
			orders[r.OrderID] = fields
			continue
		}
		delete(orders, r.OrderID)
		if hot {
			fields["method"], fields["card"] = "card", map[string]string{"fingerprint": "hot-card"}
		}
		body, err := json.Marshal(map[string]any{"order": order, "payment": fields})
		if err != nil {
			return nil, err
		}
		bodies = append(bodies, body)
	}
	return bodies, nil
}
