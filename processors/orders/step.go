package orders

import (
	"fmt"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/domain/outcome"
	"weir/internal/domain/rule"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// Outcome is what became of an event.
type Outcome uint8

// The outcomes.
const (
	Applied   Outcome = iota + 1 // it is in the row, and in Contributions where it counts
	Duplicate                    // its id was applied before: it counts once, but a copy may correct it
	Waiting                      // it is in the row, and counts without its order so far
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
	// DatesReports moves reports of fraud to when they were known, as a backtest must. See outcome.DateReport.
	DatesReports bool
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

	Attributes bool         // metrics or rules read the shop's own fields
	Covered    []event.Type // of the events whose lines metrics read
	Changing   metric.Changing

	reused        bool           // several orders have the id
	judgesImports bool           // see Settings
	imports       *table.Imports // nil = no order was ever deleted
	wasErased     bool           // the event's customer has been erased since it happened
	isPlaced      bool           // the aliases group has chosen the event's order
	isReplay      bool           // the event comes from the row's journal
	hasShelf      bool           // an archived order has the event's order id; see processor.recall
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
	stood     []stood
	facts     rule.Facts
	then      rule.Facts    // of an event that counts anew
	earlier   rule.Observed // what that event had shown
}

// Reset makes o ready for the next Step; its memory is used again.
func (o *Output) Reset() {
	o.Outcome, o.Detail, o.Waiting, o.Reused = 0, "", 0, false
	clear(o.takenBack)
	clear(o.snapshots)
	clear(o.stood)
	o.fresh, o.deleted, o.takenBack, o.snapshots = nil, nil, o.takenBack[:0], o.snapshots[:0]
	o.stood = o.stood[:0]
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
// does not block. The phases are in stepEvent.
func Step(s *Settings, row *table.Order, in *Input, out *Output) {
	if ev := in.Event; s.DatesReports &&
		(outcome.BearsOnFraud(ev.Type, ev.CancelReason) || ev.Type == event.PaymentReviewOpened && ev.ImportedAt != 0) {
		dateReport(s, row, in)
	}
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
	leaveTotals(row, out)
	switch {
	case in.Event.Type.IsLabel():
		stepLabel(row, in, out)
	case isRelease(in.Event):
		stepRelease(row, in, out)
	default:
		stepEvent(s, row, in, out)
	}
	enterTotals(row, in, out)
	if before != nil && out.Outcome != Expired && out.Outcome != Refused {
		observeFraud(before, row, in, out)
	}
}

// stepEvent applies any event but a label, in four phases. The files of each phase are named after it.
func stepEvent(s *Settings, row *table.Order, in *Input, out *Output) {
	// Identify: which order is the event for, does that order have it already, and may the row take it?
	c, ok := identify(s, row, in, out)
	if !ok {
		return
	}
	// Merge: store the event and the facts that it has.
	if !merge(row, &c, in, out) {
		return
	}
	changed := []*table.Order{c.order}
	if c.isShared {
		changed = ordersOf(row)
	}
	for _, o := range changed {
		if c.isShared {
			noteEmptied(o, in.Event.OrderID)
		}
		// Retract: take back what no longer counts as it did.
		retractOutdated(o, &c, in, out)
		// Count: pass what is new or was retracted to metrics and rules.
		count(o, &c, in, out)
	}
	row.NextDueMs = nextDue(row)
}

// change is what each phase of a step finds out for the following ones.
type change struct {
	id    uint64       // the hash of the event's id
	order *table.Order // which of the row's orders takes the event; nil until merge has added a new one
	entry *table.Entry // the event in that order; nil until merge has stored a new one

	isCopy        bool // the order already has the event
	creates       bool // the event creates the order
	erases        bool // the event shows that the order is an erased customer's
	isShared      bool // events may move between the orders that share the row
	movesAttempts bool // other entries may imply a payment attempt than before
}
