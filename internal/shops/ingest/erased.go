package ingest

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"net/http"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/processors/orders"
	"weir/topology/event"
	"weir/topology/table"
)

// Orders is the view server's copy of the orders table.
type Orders interface {
	Erasures() (marks map[string]int64, ever bool, err error)
	DeletedDays() (spans []int64, err error)
	Get(id string) (*table.Order, int32, error)
	Missing() bool
}

// repeatable is a record of an import, a poll or a webhook. Their senders don't know whom weir has erased.
type repeatable struct {
	*kgo.Record
	parser    *event.Parser
	isHistory bool // it is from an import, or from a connection's history
}

// keepErased takes erased customers out of records before they are written, so that no topic, dead letter or backup has
// them again. It costs one lookup per order, and none in a shop that has never erased anybody.
//
// While the table can't be read, it refuses history, which its sender repeats. Live records stay as they are: refusing
// a webhook could lose its money, and a poll that waits would delay alerts. The orders group still keeps the customer
// out of the order, and the next erasure finds the records.
func (g *Ingest) keepErased(records []repeatable) error {
	if len(records) == 0 || g.Orders == nil {
		return nil
	}

	err := g.anonymizeErased(records)
	hasHistory := slices.ContainsFunc(records, func(r repeatable) bool { return r.isHistory })
	if err == nil || !hasHistory || g.Orders.Missing() { // without a table, nobody has been erased
		return nil
	}
	return refuse(http.StatusServiceUnavailable, "can't check history for erased customers yet; retry: %v", err)
}

// anonymizeErased changes the records of erased customers. It stops at the first order that it can't read.
func (g *Ingest) anonymizeErased(records []repeatable) error {
	marks, ever, err := g.Orders.Erasures()
	if err != nil || !ever {
		return err
	}

	rows, unstored := map[string]*table.Order{}, map[string]*table.Order{}
	for _, r := range records {
		ev, err := r.parser.ByReference().Parse(r.Value, 0)
		if err != nil {
			continue
		}
		row, isKnown := rows[ev.OrderID]
		if !isKnown {
			if row, _, err = g.Orders.Get(ev.OrderID); err != nil {
				return err
			}
			rows[ev.OrderID] = row
		}
		o := orders.ErasedOrderOf(row, ev, marks)
		if o == nil && ev.Type != event.OrderCreated { // it may name nobody, and follow its order in this request
			o = unstored[ev.OrderID]
		}
		if o == nil {
			continue
		}
		r.Value = Anonymize(o, ev, r.Value)
		r.Key = []byte(ev.Key())
		if row == nil && ev.OrderID != "" {
			unstored[ev.OrderID] = o
		}
	}
	return nil
}

// Anonymize applies orders.EraseEvent to the event of a record in weir's own format, and returns the new record. That
// lacks the fields that weir doesn't read, because they can hold anything.
func Anonymize(o *table.Order, ev *event.Event, record []byte) []byte {
	orders.EraseEvent(o, ev)
	// Events have rounded prices and quantities, so only the record has those of 0.75 kg at 1.99.
	var sent struct {
		Items jsontext.Value `json:"items"`
	}
	isRounded := func(item event.Item) bool { return item.AmountMinor != 0 }
	if !slices.ContainsFunc(ev.Items, isRounded) || json.Unmarshal(record, &sent) != nil || sent.Items == nil {
		return event.AppendJSON(nil, ev)
	}
	rest := *ev
	rest.Items = nil
	encoded := event.AppendJSON(nil, &rest)
	return slices.Concat(encoded[:len(encoded)-1], []byte(`,"items":`), sent.Items, []byte("}"))
}
