package entities

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"weir/topology"
	"weir/topology/event"
	"weir/topology/logic"
	"weir/topology/rule"
	"weir/topology/table"
)

// An event that rules skip leaves no finding, and so looks innocent. Each partition therefore records its latest skips
// for the status, and hashes of their order ids for verdicts.

// SkipsKey is the reserved row that stores a partition's Skips.
const SkipsKey = "\x00skips"

// The hashes are spread over skippedRows rows, because each skip rewrites one. A full row drops its oldest hash.
const (
	skippedRows   = 256
	skippedPerRow = 512
	hashSize      = 8
)

// Skips summarizes the events that a partition's rules couldn't judge.
type Skips struct {
	Newest event.UnixMilli // the latest event time among them
	Late   Skip            // the last one that was older than the grace
	Hot    Skip            // the last one whose windows were already merged into buckets
}

// Skip describes one skipped event. It is zero if there was none.
type Skip struct {
	SeenAt event.UnixMilli // wall time
	Behind time.Duration   // the watermark minus the event's time
	Type   event.Type
}

// ParseSkips decodes the row at SkipsKey. A missing or corrupt row has no skips.
func ParseSkips(row []byte) (s Skips) {
	if _, err := binary.Decode(row, binary.LittleEndian, &s); err != nil {
		return Skips{}
	}
	return s
}

// HasSkipped reports whether a partition, whose rows get reads, has skipped an event of an order that began at a time.
func HasSkipped(get func(key string) ([]byte, error), orderID string, began event.UnixMilli) (bool, error) {
	row, err := get(SkipsKey)
	if err != nil || row == nil || ParseSkips(row).Newest < began {
		return false, err
	}
	key, hash := skippedKey(rule.EntityID(orderID)) // observations shorten long ids
	row, err = get(key)
	return bytes.Contains(row, hash), err
}

// skippedKey returns the hash of an order id, and the key of the row that stores it.
func skippedKey(orderID string) (key string, hash []byte) {
	sum := xxhash.Sum64String(orderID)
	return fmt.Sprintf("%s/%02x", SkipsKey, sum%skippedRows), binary.LittleEndian.AppendUint64(nil, sum)
}

// skip is an observation that a live fraud rule should have judged.
type skip struct {
	body             []byte
	isHot, isHistory bool
}

// transitFlags only describe how an observation arrived, so rows don't store them.
const transitFlags = table.FlagRestated | table.FlagHistory

// isNews reports whether an observation is the first report of a shopper's action. Parcel scans, refunds and disputes
// are often reported hours later, and no payment waits for them.
func isNews(t event.Type, flags uint8) bool {
	switch {
	case flags&(table.FlagBackfill|table.FlagImported|table.FlagRestated) != 0:
		return false
	case t == event.PaymentAttempted, t == event.PaymentAuthorized, t == event.PaymentCaptured,
		t == event.PaymentFailed:
		return true
	}
	return t == event.OrderCreated || t.IsAccount()
}

func findsFraud(p *rule.Part) bool {
	return p != nil && p.Rule.State == rule.Live && p.Rule.Typology != rule.Operations
}

// noteLate notes an observation that is older than the grace, if a rule would have judged it.
func (s *scratch) noteLate(j judge, b []byte) {
	if !isNews(event.Type(b[typeAt]), b[flagsAt]) {
		return
	}
	isAsked := slices.ContainsFunc(s.shape.plan.OpenOf(b[typeAt]), findsFraud)
	for g := gatesOf(b); !isAsked && g.next(); {
		isAsked = findsFraud(j.part(g.part))
	}
	if isAsked {
		s.skipped = append(s.skipped, skip{body: b, isHistory: b[flagsAt]&table.FlagHistory != 0})
	}
}

// noteHot notes an observation for which a part's features can't be read anymore.
func (s *scratch) noteHot(p *rule.Part, r *ref) {
	if b := s.bytes(r); r.fresh && findsFraud(p) && isNews(event.Type(b[typeAt]), r.flags) {
		s.skipped = append(s.skipped, skip{body: b, isHot: true, isHistory: r.flags&table.FlagHistory != 0})
	}
}

// recordSkip adds a skip to the partition's reserved rows.
func (g *processor) recordSkip(p logic.Partition, k skip) error {
	atMs, _ := table.ObservationKey(k.body)
	at, now := event.UnixMilli(atMs), event.UnixMilli(p.Now().UnixMilli())
	// A rebuilt orders table resends events that rules have already judged.
	if at < now.Add(-logic.HistoryAfter) || at < g.rebuilds.Of(topology.GroupOrders) {
		return nil
	}
	var o table.Observation
	if _, err := o.Parse(k.body); err != nil {
		return err
	}
	row, err := p.Get(SkipsKey)
	if err != nil {
		return err
	}
	all := ParseSkips(row)
	all.Newest = max(all.Newest, at)
	switch last := (Skip{now, p.Watermark().Time().Sub(at.Time()), event.Type(o.Type)}); {
	case k.isHistory:
	case k.isHot:
		all.Hot = last
	case p.Watermark().Add(-g.rules.Grace) < now: // otherwise the status reports that event time is ahead
		all.Late = last
	}
	if row, err = binary.Append(nil, binary.LittleEndian, all); err != nil {
		return err
	}
	if err := p.Set(SkipsKey, row); err != nil || o.OrderID == "" {
		return err
	}
	key, hash := skippedKey(o.OrderID)
	if row, err = p.Get(key); err != nil || bytes.Contains(row, hash) {
		return err
	}
	return p.Set(key, slices.Concat(row[max(0, len(row)-(skippedPerRow-1)*hashSize):], hash))
}
