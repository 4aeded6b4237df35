package orders

import (
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/event/provider"
	"weir/topology"
	"weir/topology/logic"
)

// A provider's payment counts at once in the best order that is known, and its shop may name a better one months later.
// The first order then gets a release. It sends the payment's events to the aliases group, which knows the better
// order, and keeps them as moved. So they count for nothing here, and their later copies are still duplicates.

// isRelease reports whether an event asks its order to give up a payment. See provider.ReleaseID.
func isRelease(ev *event.Event) bool {
	if ev.Type != event.PaymentSummary || ev.HasAmount {
		return false
	}
	_, _, ok := provider.Released(ev.ID)
	return ok
}

// leaving returns the entries that a release takes out of a row. Declines only leave the payment's own order, because a
// shopper may retry a payment for another one.
func leaving(row *table.Order, release *event.Event) (all []*table.Entry) {
	payment, _, _ := provider.Released(release.ID)
	for _, o := range ordersOf(row) {
		for _, e := range o.Entries {
			t := event.Type(e.Type)
			if e.Moved || !t.IsPayment() || e.Reference == "" || payment != "" && e.Reference != payment ||
				t == event.PaymentFailed && e.Reference != release.OrderID {
				continue
			}
			isItsPayment := func(other *table.Entry) bool { return other.Reference == e.Reference && isFromProcessor(other) }
			isExportedSum := e.Imported && t != event.PaymentCaptured && provider.NameOf(e.EventId) == ""
			if isFromProcessor(e) || isExportedSum && slices.ContainsFunc(o.Entries, isItsPayment) {
				all = append(all, e)
			}
		}
	}
	return all
}

// hasMoved reports whether a row has given up the event with an id.
func hasMoved(row *table.Order, eventID string) bool {
	return slices.ContainsFunc(ordersOf(row), func(o *table.Order) bool {
		return slices.ContainsFunc(o.Entries, func(e *table.Entry) bool { return e.Moved && e.EventId == eventID })
	})
}

// stepRelease marks the entries that leave, and takes back what they have counted for.
func stepRelease(row *table.Order, in *Input, out *Output) {
	c, orders := change{isShared: len(row.Earlier) > 0}, ordersOf(row)
	in.reused, out.Outcome = c.isShared, Applied
	for _, o := range orders {
		out.noteFindings(o, in)
	}
	noteChanging(row, in, out)
	for _, e := range leaving(row, in.Event) {
		e.Moved = true
	}
	for _, o := range orders {
		noteEmptied(o, in.Event.OrderID)
		retractOutdated(o, &c, in, out)
		count(o, &c, in, out)
	}
	row.NextDueMs = nextDue(row)
}

// emptiedSuffix ends the id of the deletion that noteEmptied adds.
const emptiedSuffix = ":emptied"

// noteEmptied adds a deletion to an order that only a payment has made, once that payment has left. The order.created
// of the payment's own order may still be on its way.
func noteEmptied(o *table.Order, orderID string) {
	isOwn := func(e *table.Entry) bool { return e.Moved && e.Reference == orderID }
	awaitsCreation := !o.Created && slices.ContainsFunc(o.Entries, isOwn)
	if !isEmptied(o) && !awaitsCreation || slices.ContainsFunc(o.Entries, marksEmptied) {
		return
	}
	like, id := o.Entries[0], orderID+emptiedSuffix
	e := insert(o, sortKey{max(o.CreatedAtMs, like.AtMs), uint32(event.OrderDeleted), xxhash.Sum64String(id)})
	e.EventId, e.Store, e.Imported, e.Undone = id, o.Store, like.Imported, true // until undoDeleted has judged it
	e.Topic, e.Elsewhere, e.Offset, e.ArrivedAtMs = like.Topic, like.Elsewhere, like.Offset, like.ArrivedAtMs
}

func marksEmptied(e *table.Entry) bool {
	return event.Type(e.Type) == event.OrderDeleted && strings.HasSuffix(e.EventId, emptiedSuffix)
}

// isEmptied reports whether a payment provider has created an order, and it has no payment left. That ends if a payment
// joins the order, or if a shop reports it.
func isEmptied(o *table.Order) bool {
	created := o.Creation()
	return created != nil && isFromProcessor(created) && !slices.ContainsFunc(o.Entries, func(e *table.Entry) bool {
		return event.Type(e.Type).IsPayment() && event.Type(e.Type) != event.PaymentFailed && !e.Moved
	})
}

// applyRelease processes a release. Most are only a precaution: they find nothing, and leave no row behind.
func (g *processor) applyRelease(p logic.Input, r *logic.Record, s *shard, in *Input) error {
	row, err := s.open.load(p, r.Key)
	if err != nil {
		return err
	}
	entries := leaving(row, in.Event)
	if len(entries) == 0 {
		return nil
	}
	*in = Input{Event: in.Event, Record: placeOf(r, p.Number()), Watermark: p.Watermark(), Rules: g.ruleSet(),
		Silent: silent(p), imports: s.imports.row}
	in.Attributes, in.Covered = s.readsAttributes(in.Rules), s.counting.set.Covered()
	in.Changing = s.counting.set.Changing()
	s.out.Reset()
	if err := g.safely(r, func() { Step(&g.Settings, row, in, &s.out) }); err != nil {
		p.Refuse(err)
		return s.open.undo(p, &g.Settings)
	}
	s.open.keep()
	for _, e := range entries {
		handOver(p, row, e, in.Event)
	}
	if flag(s.out.Observed, table.FlagHistory); row.ImportedAtMs != 0 {
		s.importedAt = p.Watermark()
	}
	if err := s.collect(p, r.Key); err != nil || !g.SendEach {
		return err
	}
	return s.send(p)
}

