package orders

import (
	"weir/topology/table"
)

// maxRowBytes bounds a row: it is one Kafka record, and must fit wherever the records that made it did. Brokers take 1,048,588 bytes
// unless told otherwise, the client sends 1,000,012.
const maxRowBytes = 640 << 10

// What a row can hold without being measured, which costs as much as encoding it: an entry has at most 16 texts of
// 1 KiB and 5 KiB of attributes, an item four texts. With maxRaisedBytes both they and maxRowBytes stay below what the
// client sends.
const (
	unmeasuredEntries = 30
	unmeasuredItems   = 16
)

// overflows reports whether the row would become too large for one record.
func overflows(row *table.Order, in *Input) bool {
	ev := in.Event
	if len(row.Entries) < unmeasuredEntries && len(row.Items)+len(ev.Items) <= unmeasuredItems {
		return false
	}
	const entry, item = 256, 32 // what numbers, tags and fixed words take beside the texts
	card, client := &ev.Card, &ev.Client
	grows := entry + len(in.Record.Topic) + len(ev.ID) + len(ev.Method) + len(ev.PaymentID) + len(ev.DeclineCode) + len(ev.Carrier) + len(ev.ShipmentID) +
		len(ev.CancelReason) + len(card.Fingerprint) + len(card.BIN) + len(card.Last4) + len(card.Funding) +
		len(client.IP) + len(client.DeviceID) + len(client.SessionID) + len(client.UserAgent) +
		len(partID(ev)) + len(ev.CustomerID) + len(ev.EmailHash) + len(ev.EmailDomain) + len(card.Brand) +
		len(ev.Store) + len(ev.Number)
	for _, a := range ev.Attributes {
		grows += item + len(a.Name) + len(a.Value)
	}
	for i := range ev.Items {
		grows += item + len(ev.Items[i].ProductID) + len(ev.Items[i].Category) + len(ev.Items[i].SellerID) +
			len(ev.Items[i].Name)
	}
	return row.SizeVT()+grows > maxRowBytes
}
