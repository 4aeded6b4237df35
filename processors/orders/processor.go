package orders

import (
	"errors"
	"fmt"
	"log/slog"
	"math/bits"
	"strings"
	"sync/atomic"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/domain/rule"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/topology"
	"weir/topology/logic"
	"weir/topology/outputs"
)

// processor applies each event to its order's row.
type processor struct {
	Group
	parsers map[string]*event.Parser // by topic
	rules   *rule.Set                // the rules of the current transaction
	metrics *metric.Set              // the metrics of the current transaction
	shards  [topology.MaxPartitions]*shard
	reused  atomic.Int64 // order ids reused since startup

	forwarded string // the topic on which view servers send labels and changes of status

	transaction int64   // transaction counter
	cellWeight  float64 // as of the last commit; see Held
	sorter      sorter
	sets        sets
	fills       atomic.Bool  // a metric backfill may be pending
	forgotten   atomic.Int64 // time of the newest metric revision whose wait timed out
	rebuiltMs   int64        // when the metrics table was rebuilt, as of the current transaction

	judging  uint64       // hash of the active order rules
	unjudged atomic.Bool  // a scan after a rule change is pending
	undoes   atomic.Bool  // the undoing of an import may be pending
	unnoted  atomic.Bool  // the notes on the archive have to be checked
	untidy   atomic.Bool  // a pass over a shelf is under way
	assigned atomic.Int64 // incremented whenever the shards' cached state may be stale

	sender  *outputs.Sender
	noticed noticed
}

// shard holds a partition's state between records.
type shard struct {
	open         openRow
	in           Input // for timers and for events without an order
	out          Output
	counting     counting
	imports      importLog
	undos        undoLog
	archive      archiveLog
	tidying      tidying
	importedAt   event.UnixMilli // the watermark at which this transaction counted history; 0 if it didn't
	historyAt    event.UnixMilli // wall time of the last event that was late on purpose
	observed     outbox
	settled      settled
	noneSilentIn int64 // the last transaction that found no silent streams
}

// settle reads the reserved rows that events and timers need.
func (s *shard) settle(g *processor, p logic.Partition) error {
	if err := s.counting.settle(g, p); err != nil {
		return err
	}
	if err := s.imports.load(g, p); err != nil {
		return err
	}
	return s.archive.load(g, p, s.imports.row)
}

// prepare sets up the shard's input and output for a step without an event.
func (s *shard) prepare(g *processor, p logic.Partition) {
	rules := g.ruleSet()
	s.in = Input{Watermark: p.Watermark(), Rules: rules, Record: Record{Partition: p.Number()}, Silent: silent(p),
		Attributes: s.readsAttributes(rules), imports: s.imports.row, judgesImports: g.Settings.JudgesImports}
	s.out.Reset()
}

// forgetEvents releases the most recent events. Their strings point into fetch buffers, and would keep those in memory.
func (s *shard) forgetEvents() { s.open.inputs, s.in, s.out = nil, Input{}, Output{} }

// Counters of this group. They are stored in the marks row and commit with the other rows, so they are exact.
const (
	CounterEvents     = "events"
	CounterDuplicates = "duplicates"
	CounterWaiting    = "waiting"          // events that are still waiting for their order
	CounterIgnored    = "ignored"          // records of a type that the mapping skips
	CounterOrphaned   = "orphaned"         // events whose row expired before their order arrived
	CounterReused     = "order_ids_reused" // orders that reused an earlier order's id
	CounterExpired    = "expired"
	CounterRefused    = "refused"
	CounterOmitted    = "omitted:" // plus a field name: unreadable optional values
	CounterNobody     = "nobody:"  // plus a field name: placeholder ids such as N/A

	// These count partitions that have had events, but no payments or no shipments. See Settings.MaySendLess.
	CounterNoPayments  = "partitions_without_payments"
	CounterNoShipments = "partitions_without_shipments"
)

func newProcessor(g Group, parsers map[string]*event.Parser) *processor {
	if g.Logger == nil {
		g.Logger = slog.New(slog.DiscardHandler)
	}
	p := &processor{Group: g, parsers: parsers, forwarded: g.Names.In(topology.Forwarded), cellWeight: maxCellWeight}
	p.sender = outputs.NewSender(joined{&p.Settings}, g.Outputs)
	return p
}

func (g *processor) shard(partition int32) *shard {
	s := g.shards[partition]
	if s == nil {
		s = new(shard)
		g.shards[partition] = s
	}
	return s
}

