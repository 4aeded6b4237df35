package rule

import (
	"cmp"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/domain/window"
	"weir/internal/event"
)

// OrderSpec is what a document says of a rule that one order's own events decide: one of the three.
type OrderSpec struct {
	Reconcile *Reconcile
	Sequence  *Sequence
	Expect    *Expect
}

// Reconcile compares an order's money, in the order's currency, or its parcels with its holds.
type Reconcile struct {
	Check     string        // a key of reconcileChecks
	Tolerance string        // "0.50" in major units of the order's currency, or "1%"; "" = none
	Settle    time.Duration // a payment is judged so long after its time, so that a correction finds it; 0 = at once
}

// Sequence says that Before has happened when Event happens. Both are milestones, such as paid,
// or types of events, of which the first counts.
type Sequence struct {
	Event  string
	Before string
	Settle time.Duration // it is judged once the watermark has come so far beyond Event's time
}

// Expect says that Event happens until Within after After, unless one of Unless does. All are milestones or types of events.
type Expect struct {
	Event  string
	Within time.Duration
	After  string
	Unless []string
}

// maxOrderSpan bounds the durations of order rules.
const maxOrderSpan = 3660 * 24 * time.Hour

// orderCheck is what an order rule looks for.
type orderCheck uint8

const (
	checkCapturesOverTotal orderCheck = iota
	checkCaptureDiffers
	checkDuplicateCapture
	checkRefundsOverCaptures
	checkShippedWhileHeld
	checkSequence
	checkExpect
)

var reconcileChecks = map[string]struct {
	check orderCheck
	finds string
}{
	"captures_over_total": {checkCapturesOverTotal, "captures that add up to more than the order's total"},
	"capture_differs": {checkCaptureDiffers,
		"a capture that differs from the total with which the order was placed"},
	"duplicate_capture": {checkDuplicateCapture, "a capture that repeats an earlier one"},
	"refunds_over_captures": {checkRefundsOverCaptures, "refunds that add up to more than the captures; " +
		"if Stripe or Adyen reports a refund, weir waits for that payment's capture"},
	"shipped_while_held": {checkShippedWhileHeld, "a parcel that left while its order was held"},
}

// orderRule is a compiled rule of kind reconcile, sequence or expect.
type orderRule struct {
	rule      *Rule
	check     orderCheck
	tolerance tolerance
	wait      time.Duration // settle, or within
	event     milestone
	other     milestone   // before, or after
	ends      []milestone // each ends the wait for what is missing
	promised  bool        // the deadline respects the date that the shop has promised
	unless    *node       // nil if the rule has no exception
	excepts   condFn      // evaluates `unless`
}

// newOrderRule compiles what a document says. Errors begin with the key that is wrong.
func newOrderRule(r *Rule, spec OrderSpec) (*orderRule, error) {
	o := &orderRule{rule: r}
	var err error
	switch {
	case spec.Reconcile != nil:
		s := spec.Reconcile
		reconcile, known := reconcileChecks[s.Check]
		if !known {
			return nil, fmt.Errorf("reconcile.check: %q is not one of captures_over_total, capture_differs, "+
				"duplicate_capture, refunds_over_captures, shipped_while_held", s.Check)
		}
		o.check = reconcile.check
		if o.tolerance, err = parseTolerance(s.Tolerance); err != nil {
			return nil, fmt.Errorf("reconcile.tolerance: %w", err)
		}
		o.wait, err = s.Settle, checkSpan("reconcile.settle", s.Settle)
	case spec.Sequence != nil:
		s := spec.Sequence
		o.check, o.wait = checkSequence, s.Settle
		err = errors.Join(o.event.parse("sequence.event", s.Event), o.other.parse("sequence.before", s.Before), checkSpan("sequence.settle", s.Settle))
		if err == nil && o.event == o.other {
			err = fmt.Errorf("sequence.before: %s is the same as sequence.event; choose another milestone", s.Before)
		}
		o.ends = []milestone{o.other, {name: "cancelled"}}
	case spec.Expect != nil:
		err = o.expectation(spec.Expect)
	default:
		err = errors.New("an order rule requires reconcile, sequence or expect")
	}
	if err != nil {
		return nil, err
	}
	return o, nil
}

