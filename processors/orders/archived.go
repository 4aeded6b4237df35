package orders

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/internal/domain/enrich"
	"weir/internal/domain/rule"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/topology/erasure"
)

// A record of the archive has the key CREATED/ID, where CREATED is in Unix milliseconds, and a table.Order as its
// value. Where that isn't unique, the key is CREATED.EVENT/ID, with the time and hash of the first event.

// ArchiveKey returns an order's key, given the later orders with its id. Events without an order have a row
// without a creation time, so they never overwrite one.
func ArchiveKey(id string, o *table.Order, later []*table.Order) string {
	isTwin := func(other *table.Order) bool { return other.CreatedAtMs == o.CreatedAtMs }
	if o.Created && !slices.ContainsFunc(later, isTwin) {
		return fmt.Sprintf("%d/%s", o.CreatedAtMs, id)
	}
	return fmt.Sprintf("%d.%d-%x/%s", o.CreatedAtMs, o.Entries[0].AtMs, o.Entries[0].IdHash, id)
}

// ParseArchived decodes a record of the archive that isn't an ArchiveNote. The order is nil for a tombstone.
func ParseArchived(key, value []byte) (id string, o *table.Order, err error) {
	_, id, ok := strings.Cut(string(key), "/")
	if !ok {
		return "", nil, fmt.Errorf("invalid key %q in the archive", key)
	}
	if value == nil {
		return id, nil, nil
	}
	o = new(table.Order)
	if err := o.UnmarshalVT(value); err != nil {
		return id, nil, fmt.Errorf("corrupt order %q in the archive: %w", id, err)
	}
	return id, o, nil
}

// Archived returns what the archive keeps of one order, without the earlier ones that had its id. It copies only the
// listed fields, so a new field can't reach the archive by oversight.
func Archived(o *table.Order, keepCustomer bool) *table.Order {
	a := &table.Order{
		Created: o.Created, CreatedAtMs: o.CreatedAtMs, PromisedAtMs: o.PromisedAtMs, Stages: o.Stages,
		Region: o.Region, Country: o.Country, Channel: o.Channel, Category: o.Category, Coupon: o.Coupon,
		Currency: o.Currency, TotalMinor: o.TotalMinor, CreatedTotalMinor: o.CreatedTotalMinor,
		CapturedMinor: o.CapturedMinor, RefundedMinor: o.RefundedMinor, PaidAtMs: o.PaidAtMs,
		DispatchedAtMs: o.DispatchedAtMs, DeliveredAtMs: o.DeliveredAtMs, CancelledAtMs: o.CancelledAtMs,
		Items: o.Items, Current: o.Current, Revisions: o.Revisions, Terms: o.Terms, Store: o.Store, Number: o.Number,
		ImportedAtMs: o.ImportedAtMs,
	}
	if len(o.Current)+len(o.Revisions) > 0 {
		a.CurrentSinceMs, a.CurrentUpdatesMs = o.CurrentSince(), o.CurrentUpdatesMs
	}
	if n := len(o.Statuses); n > 0 {
		a.Statuses = []*table.StatusChange{{Status: o.Statuses[n-1].Status, AtMs: o.Statuses[n-1].AtMs}}
	}
	keepEmail := keepCustomer && o.FindCustomer(func(string) bool { return true }) == ""
	if keepEmail {
		a.EmailHash = o.EmailHash
	} else if keepCustomer {
		a.CustomerId = o.CustomerId
	}
	ids := serials{"": ""}
	isRepriced := slices.ContainsFunc(o.Entries, func(e *table.Entry) bool {
		return event.Type(e.Type) == event.OrderUpdated && e.Currency != "" && e.AmountMinor != o.CreatedTotalMinor
	})
	for _, e := range o.Entries {
		kept := archivedEntry(e, ids)
		if isRepriced && (e.Summary || e.TimeAssumed) && event.Type(e.Type) == event.PaymentCaptured {
			kept.SnapshotAtMs = e.SnapshotAtMs // it shows whether the payment came before an edit
		}
		if keepEmail && o.EmailHash == "" {
			kept.EmailHash = e.EmailHash
		} else if keepCustomer && o.CustomerId == "" {
			kept.CustomerId = e.CustomerId
		}
		a.Entries, a.LastAtMs = append(a.Entries, kept), max(a.LastAtMs, e.AtMs)
	}
	stripFreeText(a)
	return a
}

// serials replaces ids with small numbers. A tracking number leads to an address, and a payment id to a card, but facts
// only need to know which events belong together.
type serials map[string]string

func (s serials) of(id string) string {
	if _, known := s[id]; !known {
		s[id] = strconv.Itoa(len(s))
	}
	return s[id]
}

