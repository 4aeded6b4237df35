package orders

import (
	"cmp"
	"slices"

	"weir/internal/domain/enrich"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/lib/spelling"
)

// merge is the second phase. It stores the event in its order, with the facts that it has, and moves the row's events
// to the orders that they belong to. It reports false for a copy that changes nothing.
//
// Metrics must give up an event under the labels that it was counted with. So whatever merge overwrites, it first
// passes to retract.
func merge(row *table.Order, c *change, in *Input, out *Output) bool {
	ev := in.Event
	if c.order == nil {
		c.order, out.Reused = begin(row, ev), true
	}
	in.reused = len(row.Earlier) > 0
	noteChanging(row, in, out)
	strips := c.erases && c.order.HasAttributes()
	if strips {
		takeBackAll(c.order, out)
		stripAttributes(c.order)
		anonymize(c.order, ev, pseudonymOf(ev.OrderID)) // it may repeat a value that the order has just lost
	}
	keepErased(c.order, ev)
	keepArchived(c.order, ev)
	isReviewed := c.isCopy && review(row, c, in, out)
	isChanged := !c.isCopy || mergeDuplicate(row, c, in, out) || strips
	if !c.isCopy {
		mergeNew(row, c, in, out)
	}
	isRedated := redateStored(row, c.order, in, out)
	if !takeCurrentItems(c.order, in, out) && !isChanged && !isReviewed && !isRedated {
		return false
	}
	c.isShared = c.isShared || len(row.Earlier) > 0 && row.Store != "" || mayHaveStrays(c.order)
	if !c.isShared {
		c.movesAttempts = isAttempt(c.entry) || isOutcome(c.entry)
		return true
	}
	reassign(row, out.fresh, ev.Type == event.OrderUpdated, out)
	in.reused = len(row.Earlier) > 0
	c.movesAttempts = ev.Type == event.OrderCreated || ev.Type.IsPayment() || row.Store != ""
	return true
}

// begin adds an empty order for ev and returns it. The row itself always holds the newest order.
func begin(row *table.Order, ev *event.Event) *table.Order {
	if int64(ev.At) < row.CreatedAtMs {
		o := new(table.Order)
		at, _ := slices.BinarySearchFunc(row.Earlier, int64(ev.At), func(o *table.Order, at int64) int { return cmp.Compare(o.CreatedAtMs, at) })
		row.Earlier = slices.Insert(row.Earlier, at, o)
		return o
	}
	earlier, importedAt := row.Earlier, row.ImportedAtMs
	row.Earlier, row.ImportedAtMs = nil, 0
	earlier = append(earlier, row.CloneVT())
	row.ResetVT()
	row.Earlier, row.ImportedAtMs = earlier, importedAt
	return row
}

// mergeNew adds an event that the row doesn't have yet.
func mergeNew(row *table.Order, c *change, in *Input, out *Output) {
	ev, waiting := in.Event, Uncounted(row)
	orders := []*table.Order{row}
	if c.isShared {
		orders = ordersOf(row)
	}
	for _, o := range orders {
		out.noteFindings(o, in)
	}
	if c.isShared && attributesMove(orders, in) {
		for _, o := range orders {
			takeBackAll(o, out)
		}
	}
	c.entry = addEntry(c.order, in, c.id, out)
	learn(c.order, ev, c.creates, out)
	if out.Outcome = Applied; c.isShared {
		return // the order is known, and reassign updates LastAtMs
	}
	row.LastAtMs = max(row.LastAtMs, int64(ev.At))
	if out.Waiting = int(Uncounted(row) - waiting); !row.Created {
		out.Outcome = Waiting
	}
}

// stood has the findings that an order stood by before the current step.
type stood struct {
	order    *table.Order
	findings []*table.Finding
}

// noteFindings remembers an order's findings before it changes, so that count sends only those that differ.
func (o *Output) noteFindings(order *table.Order, in *Input) {
	if findings := told(order, in.Event.OrderID, in); findings != nil {
		o.stood = append(o.stood, stood{order, findings})
	}
}

// addEntry stores the current event in an order.
func addEntry(row *table.Order, in *Input, id uint64, out *Output) *table.Entry {
	ev := in.Event
	e := insert(row, sortKey{int64(ev.At), kind(row, ev.Type), identityOf(row, ev, id)})
	out.fresh = e
	fill(e, in, row)
	retractFollowers(row, e, out)
	takeAttributes(row, e, in, out)
	return e
}

// kind is the type under which an event is kept: an order is created once, what creates it again is an update. Another order with the same id
// is not: see isAnother. A summary is kept as a capture.
func kind(row *table.Order, t event.Type) uint32 {
	switch {
	case t == event.OrderCreated && row.Created:
		t = event.OrderUpdated
	case t == event.PaymentSummary:
		t = event.PaymentCaptured
	}
	return uint32(t)
}

