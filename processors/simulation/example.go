package simulation

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/internal/domain/outcome"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/processors/orders"
	"weir/topology"
	"weir/topology/sim"
	"weir/topology/sim/lines"
)

// tickTypes has, for each stream, the types of event that can move its time. Play picks one that isn't counted.
var tickTypes = [][]event.Type{
	{event.OrderUpdated, event.OrderCancelled, event.OrderReopened},
	{event.PaymentAttempted, event.PaymentVoided, event.PaymentRefundFailed},
	{event.ShipmentInTransit, event.ShipmentReturned},
	{event.AccountAddressChanged, event.AccountLoginFailed},
	{event.InventoryChanged},
}

// streamsOf returns the rows of tickTypes for the three streams of orders, and for those that an example also has.
func streamsOf(events string) [][]event.Type {
	return slices.DeleteFunc(slices.Clone(tickTypes), func(types []event.Type) bool {
		kind, _, _ := strings.Cut(types[0].String(), ".")
		return !types[0].HasOrder() && !strings.Contains(events, " "+kind+".")
	})
}

// ParsersFor returns the parsers of the source topics that an example needs.
func ParsersFor(events string) map[string]*event.Parser {
	parsers := map[string]*event.Parser{}
	for _, types := range streamsOf(events) {
		parsers[types[0].Stream()] = event.Canonical()
	}
	return parsers
}

// Play plays the example in the test of a rule or metric, up to the given group. Its lines of events arrive in their
// order. A line `advance TIME` lets event time pass, with events of other types than the counted ones.
func Play(c *sim.Cluster, group, events string, counted []event.Type) error {
	var streams []event.Type
	for _, types := range streamsOf(events) {
		i := slices.IndexFunc(types, func(t event.Type) bool { return !slices.Contains(counted, t) })
		streams = append(streams, types[max(i, 0)])
	}

	w, ticks := new(lines.Writer), 0
	play := func(line string) error {
		records, err := recordsOf(w, line, streams, &ticks)
		if err != nil {
			return fmt.Errorf("events: %s: %w", line, err)
		}
		for _, r := range records {
			c.Replay(r)
		}
		return c.Settle()
	}
	for line := range lines.Of(events) {
		if err := play(line); err != nil {
			return err
		}
	}

	// Otherwise, a test that expects nothing would pass without the events that still wait.
	if end := waitEnds(events); end.After(c.Watermark(group).Time()) {
		if err := play("advance " + end.Format(time.RFC3339)); err != nil {
			return err
		}
	}
	if n := c.Counters(topology.GroupOrders)[event.CounterDeadLetters]; n > 0 {
		return fmt.Errorf("events: %d rejected because they arrive after the order's retention", n)
	}
	return nil
}

// waitEnds returns when the test's last payment or shipment without an order.created stops waiting for it, or the zero
// time if there is none. Rules and metrics see such an event only then.
func waitEnds(events string) (end time.Time) {
	created, placedAt := map[string]bool{}, map[string]time.Time{}
	for line := range lines.Of(events) {
		words := strings.Fields(line)
		if len(words) < 3 {
			continue
		}
		kind, order := words[1], words[2]
		created[order] = created[order] || kind == event.OrderCreated.String()
		at, _ := lines.ParseTime(words[0]) // the line has already been played
		at = at.Add(orders.UnplacedAfter + time.Second)
		if (strings.HasPrefix(kind, "payment.") || strings.HasPrefix(kind, "shipment.")) && at.After(placedAt[order]) {
			placedAt[order] = at
		}
	}

	for order, at := range placedAt {
		if !created[order] && at.After(end) {
			end = at
		}
	}
	return end
}

// statusRecord returns what a view server would send for a line such as "12:05 risk_status o1 held".
func statusRecord(words []string) (sim.Record, error) {
	if len(words) != 4 || !slices.Contains(outcome.Statuses, outcome.Status(words[3])) {
		return sim.Record{}, fmt.Errorf("expected TIME risk_status ORDER STATUS, with one of %v", outcome.Statuses)
	}
	at, err := lines.ParseTime(words[0])
	if err != nil {
		return sim.Record{}, err
	}
	c := &table.StatusChange{Status: words[3], AtMs: at.UnixMilli(), CheckedToMs: int64(outcome.Ever)}
	value, err := orders.EncodeStatus(0, c)
	return sim.Record{Topic: topology.Forwarded, Key: words[2], Value: value, Timestamp: event.UnixMilli(c.AtMs)}, err
}

// recordsOf is what a line sends. advance sends each stream an event of an order that never comes, or of nobody.
func recordsOf(w *lines.Writer, line string, streams []event.Type, ticks *int) ([]sim.Record, error) {
	if words := strings.Fields(line); len(words) > 1 && words[1] == "risk_status" {
		r, err := statusRecord(words)
		return []sim.Record{r}, err
	}
	text, advance := strings.CutPrefix(line, "advance ")
	if !advance {
		r, err := w.Record(line)
		if err == nil {
			_, err = event.Canonical().Parse(r.Value, 0)
		}
		return []sim.Record{r}, err
	}
	at, err := lines.ParseTime(strings.TrimSpace(text))
	if err != nil {
		return nil, err
	}
	var records []sim.Record
	for _, kind := range streams {
		*ticks++
		key := "tick-" + strconv.Itoa(*ticks)
		value := fmt.Sprintf(`{"id":%q,"type":%q,"time":%q,"order_id":%q}`, key, kind, at.Format(time.RFC3339Nano), key)
		records = append(records, sim.Record{Topic: kind.Stream(), Key: key, Value: []byte(value),
			Timestamp: event.UnixMilli(at.UnixMilli())})
	}
	return records, nil
}
