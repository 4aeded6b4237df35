package orders

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/outcome"
	"weir/topology/rule"
	"weir/topology/table"
)

// Outcome is what became of an event.
type Outcome uint8

// The outcomes.
const (
	Applied   Outcome = iota + 1 // it is in the row, and in Contributions where it counts
	Duplicate                    // its id was applied before: it counts once, but a copy may correct it (see copies.go)
	Waiting                      // it is in the row and will count once its order is there
	Expired                      // older than the retention and without a row: whether it was counted before cannot be told
	Refused                      // the row is full
)

// String returns the outcome's name; Expired and Refused are reasons of dead letters.
func (o Outcome) String() string {
	switch o {
	case Applied:
		return "applied"
	case Duplicate:
		return "duplicate"
	case Waiting:
		return "waiting"
	case Expired:
		return "expired"
	case Refused:
		return "refused"
	}
	return "none"
}

// Settings of group orders. They must be the same on every instance.
type Settings struct {
	Retention  time.Duration // of a row after its order's last event
	MaxEntries int           // events that one order can have
	MaxWaiting int           // of them, those that can come before order.created
	// MaySendLess: a shop that has never sent a payment or a shipment may not send any. So their absence proves nothing.
	MaySendLess bool
	Zone        *time.Location // the shop's; nil means UTC
	// JudgesImports makes rules judge imported events like live ones, as a backtest must.
	JudgesImports bool
}

// DefaultSettings are the settings of a shop that set none.
func DefaultSettings() Settings {
	return Settings{Retention: 180 * 24 * time.Hour, MaxEntries: 1000, MaxWaiting: 200}
}

// Validate names the setting that is wrong.
func (s *Settings) Validate() error {
	switch {
	case s.Retention < 24*time.Hour:
		return fmt.Errorf("orders.retention is %v, but must be at least 1d", s.Retention)
	case s.MaxEntries < 10 || s.MaxEntries > 100_000:
		return fmt.Errorf("orders.max_entries is %d, but must be between 10 and 100,000", s.MaxEntries)
	case s.MaxWaiting < 1 || s.MaxWaiting >= s.MaxEntries:
		return fmt.Errorf("orders.max_waiting is %d, but must be between 1 and max_entries − 1, "+
			"to leave room for order.created", s.MaxWaiting)
	}
	return nil
}

// Record is where an event stands in Kafka.
type Record struct {
	Topic     string
	Partition int32
	Offset    int64
	ArrivedAt event.UnixMilli // the record's Kafka timestamp
	Elsewhere int32           // its partition + 1, if that is not the row's; Partition is always the row's
}

// Input is one event of an order. Step keeps strings of the event, nothing else.
type Input struct {
	Event     *event.Event
	Record    Record
	Watermark event.UnixMilli // of the partition; 0 = unknown
	Expired   event.UnixMilli // rows up to here may have expired under an earlier retention; 0 = none
	Rules     *rule.Set       // nil = none
	Silent    rule.Streams    // from which no event has come yet

	Attributes bool // metrics or rules read the shop's own fields

	reused        bool           // several orders have the id
	judgesImports bool           // see Settings
	imports       *table.Imports // nil = no order was ever deleted
	wasErased     bool           // the event's customer has been erased since it happened
	isReplay      bool           // the event comes from the row's journal
}

// Contribution is something that metrics count.
type Contribution struct {
	Facts metric.Facts
	Sign  int64 // −1 takes an earlier contribution back
}

// Output is what follows from one event. Contributions point into the row: use them before the row goes back to its pool.
type Output struct {
	Outcome       Outcome
	Detail        string // why, for Expired and Refused
	Contributions []Contribution
	Observed      []rule.Observed  // of each event that counts now, in their order; nothing without rules
	Findings      []*table.Finding // those in Observed too
	Waiting       int              // change of how many events wait for their order
	Reused        bool             // another order has the id of one that is known

	fresh     *table.Entry   // of the current event
	deleted   []*table.Order // earlier orders with this id that the row has dropped
	takenBack []takenBack
	snapshots []snapshot
	facts     rule.Facts
	then      rule.Facts    // of an event that counts anew
	earlier   rule.Observed // what that event had shown
}