func (o *orderRule) expectation(s *Expect) error {
	o.check, o.wait = checkExpect, s.Within
	err := errors.Join(o.event.parse("expect.event", s.Event), o.other.parse("expect.after", s.After), checkSpan("expect.within", s.Within))
	if err == nil && s.Within == 0 {
		err = errors.New("expect.within: missing time limit, such as 48h")
	}
	if err == nil && o.event == o.other {
		err = fmt.Errorf("expect.event: %s is the same as expect.after; choose another milestone", s.Event)
	}
	o.ends = []milestone{o.event}
	o.ends[0].isAwaited = true
	for _, name := range s.Unless {
		var m milestone
		err = errors.Join(err, m.parse("expect.unless", name))
		o.ends = append(o.ends, m)
	}
	return err
}

func checkSpan(key string, d time.Duration) error {
	if d < 0 || d > maxOrderSpan {
		return fmt.Errorf("%s: %v is not between 0 and %s", key, d, window.FormatSpan(maxOrderSpan))
	}
	return nil
}

// tolerance is what money may be off by: ten-thousandths of a major unit, or of a percent.
type tolerance struct {
	value   uint64
	percent bool
	text    string
}

const maxTolerance = 1_000_000_000 // major units

func parseTolerance(text string) (tolerance, error) {
	number, percent := strings.CutSuffix(text, "%")
	whole, fraction, _ := strings.Cut(number, ".")
	t := tolerance{percent: percent, text: text}
	if text == "" {
		return t, nil
	}
	v, err := strconv.ParseUint(whole+(fraction + "0000")[:max(4, len(fraction))], 10, 64)
	if err != nil || whole == "" || len(fraction) > 4 {
		return t, fmt.Errorf("%q is not an amount (0.50) or a percentage (1%%) with at most four decimals", text)
	}
	if t.value = v; percent && v > 100*10_000 || v > maxTolerance*10_000 {
		return t, fmt.Errorf("%s is too large; the maximum is 100%% or an amount of %d", text, maxTolerance)
	}
	return t, nil
}

// of is the tolerance for an amount in minor units, rounded down.
func (t tolerance) of(minor int64, currency string) int64 {
	switch {
	case t.value == 0 || minor < 0:
		return 0
	case t.percent:
		high, low := bits.Mul64(uint64(minor), t.value)
		share, _ := bits.Div64(high, low, 1_000_000) // value ≤ 1,000,000: it does not overflow
		return int64(share)
	}
	v := t.value
	for digits, _ := event.Exponent(currency); digits < 4; digits++ {
		v /= 10
	}
	return int64(v)
}

// Streams are kinds of events besides those of orders. Not every shop sends them.
type Streams uint8

// The streams.
const (
	Payments Streams = 1 << iota
	Shipments
)

// milestone is something that happens once to an order: a state it reaches, or the first event of a type.
type milestone struct {
	name string
	kind event.Type // 0: a state

	isAwaited bool // a rule expects it, so dispatched means all of the order, and not its first parcel
}

var milestoneWords = []word{
	{"created", "the order was placed"},
	{"paid", "the captures have reached the order's total"},
	{"dispatched", "the first parcel has left; if a rule expects it, all lines of the order have"},
	{"delivered", "the last parcel was delivered; a return doesn't change that"},
	{"cancelled", "the order was cancelled, and not reopened"},
	{"refunded", "the order was refunded in full, whereas payment.refunded is its first refund of any amount"},
}

var milestones = namesOf(milestoneWords)

func (m *milestone) parse(key, name string) error {
	m.name = name
	if slices.Contains(milestones, name) {
		return nil
	}
	kind, ok := event.ParseType(name)
	if !ok {
		return fmt.Errorf("%s: %q is neither a milestone (%s) nor an event type such as payment.captured",
			key, name, strings.Join(milestones, ", "))
	}
	if kind.IsLabel() {
		return fmt.Errorf("%s: %w", key, errLabel)
	}
	if kind.IsSetup() {
		return fmt.Errorf("%s: %w", key, errSetup)
	}
	m.kind = kind
	return nil
}

// stream is whose events tell of it; 0: those of orders.
func (m *milestone) stream() Streams {
	switch {
	case m.name == "paid" || m.name == "refunded" || m.kind.IsPayment():
		return Payments
	case m.name == "dispatched" || m.name == "delivered" || m.kind.IsShipment():
		return Shipments
	}
	return 0
}