// identityOf returns the hash that identifies an event within its order, given the hash of its event id. Event ids
// alone aren't unique: each database table numbers its rows from 1, and all events of a payment may share the payment's
// id. Other groups identify an event by its time and this hash, so if both collide, the event type is mixed in.
func identityOf(row *table.Order, ev *event.Event, id uint64) uint64 {
	for _, e := range row.Entries {
		if e.IdHash == id && e.AtMs == int64(ev.At) {
			return typed(id, ev.Type)
		}
	}
	return id
}

// sortKey is the order of a row's entries.
type sortKey struct {
	at   int64
	kind uint32
	id   uint64
}

func (k sortKey) before(e *table.Entry) bool {
	if k.at != e.AtMs {
		return k.at < e.AtMs
	}
	if k.kind != e.Type {
		return k.kind < e.Type
	}
	return k.id < e.IdHash
}

func sortEntries(entries []*table.Entry) {
	slices.SortFunc(entries, func(a, b *table.Entry) int {
		return cmp.Or(cmp.Compare(a.AtMs, b.AtMs), cmp.Compare(a.Type, b.Type), cmp.Compare(a.IdHash, b.IdHash))
	})
}

// insert makes room for an entry at its place. Rows from a pool have empty entries beyond their length: one of them is taken.
func insert(row *table.Order, k sortKey) *table.Entry {
	n := len(row.Entries)
	var e *table.Entry
	if n < cap(row.Entries) {
		row.Entries = row.Entries[:n+1]
		e = row.Entries[n]
	} else {
		row.Entries = append(row.Entries, nil)
	}
	if e == nil {
		e = table.EntryFromVTPool()
	}
	i := n
	for i > 0 && k.before(row.Entries[i-1]) {
		row.Entries[i] = row.Entries[i-1]
		i--
	}
	row.Entries[i] = e
	e.AtMs, e.Type, e.IdHash = k.at, k.kind, k.id
	return e
}

// fill sets an entry, which is empty but for its sort key.
func fill(e *table.Entry, in *Input, row *table.Order) {
	ev := in.Event
	e.AmountMinor, e.Currency = ev.AmountMinor, ev.Currency
	if !ev.HasAmount && !ev.Type.IsPayment() { // an order's entry has a currency if and only if it has a total
		e.Currency = ""
	}
	switch {
	case ev.Type.IsPayment():
		e.Source, e.Reference, e.Country, e.Reason = ev.Method, ev.PaymentID, ev.Card.Country, ev.DeclineCode
		fillPayment(e, ev)
	case ev.Type.IsShipment():
		e.Source, e.Reference, e.Country = ev.Carrier, ev.ShipmentID, ev.Country
		e.ExpectedAtMs = int64(ev.ExpectedAt)
	default:
		e.Reason = ev.CancelReason
	}
	if b := &ev.Breakdown; *b != (event.Breakdown{}) {
		e.Breakdown = &table.Breakdown{TaxMinor: b.Tax.Minor, HasTax: b.Tax.Known, ShippingMinor: b.Shipping.Minor,
			HasShipping: b.Shipping.Known, DiscountMinor: b.Discount.Minor, HasDiscount: b.Discount.Known}
	}
	if namesItems(ev) {
		e.Items = itemsOf(ev)
	}
	e.NoAmount = ev.Type.IsPayment() && !ev.HasAmount
	e.NoLines = ev.Type == event.OrderUpdated && ev.SnapshotAt != 0 && !hasCurrentItems(row, ev)
	e.EventId, e.Omitted, e.SnapshotAtMs = ev.ID, omitted(ev), int64(cmp.Or(ev.SnapshotAt, ev.ImportedAt))
	e.IdSourceHash = idSourceOf(ev)
	e.Imported, e.TimeAssumed, e.Store = ev.ImportedAt != 0, ev.TimeAssumed, ev.Store
	e.Standalone = ev.Standalone && ev.Type == event.PaymentRefunded
	if ev.Summary || ev.Type == event.PaymentSummary {
		e.Summary, e.StatedMinor = true, ev.AmountMinor
	}
	e.Topic, e.Offset, e.ArrivedAtMs, e.Counted = in.Record.Topic, in.Record.Offset, int64(in.Record.ArrivedAt), false
	if e.Elsewhere = in.Record.Elsewhere; e.Elsewhere == in.Record.Partition+1 {
		e.Elsewhere = 0
	}
	if ev.Type.IsShipment() && e.ExpectedAtMs == 0 {
		e.ExpectedAtMs = firstExpected(row, e)
	}
}