// Reset makes o ready for the next Step; its memory is used again.
func (o *Output) Reset() {
	o.Outcome, o.Detail, o.Waiting, o.Reused = 0, "", 0, false
	clear(o.takenBack)
	clear(o.snapshots)
	o.fresh, o.deleted, o.takenBack, o.snapshots = nil, nil, o.takenBack[:0], o.snapshots[:0]
	o.Contributions = o.Contributions[:0]
	o.Observed = o.Observed[:0]
	clear(o.Findings)
	o.Findings = o.Findings[:0]
}

// refusal returns the cause for the dead letter of an event that is Expired or Refused.
func (o *Output) refusal() error {
	return &event.Malformed{Reason: event.Reason(o.Outcome.String()), Detail: o.Detail}
}

// Step folds one event into its order's row, which is empty for an order that was never seen. It keeps no state, reads no clock and
// does not block.
func Step(s *Settings, row *table.Order, in *Input, out *Output) {
	if row.Provenance != nil || importOf(in.Event) != "" {
		stepTracked(s, row, in, out)
	} else {
		stepUntracked(s, row, in, out)
	}
}

// stepUntracked is Step without the record of where the row's events came from.
func stepUntracked(s *Settings, row *table.Order, in *Input, out *Output) {
	in.reused, in.judgesImports = false, s.JudgesImports
	var before *table.Order
	if in.Rules != nil && (outcome.BearsOnFraud(in.Event.Type, in.Event.CancelReason) || mayBeFraud(row)) {
		before = row.CloneVT()
	}
	if in.Event.Type.IsLabel() {
		stepLabel(row, in, out)
	} else {
		stepEvent(s, row, in, out)
	}
	if before != nil && out.Outcome != Expired && out.Outcome != Refused {
		observeFraud(before, row, in, out)
	}
}

// stepEvent applies any event but a label.
func stepEvent(s *Settings, row *table.Order, in *Input, out *Output) {
	ev := in.Event
	if ev.Summary {
		readSummary(ev)
	}
	if in.wasErased {
		eraseOnArrival(row, ev)
	}
	id := idOf(ev)
	row.ImportedAtMs = max(row.ImportedAtMs, int64(ev.ImportedAt))
	if twin := twinOf(row, ev); twin != nil || known(row, ev, id) {
		row.Duplicates++
		out.Outcome = Duplicate
		if twin != nil {
			stepCopy(row, twin, twin.Creation(), in, id, out)
		} else if of, stored := copyOf(row, ev, id); stored != nil {
			stepCopy(row, of, stored, in, id, out)
		}
		return
	}
	if len(row.Earlier) > 0 || ev.Type == event.OrderCreated && row.Created && isAnother(row, ev) {
		stepReused(s, row, in, id, out)
		return
	}
	if !admit(s, row, in, out) {
		return
	}
	keepErased(row, ev)
	before, waiting := told(row, ev.OrderID, in), Uncounted(row)
	entry := addEntry(row, in, id, out)
	row.LastAtMs = max(row.LastAtMs, int64(ev.At))
	created := ev.Type == event.OrderCreated && !row.Created
	learn(row, ev, created, out)
	if out.Outcome, out.Waiting = Applied, int(Uncounted(row)-waiting); !row.Created {
		out.Outcome = Waiting
	}
	if mayHaveStrays(row) {
		finishReused(row, entry, in, map[*table.Order][]*table.Finding{row: before}, out)
		return
	}
	finishStep(row, entry, in, before, out)
}