// Begin loads the rules and metrics for the new transaction.
func (g *processor) Begin() {
	g.transaction++
	rebuiltMs := int64(g.Rebuilds.Of(topology.GroupMetrics))
	defined := g.Metrics.Load()
	g.sender.Begin(defined)
	if set := g.counted(defined); set != g.metrics || rebuiltMs != g.rebuiltMs {
		g.metrics, g.rebuiltMs = set, rebuiltMs
		g.Assigned()
	}
	if g.Rules == nil {
		return
	}
	if set := g.Rules.Load(); set != g.rules {
		before, running := g.judging, g.rules != nil && !g.SendEach
		if g.rules, g.judging = set, judging(set); running && g.judging != before {
			g.unjudged.Store(true)
		}
	}
}

// ruleSet returns the current transaction's rules. With SendEach there are no transactions, so it returns the latest
// rules.
func (g *processor) ruleSet() *rule.Set {
	if g.SendEach && g.Rules != nil {
		return g.Rules.Load()
	}
	return g.rules
}

// Process implements logic.Processor. Every record ends up in a row, a counter or the dead letters.
func (g *processor) Process(p logic.Input, r *logic.Record) error {
	s := g.shard(p.Number())
	staysOpen := false
	defer func() {
		if !staysOpen { // even after a panic, since the next record may be for another order
			s.open.drop()
		}
	}()
	if err := g.apply(p, r, s); err != nil {
		return err
	}
	if staysOpen = r.More && !s.open.isFull(); staysOpen {
		return nil
	}
	return s.open.save(p)
}

// apply applies a record's event to the open row.
func (g *processor) apply(p logic.Input, r *logic.Record, s *shard) error {
	if err := s.settle(g, p); err != nil {
		return err
	}
	if g.isStatus(r) {
		return g.applyStatus(p, r, s)
	}
	if g.isShelve(r) {
		return g.applyShelve(p, r, s)
	}
	if g.isUndo(r) {
		return g.applyUndo(p, r, &s.undos)
	}
	in := s.open.next()
	ev := in.Event
	ev.Type = 0 // the record may be refused before the parser overwrites the previous event
	switch err := g.parse(ev, r, p, p.Now()); {
	case errors.Is(err, event.ErrIgnored):
		p.Count(CounterIgnored, 1)
		return nil
	case err != nil && !event.IsMalformed(err):
		return err
	case err != nil:
		return g.refuse(p, r, ev, err)
	}
	if isUndone, err := s.undos.has(g, p, importOf(ev)); isUndone || err != nil {
		return err
	}
	if event.IsEncoded(r.Key) && !g.SendEach { // only in the simulator; the engine decodes keys earlier
		r.Key = strings.Clone(ev.OrderID)
	}
	if ev.Type.IsLabel() {
		return g.applyLabel(p, r, s, in)
	}
	if g.Aliases && isRelease(ev) {
		return g.applyRelease(p, r, s, in)
	}
	// Without an order, duplicates are recognized for only a day. Older imported ones are refused instead.
	if r.Superseded && !ev.Type.HasOrder() && ev.ImportedAt == 0 {
		p.Count(CounterIgnored, 1)
		return nil
	}
	if p.Observe(ev.At) {
		return nil
	}
	if ev.Summary {
		readSummary(ev)
	}
	if ev.Type == event.PaymentSummary && !ev.HasAmount { // it only links ids, for the aliases group
		p.Count(CounterIgnored, 1)
		return nil
	}
	p.Count(CounterEvents, 1)
	if err := s.imports.noteEvent(p, ev); err != nil {
		return err
	}
	sent := ev.Type
	if ev.ImportedAt != 0 {
		s.importedAt = p.Watermark()
		if !g.Settings.JudgesImports {
			sent = 0 // that an export has payments doesn't mean that the live feed will
		}
	}
	quiet := g.silentAfter(p, s, sent)
	if !ev.Type.HasOrder() {
		return g.orderless(p, r, ev, s)
	}

	row, err := s.open.load(p, r.Key)
	if err != nil {
		return err
	}
	*in = Input{Event: in.Event, Record: placeOf(r, p.Number()), Watermark: p.Watermark(), Expired: g.expire(p),
		Rules: g.ruleSet(), Silent: quiet, imports: s.imports.row, isPlaced: r.Placed}
	in.Attributes, in.Covered = s.readsAttributes(in.Rules), s.counting.set.Covered()
	in.Changing = s.counting.set.Changing()
	if in.wasErased, err = wasErased(p, ev); err != nil {
		return err
	}
	row, err = g.recall(p, s, r.Key, row, in)
	if err != nil {
		return err
	}
	if row == nil {
		p.Count(CounterDuplicates, 1)
		return nil
	}
	s.out.Reset()
	if err := g.safely(r, func() { Step(&g.Settings, row, in, &s.out) }); err != nil {
		return errors.Join(g.refuse(p, r, ev, err), s.open.undo(p, &g.Settings))
	}
	g.count(p, r, ev, &s.out)
	if s.out.Outcome == Expired || s.out.Outcome == Refused {
		return errors.Join(g.refuse(p, r, ev, s.out.refusal()), s.open.undo(p, &g.Settings))
	}
	s.open.keep()
	s.flagHistory(p, in)
	if g.Aliases && (ev.Type == event.OrderCreated || ev.Type == event.PaymentCaptured) && isFromHistory(ev) {
		reportPayments(p, ev.OrderID, row)
	}
	if err := s.retire(g, p, r.Key, s.out.deleted, row); err != nil {
		return err
	}
	if err := s.collect(p, r.Key); err != nil || !g.SendEach {
		return err
	}
	return s.send(p)
}