// at is when it happened, 0 if it has not. known is false where that cannot be told: no one knows when an order
// is paid that has no total, or whose money came in another currency or without an amount.
func (m *milestone) at(o *table.Order) (at event.UnixMilli, known bool) {
	switch m.name {
	case "created":
		return event.UnixMilli(o.CreatedAtMs), true
	case "paid":
		return event.UnixMilli(o.PaidAtMs), o.PaidAtMs != 0 || o.HasTotal(false) && isCapturedKnown(o)
	case "dispatched":
		if m.isAwaited {
			shipped, isDue := o.ShippedAtMs()
			return event.UnixMilli(shipped), isDue
		}
		return event.UnixMilli(o.DispatchedAtMs), true
	case "delivered":
		return event.UnixMilli(field.DeliveredAt(o)), true
	case "cancelled":
		return event.UnixMilli(o.CancelledAtMs), true
	case "refunded":
		return refundedAt(o)
	}
	for _, e := range o.Entries {
		if counts(e, m.kind) {
			return event.UnixMilli(e.AtMs), true
		}
	}
	return 0, true
}

// entry is the event by which it happened.
func (m *milestone) entry(o *table.Order) *table.Entry {
	at, _ := m.at(o)
	kind := m.kind
	switch m.name {
	case "created":
		kind = event.OrderCreated
	case "paid":
		kind = event.PaymentCaptured
		if o.TotalMinor == 0 {
			kind = event.OrderCreated
		}
	case "dispatched":
		kind = event.ShipmentDispatched
	case "delivered":
		kind = event.ShipmentDelivered
	case "cancelled":
		kind = event.OrderCancelled
	case "refunded":
		kind = event.PaymentRefunded
	}
	for _, e := range o.Entries {
		if counts(e, kind) && event.UnixMilli(e.AtMs) == at &&
			(m.name != "paid" || kind != event.PaymentCaptured || e.Currency == o.Currency) {
			return e
		}
	}
	return nil
}

// isAssumed reports whether the milestone was reached at a time that is only assumed.
func (m *milestone) isAssumed(o *table.Order) bool {
	at, _ := m.at(o)
	return at != 0 && m.entry(o).GetTimeAssumed()
}

// counts reports whether an entry has the given type and hasn't been undone. A summary is stored as a capture, which is
// undone once other captures cover it, but it remains a summary.
func counts(e *table.Entry, kind event.Type) bool {
	return event.Type(e.Type) == kind && !e.Undone || kind == event.PaymentSummary && e.IsCaptureSummary()
}

// refundedAt returns when refunds reached all that was captured, or the total if no capture is known. Whether they did
// is unknown if a refund has no amount, or if some of the money moved in another currency.
func refundedAt(o *table.Order) (at event.UnixMilli, known bool) {
	owed, isCertain := cmp.Or(o.CapturedMinor, o.TotalMinor), true
	for _, e := range o.Entries {
		switch {
		case !counts(e, event.PaymentRefunded):
		case paidElsewhere(o):
			return 0, false
		case e.NoAmount || e.Currency != o.Currency || e.Currency == "":
			isCertain = false
		default:
			if owed -= e.AmountMinor; owed <= 0 {
				return event.UnixMilli(e.AtMs), true
			}
		}
	}
	return 0, isCertain
}

// isCapturedKnown reports whether CapturedMinor is all that has been captured. It lacks captures in another currency,
// and those without an amount, such as an event that only says "order paid".
func isCapturedKnown(o *table.Order) bool {
	lacksAmount := func(e *table.Entry) bool { return counts(e, event.PaymentCaptured) && e.NoAmount && !e.Summary }
	return !paidElsewhere(o) && !slices.ContainsFunc(o.Entries, lacksAmount)
}

// paidElsewhere reports whether money was captured in another currency than the order's. Without a rate no one knows how
// much of it that pays.
func paidElsewhere(o *table.Order) bool {
	return slices.ContainsFunc(o.Entries, func(e *table.Entry) bool {
		return counts(e, event.PaymentCaptured) && e.Currency != o.Currency && e.AmountMinor != 0
	})
}
