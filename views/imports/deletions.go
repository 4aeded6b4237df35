package imports

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/topology/event"
	"weir/topology/sheet/join"
	"weir/topology/table"
)

// deletion is an import's event that deletes an earlier import's order, or restores one that an import has deleted.
type deletion struct {
	orderID   string
	at        time.Time
	isRestore bool
}

const deletionInfix = ":marked-by:"

// newDeletion returns an event that follows the order and its earlier deletions. It is no later than necessary, so that
// it doesn't advance weir's event time.
func newDeletion(orderID string, after time.Time, isRestore bool) deletion {
	return deletion{orderID, after.Add(time.Millisecond), isRestore}
}

// event returns the deletion in weir's own format, without the import's stamp.
func (m deletion) event(importID string, now time.Time) json.RawMessage {
	kind := event.OrderDeleted
	if m.isRestore {
		kind = event.OrderRestored
	}
	data, _ := json.Marshal(map[string]any{ // strings and times of this era always can be
		"id":   fmt.Sprint("import:", m.orderID, ":", m.at.UnixMilli(), deletionInfix, importID),
		"type": kind.String(), "time": m.at.UTC(), "order_id": m.orderID,
		"snapshot": map[string]time.Time{"imported_at": now.UTC()}})
	return data
}

// LastDeletion describes the latest event by which an import has deleted or restored an order.
type LastDeletion struct {
	ImportID string    `json:"import_id"`
	At       time.Time `json:"at"`
	Deletes  bool      `json:"deletes"`
}

// lastDeletionOf returns the latest deletion or restoration by an import, or nil.
func lastDeletionOf(row *table.Order) *LastDeletion {
	for _, e := range slices.Backward(row.Entries) {
		if at := strings.LastIndex(e.EventId, deletionInfix); at >= 0 && e.EventType().IsAboutDeletion() {
			return &LastDeletion{e.EventId[at+len(deletionInfix):], time.UnixMilli(e.AtMs).UTC(),
				e.EventType() == event.OrderDeleted}
		}
	}
	return nil
}

// importedRequest selects orders that only imports have reported.
type importedRequest struct {
	Days       period   `json:"days"`
	Store      string   `json:"store,omitempty" maxLength:"64"`
	OnlyMadeUp bool     `json:"only_made_up,omitempty" doc:"only orders whose files had no id for them"`
	Without    []string `json:"without,omitempty" maxItems:"1000" doc:"as if these imports were undone"`
	Cursor     string   `json:"cursor,omitempty" maxLength:"2000" doc:"of the previous page"`
}

type importedPage struct {
	Orders []importedOrder `json:"orders"`
	Undone monthly         `json:"undone" doc:"how undoing the imports in without changes this page's share of the figures"`
	Cursor string          `json:"cursor,omitempty" doc:"absent on the last page"`
}

type importedOrder struct {
	OrderID  string        `json:"order_id"`
	At       time.Time     `json:"at" doc:"when it was placed, or else the time of its first event"`
	Currency string        `json:"currency"`
	Amount   int64         `json:"amount" doc:"its total in minor units, or its payments less refunds if it wasn't placed"`
	Imports  []string      `json:"imports" doc:"the imports that have reported it"`
	Deletion *LastDeletion `json:"deletion,omitempty"`
}

// importedOrderOf describes a row, and reports whether an import may replace it. That excludes a row with live events,
// with several orders, or without an import to undo.
func importedOrderOf(id string, row *table.Order) (o importedOrder, ok bool) {
	isLive := func(e *table.Entry) bool { return !e.Imported }
	o = importedOrder{OrderID: id, Imports: importsOf(row), Deletion: lastDeletionOf(row)}
	if !row.HasEvents() || len(row.Earlier) > 0 || len(o.Imports) == 0 || slices.ContainsFunc(row.Entries, isLive) {
		return o, false
	}
	if row.Created {
		o.At, o.Currency, o.Amount = time.UnixMilli(row.CreatedAtMs).UTC(), row.Currency, row.CreatedTotalMinor
		return o, true
	}
	t := TotalsOf(id, row)[0]
	o.At, o.Currency, o.Amount = time.UnixMilli(row.Entries[0].AtMs).UTC(), t.Currency, t.Captured-t.Refunded
	// The order of any other payment or refund may still arrive.
	return o, join.IsMadeUp(id) || slices.ContainsFunc(row.Entries, (*table.Entry).GetStandalone)
}