// reportPayments tells the aliases group which providers' payments an order has, so that it releases those that belong
// to another. That group doesn't know all the places where an earlier version has left a payment.
func reportPayments(p logic.Partition, orderID string, row *table.Order) {
	for _, o := range ordersOf(row) {
		for _, e := range o.Entries {
			if event.Type(e.Type) == event.PaymentCaptured && !e.Moved && e.Reference != "" && isFromProcessor(e) {
				payment := event.Event{Type: event.PaymentCaptured, PaymentID: e.Reference}
				r := &table.Reference{OrderId: orderID, AtMs: e.AtMs, Indirect: true, Follows: true}
				r.Named = isConfirmed(o, e)
				p.Emit(topology.References, payment.Key(), mustEncode(r.MarshalVT()), nil)
			}
		}
	}
}

// isConfirmed reports whether the order's shop has reported a provider's capture too, with the same amount and within a
// minute. That is as good as naming the payment.
func isConfirmed(o *table.Order, capture *table.Entry) bool {
	return slices.ContainsFunc(o.Entries, func(e *table.Entry) bool {
		apart := event.UnixMilli(e.AtMs).Time().Sub(event.UnixMilli(capture.AtMs).Time()).Abs()
		return e.Type == capture.Type && processorOf(e) == provider.NameOf(capture.EventId) && apart <= time.Minute &&
			e.AmountMinor == capture.AmountMinor && e.Currency == capture.Currency
	})
}

// handOver sends a moved entry to its payment's row in the aliases group, after the order that the release names.
func handOver(p logic.Partition, row *table.Order, e *table.Entry, release *event.Event) {
	ev, now := paymentEvent(e), p.Now().UnixMilli()
	if e.Imported {
		ev.ImportedAt, ev.ImportID = event.UnixMilli(row.ImportedAtMs), importBehind(row, e)
	}
	refer := func(r *table.Reference) { p.Emit(topology.References, ev.Key(), mustEncode(r.MarshalVT()), nil) }
	if _, order, _ := provider.Released(release.ID); order != "" {
		refer(&table.Reference{OrderId: order, AtMs: now, Indirect: true, Named: true, Follows: true})
	}
	stray := &table.Stray{Topic: e.Topic, Partition: p.Number(), Offset: e.Offset, ArrivedMs: now, Key: ev.Key(),
		Value: event.AppendJSON(nil, &ev), Headers: map[string][]byte{logic.HeaderHistory: []byte("true")}}
	if e.Elsewhere > 0 {
		stray.Partition = e.Elsewhere - 1
	}
	refer(&table.Reference{AtMs: e.AtMs, Stray: stray, Follows: true})
}

// importBehind returns the import whose undoing would remove an entry, or "" if there is none.
func importBehind(row *table.Order, e *table.Entry) string {
	hasEntry := func(o *table.Order) bool {
		return slices.ContainsFunc(o.Entries, func(other *table.Entry) bool { return other.EventId == e.EventId })
	}
	for _, id := range row.Provenance.AppendJournalImports(slices.Clone(row.Provenance.GetImports())) {
		if rest, err := Without(row, id); err == nil && (rest == nil || !slices.ContainsFunc(ordersOf(rest), hasEntry)) {
			return id
		}
	}
	return ""
}

// paymentEvent returns the event of a payment's entry, without its order. It is the reverse of fill.
func paymentEvent(e *table.Entry) event.Event {
	ev := event.Event{ID: e.EventId, Type: event.Type(e.Type), At: event.UnixMilli(e.AtMs), Store: e.Store,
		SnapshotAt: event.UnixMilli(e.SnapshotAtMs), TimeAssumed: e.TimeAssumed, Summary: e.Summary,
		CustomerID: e.CustomerId, EmailHash: e.EmailHash, EmailDomain: e.EmailDomain,
		Currency: e.Currency, AmountMinor: statedAmount(e), HasAmount: !e.NoAmount,
		PaymentID: e.Reference, Method: e.Source, DeclineCode: e.Reason, DeclineReason: e.DeclineReason,
		Standalone: e.Standalone, CapturePresumed: e.Presumed,
		Dispute: event.Dispute{Reason: e.DisputeReason, Outcome: e.DisputeOutcome}}
	if part := partIn(&ev); part != nil {
		*part = e.PartId
	}
	if c := e.Card; c != nil {
		ev.Card = event.Card{Fingerprint: c.Fingerprint, BIN: c.Bin, Last4: c.Last4, Country: c.Country,
			Funding: c.Funding, Brand: c.Brand}
	}
	if c := e.Client; c != nil {
		ev.Client = event.Client{IP: c.Ip, DeviceID: c.DeviceId, SessionID: c.SessionId, UserAgent: c.UserAgent}
	}
	if r := e.Risk; r != nil {
		ev.Risk = event.Risk{Score: r.Score, HasScore: r.HasScore, Level: r.Level}
	}
	if c := e.Checks; c != nil {
		ev.Checks = event.Checks{Address: c.Address, PostalCode: c.PostalCode, CVC: c.Cvc, ThreeDSecure: c.ThreeDSecure}
	}
	for _, a := range e.Attributes {
		ev.Attributes = append(ev.Attributes, event.AttributeValue{Name: a.Name, Value: a.Value})
	}
	return ev
}