// readsAttributes reports whether any active metric or rule uses custom fields.
func (s *shard) readsAttributes(rules *rule.Set) bool {
	return s.counting.set.ReadsAttributes() || rules != nil && rules.ReadsAttributes()
}

// silentAfter records an event of type t, and returns the streams from which the partition has never had an event. Once
// there are none, it skips reading the counters for the rest of the transaction.
func (g *processor) silentAfter(p logic.Partition, s *shard, t event.Type) rule.Streams {
	if s.noneSilentIn == g.transaction && !g.SendEach {
		return 0
	}
	if g.Settings.MaySendLess {
		trackStreams(p, t)
	}
	streams := silent(p)
	if streams == 0 {
		s.noneSilentIn = g.transaction
	}
	return streams
}

// trackStreams records which streams a partition has never had an event from. Tracking only starts in an empty
// partition. One that already has rows may have seen every stream, and its alerts must not be withdrawn.
func trackStreams(p logic.Partition, t event.Type) {
	// first event, and no rows moved here from another partition
	if p.Watermark() == 0 && p.Counter(CounterEvents) == 1 {
		p.Count(CounterNoPayments, 1)
		p.Count(CounterNoShipments, 1)
	}
	switch {
	case t.IsPayment() && p.Counter(CounterNoPayments) > 0:
		p.Count(CounterNoPayments, -1)
	case t.IsShipment() && p.Counter(CounterNoShipments) > 0:
		p.Count(CounterNoShipments, -1)
	}
}

func silent(p logic.Partition) (streams rule.Streams) {
	if p.Counter(CounterNoPayments) > 0 {
		streams |= rule.Payments
	}
	if p.Counter(CounterNoShipments) > 0 {
		streams |= rule.Shipments
	}
	return streams
}

// placeOf returns an event's source position. After the source topics gain partitions, its partition may differ from
// that of its order's row.
func placeOf(r *logic.Record, row int32) Record {
	at := Record{Topic: r.Topic, Partition: row, Offset: r.Offset, ArrivedAt: r.Timestamp}
	if r.Partition != row {
		at.Elsewhere = r.Partition + 1
	}
	return at
}

func write(p logic.Partition, key string, row *table.Order) error {
	value, err := row.MarshalVT()
	if err != nil {
		return err
	}
	return p.Set(key, value)
}

func (g *processor) parse(ev *event.Event, r *logic.Record, in logic.Input, now time.Time) (err error) {
	defer g.contain(r, &err)
	return g.read(ev, r, in, now)
}

