package aliases

import (
	"bytes"
	"encoding/json"
	"time"

	"weir/topology/event"
	"weir/topology/table"
)

// claimWait is how long a payment that can be its own order waits for a shop to claim it. Shops report an order within
// minutes. Rules see the payment only afterwards, so the wait must end well within their default grace of an hour.
const claimWait = 45 * time.Minute

// waitsUntil returns the time at which an event stops waiting for its order.
func (s *Settings) waitsUntil(stray *table.Stray) event.UnixMilli {
	wait := s.Wait
	if hasOwnOrder(stray) {
		wait = min(wait, claimWait)
	}
	return event.UnixMilli(stray.SinceMs).Add(wait)
}

// overdue returns the reference that takes an event whose wait is over along a route of aliases, and its first stop.
//
// Aliases notify each other without holding back the watermark, so in a backlog the timer can fire while the order is
// still on its way. The event therefore passes through the partitions of its row's other aliases, and ends at its own.
// It arrives there after every notification that those aliases have sent, and only then is it given up.
func overdue(stray *table.Stray, route []string) (alias string, r *table.Reference) {
	return route[0], &table.Reference{Stray: stray, Others: route[1:], Indirect: true}
}

func isOverdue(r *table.Reference) bool { return r.Stray != nil && r.Indirect }

// mayClaim reports whether a reference may set its row's order. It keeps a payment from counting both as its own order
// and in a shop's: whichever comes first stays.
func mayClaim(row *table.Alias, in *Input) bool {
	return !in.Reference.Indirect || in.Key != "payment_id:"+row.OrderId
}

func hasOwnOrder(stray *table.Stray) bool {
	id, _ := ownOrder(stray)
	return id != ""
}

// ownOrder returns the order that a payment becomes if no shop claims it, or "" and nil if it has none. The providers'
// readers put that order's order.created event in the payment's own_order member. If that has only an
// order id, the payment joins that order without creating it, and created is nil.
func ownOrder(stray *table.Stray) (id string, created *table.Stray) {
	if !bytes.Contains(stray.Value, []byte(`"own_order"`)) {
		return "", nil
	}
	var payment struct {
		Order json.RawMessage `json:"own_order"`
	}
	var order struct {
		ID   string `json:"order_id"`
		Type string `json:"type"`
	}
	if json.Unmarshal(stray.Value, &payment) != nil || json.Unmarshal(payment.Order, &order) != nil || order.ID == "" {
		return "", nil
	}
	if order.Type == "" {
		return order.ID, nil
	}
	return order.ID, &table.Stray{Topic: stray.Topic, Partition: stray.Partition, Offset: stray.Offset,
		ArrivedMs: stray.ArrivedMs, Key: order.ID, Value: payment.Order, Headers: stray.Headers}
}