// finishStep derives the order's state after an entry was added or changed. It then counts and judges what is new or
// was retracted.
func finishStep(row *table.Order, entry *table.Entry, in *Input, before []*table.Finding, out *Output) {
	ev := in.Event
	derive(row, isAttempt(entry) || isOutcome(entry), out)
	if !row.Created {
		for _, t := range out.takenBack {
			if t.then.Counted {
				contribute(row, t.entry, ev.OrderID, in, out)
			}
		}
		observeDeclines(row, ev.OrderID, in, out)
		row.NextDueMs = unplacedDue(row, in)
		return
	}
	for _, e := range row.Entries {
		if !e.Counted {
			contribute(row, e, ev.OrderID, in, out)
		}
	}
	countStages(row, out)
	rejudge(row, ev.OrderID, in, before, out)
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

// admit turns away what a row cannot take. A row is never older than its retention allows, see expiry, so an event at or before
// watermark − retention may have been counted in a row that is gone, unless this row knows its order: what was in an earlier one then
// never counted, for that one did not know it. The same holds for events that were so old under an earlier, shorter retention.
// For imported events, see imports.go.
func admit(s *Settings, row *table.Order, in *Input, out *Output) bool {
	ev := in.Event
	if ev.ImportedAt != 0 && (!row.Created || row.Creation().GetImported()) {
		if out.Detail = whyNotImported(s, in); out.Detail != "" {
			out.Outcome = Expired
			return false
		}
	}
	switch n := len(row.Entries); {
	case !row.Created && ev.ImportedAt == 0 && ev.At <= expiredTo(s, in):
		out.Outcome = Expired
		out.Detail = fmt.Sprintf("order unknown, and orders up to %s have expired (orders.retention, now %v); the event is of %s",
			expiredTo(s, in).Time().Format(time.RFC3339), s.Retention, ev.At.Time().Format(time.RFC3339))
		return false
	case n >= s.MaxEntries:
		out.Outcome = Refused
		out.Detail = fmt.Sprintf("the order already has the maximum of %d events", n)
		return false
	case n >= s.MaxWaiting && !row.Created && ev.Type != event.OrderCreated:
		out.Outcome = Refused
		out.Detail = fmt.Sprintf("the maximum of %d events are already waiting for order.created", n)
		return false
	case overflows(row, in):
		out.Outcome = Refused
		out.Detail = fmt.Sprintf("the order's row would exceed the record size limit of %d bytes", maxRowBytes)
		return false
	}
	return true
}

// expiredTo is the time up to which events may be of orders that have expired; 0 if none have.
func expiredTo(s *Settings, in *Input) event.UnixMilli {
	if in.Watermark == 0 {
		return in.Expired
	}
	return max(in.Expired, in.Watermark.Add(-s.Retention))
}

// kind is the type under which an event is kept: an order is created once, what creates it again is an update. Another order with the same id
// is not: see reused.go. A summary is kept as a capture.
func kind(row *table.Order, t event.Type) uint32 {
	switch {
	case t == event.OrderCreated && row.Created:
		t = event.OrderUpdated
	case t == event.PaymentSummary:
		t = event.PaymentCaptured
	}
	return uint32(t)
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
	e.NoAmount = ev.Type.IsPayment() && !ev.HasAmount
	e.EventId, e.Omitted, e.SnapshotAtMs = ev.ID, omitted(ev), int64(cmp.Or(ev.SnapshotAt, ev.ImportedAt))
	e.Imported, e.TimeAssumed, e.Store = ev.ImportedAt != 0, ev.TimeAssumed, ev.Store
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

// partID returns the id of the capture, refund or dispute that an event is about, or "".
func partID(ev *event.Event) string {
	switch ev.Type {
	case event.PaymentCaptured, event.PaymentCaptureFailed:
		return ev.CaptureID
	case event.PaymentRefunded, event.PaymentRefundFailed:
		return ev.RefundID
	case event.PaymentDisputed, event.PaymentDisputeClosed:
		return ev.Dispute.ID
	}
	return ""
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

// Uncounted is how many events of the row wait for their order.
func Uncounted(row *table.Order) (n int64) {
	for i := 0; !row.Created && i < len(row.Entries); i++ {
		if !event.Type(row.Entries[i].Type).IsAboutDeletion() { // its order may never come
			n++
		}
	}
	return n
}