// fillPayment keeps what rules ask of a payment, which may have to wait for its order.
func fillPayment(e *table.Entry, ev *event.Event) {
	if c := &ev.Card; *c != (event.Card{Expiry: c.Expiry}) { // the expiry isn't stored
		e.Card = &table.Card{Fingerprint: c.Fingerprint, Bin: c.BIN, Last4: c.Last4, Country: c.Country, Funding: c.Funding,
			Brand: c.Brand}
	}
	e.Client = client(&ev.Client)
	e.CustomerId, e.EmailHash, e.EmailDomain = ev.CustomerID, ev.EmailHash, ev.EmailDomain // see dropPayers
	e.PartId, e.DeclineReason = partID(ev), ev.DeclineReason
	e.DisputeReason, e.DisputeOutcome = ev.Dispute.Reason, ev.Dispute.Outcome
	e.Presumed = ev.CapturePresumed && ev.Type == event.PaymentCaptured
	if r := &ev.Risk; *r != (event.Risk{}) {
		e.Risk = &table.Risk{Score: r.Score, HasScore: r.HasScore, Level: r.Level}
	}
	if c := &ev.Checks; *c != (event.Checks{}) {
		e.Checks = &table.Checks{Address: c.Address, PostalCode: c.PostalCode, Cvc: c.CVC, ThreeDSecure: c.ThreeDSecure}
	}
}

// client is nil where the event tells nothing of it.
func client(c *event.Client) *table.Client {
	if *c == (event.Client{}) {
		return nil
	}
	return &table.Client{Ip: c.IP, DeviceId: c.DeviceID, SessionId: c.SessionID, UserAgent: c.UserAgent}
}

// firstExpected is the first date that the shipment's own topic told before e. Other topics do not count, so that interleaving does
// not matter.
func firstExpected(row *table.Order, e *table.Entry) int64 {
	var first *table.Entry
	for _, other := range row.Entries {
		if other != e && event.Type(other.Type).IsShipment() && other.ExpectedAtMs != 0 && other.Reference == e.Reference &&
			other.Topic == e.Topic && (first == nil || other.Offset < first.Offset) {
			first = other
		}
	}
	if first == nil {
		return 0
	}
	return first.ExpectedAtMs
}

const (
	maxOmitted      = 8 // per event
	maxOmittedBytes = 200
)

// omitted describes the optional fields that were dropped from an event, and why.
func omitted(ev *event.Event) []string {
	if len(ev.Omitted) == 0 {
		return nil
	}
	var all []string
	for _, m := range ev.Omitted[:min(len(ev.Omitted), maxOmitted)] {
		all = append(all, spelling.Shorten(m.Field+": "+m.Detail, maxOmittedBytes))
	}
	return all
}

// takeAttributes stores an event's custom fields in its entry. The order's value for each field comes from the latest
// event that has it. If this event changes a value that metrics or rules use, all of the order's events are retracted
// so that they are recounted.
func takeAttributes(row *table.Order, e *table.Entry, in *Input, out *Output) {
	keepRate(row, in.Event)
	if len(in.Event.Attributes) == 0 {
		return
	}
	if in.Attributes && changesAttributes(row, e, in.Event) {
		takeBackAll(row, out)
	}
	e.Attributes = attributesOf(in.Event)
}

func attributesOf(ev *event.Event) []*table.Attribute {
	all := make([]*table.Attribute, len(ev.Attributes))
	for i, a := range ev.Attributes {
		all[i] = &table.Attribute{Name: a.Name, Value: a.Value}
	}
	return all
}

// keepRate drops the base-currency total from an update that repeats the order's total. The update was converted at
// another day's exchange rate, and would otherwise change the amount. Only order events are considered, because
// payments and shipments can arrive in any order relative to them.
func keepRate(row *table.Order, ev *event.Event) {
	isSame := row.Created && ev.AmountMinor == row.TotalMinor && ev.Currency == row.Currency
	isConverted := func(e *table.Entry) bool {
		return event.Type(e.Type).Stream() == "orders" && e.Attribute(enrich.BaseTotal) != ""
	}
	if !isSame || len(ev.Attributes) == 0 || ev.Type.Stream() != "orders" ||
		!slices.ContainsFunc(row.Entries, isConverted) {
		return
	}
	ev.Attributes = slices.DeleteFunc(ev.Attributes, func(a event.AttributeValue) bool {
		// If the base currency has changed since, the amount that is kept must keep its currency too.
		return a.Name == enrich.BaseTotal || a.Name == enrich.BaseCurrency && row.Attribute(a.Name) != ""
	})
}

// changesAttributes reports whether ev would change any of the order's custom field values. e is ev's entry, which has
// no attributes yet.
func changesAttributes(row *table.Order, e *table.Entry, ev *event.Event) bool {
	later := row.Entries[slices.Index(row.Entries, e)+1:]
	return slices.ContainsFunc(ev.Attributes, func(a event.AttributeValue) bool {
		hasField := func(e *table.Entry) bool { return e.Attribute(a.Name) != "" }
		return !slices.ContainsFunc(later, hasField) && row.Attribute(a.Name) != a.Value
	})
}

// attributesMove reports whether an event for a reused id could change the custom fields of several orders. That is
// possible because events may be reassigned from one order to another.
func attributesMove(orders []*table.Order, in *Input) bool {
	return in.Attributes && (len(in.Event.Attributes) > 0 || slices.ContainsFunc(orders, (*table.Order).HasAttributes))
}