// read parses a record into ev, or returns the reason for rejecting it. The logic.Input supplies the record's headers,
// and is nil if r is a part that already contains them.
func (g *processor) read(ev *event.Event, r *logic.Record, in logic.Input, now time.Time) error {
	parser, seenAt := g.parsers[r.Topic], event.UnixMilli(now.UnixMilli())
	if parser == nil && r.Topic == g.forwarded { // no source position, so a view server has sent it
		return readLabel(ev, r)
	}
	if parser == nil { // a forwarded event whose source is no longer configured
		return &event.Malformed{Reason: event.ReasonBadValue,
			Detail: fmt.Sprintf("topic %s is not a configured source", r.Topic)}
	}
	if !parser.IsWhole() { // intake has already split records that contain several events
		at := event.Origin{Topic: r.Topic, Key: r.Key, Timestamp: r.Timestamp}
		if in != nil {
			at.Headers = in.Headers
		}
		parts, err := parser.Parts(nil, r.Value, at)
		if err != nil {
			return err
		}
		if len(parts) > 0 {
			r.Value = parts[0]
		}
	}
	if r.Placed {
		return parser.ParsePlaced(ev, r.Key, r.Value, seenAt)
	}
	return g.parseKeyed(parser, ev, r, seenAt)
}

// safely runs a step and converts a panic into an error, so that only this record fails.
func (g *processor) safely(r *logic.Record, step func()) (err error) {
	defer g.contain(r, &err)
	step()
	return nil
}

func (g *processor) contain(r *logic.Record, err *error) {
	if panicked := recover(); panicked != nil {
		*err = logic.Panicked(panicked, g.Logger, topology.GroupOrders, "topic", r.Topic, "partition", r.Partition,
			"offset", r.Offset)
	}
}

func (g *processor) count(p logic.Partition, r *logic.Record, ev *event.Event, out *Output) {
	switch out.Outcome {
	case Duplicate:
		p.Count(CounterDuplicates, 1)
	case Expired:
		p.Count(CounterExpired, 1)
	case Refused:
		p.Count(CounterRefused, 1)
	}
	if out.Waiting != 0 {
		p.Count(CounterWaiting, int64(out.Waiting))
	}
	countOmitted(ev, out.Outcome, p.Count)
	if !out.Reused {
		return
	}
	p.Count(CounterReused, 1)
	if n := g.reused.Add(1); bits.OnesCount64(uint64(n)) == 1 { // log at powers of two
		g.Logger.Warn("order id reused by another order; counting both", "order", r.Key, "reused_ids", n,
			"topic", r.Topic, "partition", r.Partition, "offset", r.Offset)
	}
}

// countOmitted counts each field of an event that was dropped. Duplicate and rejected events aren't counted.
func countOmitted(ev *event.Event, outcome Outcome, count func(name string, n int64)) {
	if outcome != Applied && outcome != Waiting {
		return
	}
	for _, m := range ev.Omitted {
		count(CounterOmitted+m.Field, 1)
	}
	ev.Nobody.Each(func(field string) { count(CounterNobody+field, 1) })
}

// Deadline implements logic.Processor.
func (g *processor) Deadline(_ string, row []byte) (event.UnixMilli, bool) {
	lastAtMs, nextDueMs := times(row)
	at := deadline(&g.Settings, lastAtMs, nextDueMs)
	return at, at > 0
}

// Timer checks a row against the rules when its deadline passes, and deletes it once the order has been inactive for
// the retention period.
func (g *processor) Timer(p logic.Partition, key string, stored []byte) error {
	row := table.OrderFromVTPool()
	defer row.ReturnToVTPool()
	if err := row.UnmarshalVTUnsafe(stored); err != nil {
		return p.Corrupt(key, stored, err)
	}
	s := g.shard(p.Number())
	if err := s.settle(g, p); err != nil {
		return err
	}
	s.in = Input{Watermark: p.Watermark(), Rules: g.rules, Record: Record{Partition: p.Number()}, Silent: silent(p),
		imports: s.imports.row}
	if row.ImportedAtMs != 0 {
		s.importedAt = p.Watermark()
	}
	s.in.Attributes = s.readsAttributes(g.rules)
	s.out.Reset()
	expired := Timer(&g.Settings, row, key, &s.in, &s.out)
	s.flagTimerHistory(p)
	if err := s.collect(p, key); err != nil {
		return err
	}
	if !expired {
		return write(p, key, row)
	}
	g.expire(p)
	if err := s.retire(g, p, key, ordersOf(row), nil); err != nil {
		return err
	}
	if n := Uncounted(row); n > 0 { // their order never arrived
		p.Count(CounterWaiting, -n)
		p.Count(CounterOrphaned, n)
	}
	return p.Delete(key)
}

// expire records the time up to which orders may have expired by now, and returns the highest such time ever recorded.
func (g *processor) expire(p logic.Partition) event.UnixMilli {
	return p.Expire(expiredTo(&g.Settings, &Input{Watermark: p.Watermark()}))
}