func archivedEntry(e *table.Entry, ids serials) *table.Entry {
	a := &table.Entry{
		Type: e.Type, AtMs: e.AtMs, ExpectedAtMs: e.ExpectedAtMs, AmountMinor: e.AmountMinor, Currency: e.Currency,
		Source: e.Source, Reference: ids.of(e.Reference), PartId: ids.of(e.PartId), Reason: e.Reason,
		DeclineReason: e.DeclineReason, DisputeReason: e.DisputeReason, DisputeOutcome: e.DisputeOutcome,
		Counted: e.Counted, Undone: e.Undone, Unanswered: e.Unanswered, NoAmount: e.NoAmount, NoTotal: e.NoTotal,
		Summary: e.Summary, StatedMinor: e.StatedMinor, Presumed: e.Presumed, Attempt: e.Attempt,
		Standalone: e.Standalone,
		Imported:   e.Imported, TimeAssumed: e.TimeAssumed, Breakdown: e.Breakdown, Items: e.Items, Partial: e.Partial,
	}
	if brand := e.Card.Network(); brand != "" {
		a.Card = &table.Card{Brand: brand}
	}
	if event.Type(e.Type).IsShipment() { // see field.AllDelivered
		a.Topic, a.Offset = ids.of(e.Topic), e.Offset
	}
	for _, field := range e.Attributes {
		if IsArchivedField(field.Name) {
			a.Attributes = append(a.Attributes, field)
		}
	}
	return a
}

// IsArchivedField reports whether the archive keeps a custom field. It keeps no free text, but the text fields that
// weir fills itself have few values.
func IsArchivedField(name string) bool {
	if a := event.AttributeOf(name); a != nil {
		return !rule.IsPersonalField(name) || a.IsLookedUp() || name == enrich.BaseCurrency
	}
	return name == "card_brand" || name == "card_type" || name == enrich.BaseCurrency
}

// DropCustomer removes the customer's key from an archived order, and reports whether it had one.
func DropCustomer(o *table.Order) bool {
	had := findPerson(o, func(string) bool { return true }) != ""
	o.CustomerId, o.EmailHash = "", ""
	for _, e := range o.Entries {
		e.CustomerId, e.EmailHash = "", ""
	}
	return had
}

// EraseArchived gives an archived order the request's random name, and reports whether it was the customer's.
func EraseArchived(r *erasure.Request, o *table.Order) bool {
	if !BelongsTo(r, o) {
		return false
	}
	nameGuest(r, o)
	o.CustomerId, o.EmailHash = r.Name(o.CustomerId), erasedEmail(r, o.EmailHash)
	for _, e := range o.Entries {
		e.CustomerId, e.EmailHash = r.Name(e.CustomerId), erasedEmail(r, e.EmailHash)
	}
	stripFreeText(o) // earlier versions archived some
	return true
}

// ArchiveNoteKey is the key of an ArchiveNote in the orders table, and the start of its key in the archive.
const ArchiveNoteKey = "\x00archive"

// ArchiveNote says how far back the history of orders is complete. Each partition of the orders table has one, because
// the archive may be off. The archive has copies, because the table may be rebuilt. The latest times of all count.
type ArchiveNote struct {
	// KeptSince is later than every event that is in neither the table nor the archive. It is 0 if there is none.
	KeptSince event.UnixMilli `json:"kept_since,omitempty"`
	// TableSince is later than every event that has left the table. It is 0 if there is none.
	TableSince event.UnixMilli `json:"table_since,omitempty"`

	Days    int64           `json:"days,omitempty"`    // how many of table.Imports.DeletedDays the note accounts for
	Written event.UnixMilli `json:"written,omitempty"` // wall clock

	// Retention is the setting as it was last set. Only the table's notes have it.
	Retention time.Duration `json:"retention,omitempty"`
	// ShelvedAt is the wall-clock time up to which the shelf has been sent the records that it may lack. Only the note
	// of the table's first partition has it.
	ShelvedAt event.UnixMilli `json:"shelved_at,omitempty"`
}

// ParseArchiveNote decodes a record of the orders table or the archive, and reports whether it is a note.
func ParseArchiveNote(key, value []byte) (n ArchiveNote, ok bool) {
	ok = len(key) >= len(ArchiveNoteKey) && string(key[:len(ArchiveNoteKey)]) == ArchiveNoteKey
	if ok && json.Unmarshal(value, &n) != nil {
		n = ArchiveNote{}
	}
	return n, ok
}

// ArchiveGap returns the record which says that the archive lacks events before a time. Each time has its own key, so
// an earlier one never replaces a later one.
func ArchiveGap(before event.UnixMilli) (key string, value []byte) {
	return fmt.Sprintf("%s.%d", ArchiveNoteKey, before),
		fmt.Appendf(nil, `{"kept_since":%[1]d,"table_since":%[1]d}`, before)
}
