package aliases

import (
	"fmt"
	"slices"
	"time"

	"weir/topology/event"
	"weir/topology/table"
	"weir/topology/window"
)

// Settings limit the events that are waiting for their order. Events and Bytes apply per partition.
type Settings struct {
	Events, Bytes int64
	Wait          time.Duration // how long an event waits for its order, in event time
	Retention     time.Duration // how long an alias's order is remembered, in event time
}

// maxRowBytes limits the total size of the events waiting on one alias, because a row must fit in one Kafka record.
const maxRowBytes = 800 << 10

// maxOthers limits the related aliases per row. No real payment or parcel has this many ids.
const maxOthers = 16

// Input is a reference, together with the state of its partition.
type Input struct {
	Key            string
	Reference      *table.Reference
	Watermark      event.UnixMilli
	Now            event.UnixMilli // the wall time
	Waiting, Bytes int64           // number and total size of the partition's waiting events
}

// Output is the result of applying a reference.
type Output struct {
	Place   []*table.Stray // events to forward to the row's order; those that were waiting come first
	Tell    []string       // other aliases to notify of the row's order
	Left    string         // the stopgap that the events in Place have left, if any
	Pass    string         // the alias that the reference goes on to, if any
	Refused error          // why the reference's event was rejected, if it was
	Changed bool           // whether the row changed
}

// Step applies a reference to its alias's row. If several orders claim the same alias, the one with the newest event
// wins.
func Step(s *Settings, row *table.Alias, in *Input, out *Output) {
	*out = Output{Place: out.Place[:0], Tell: out.Tell[:0]}
	switch r := in.Reference; {
	case r.OrderId == "":
		find(s, row, in, out)
	case r.Stray != nil || len(r.Others) > 0:
		noteStopgap(s, row, in, out)
	case hasStopgap(row) && r.OrderId != row.OrderId && !isOwn(in.Key, r.OrderId):
		move(row, r.OrderId, r.AtMs, out)
	case mayClaim(row, in):
		learn(s, row, r, out)
	}
	followName(row, in, out)
}

// find applies a reference without an order. Its event and its other aliases get the row's order, or wait for it.
func find(s *Settings, row *table.Alias, in *Input, out *Output) {
	r := in.Reference
	if passGuess(row, in, out) {
		return
	}
	if row.OrderId == "" && isOverdue(r) {
		giveUp(s, row, in, waitExpired(s, in.Key), out)
	} else if row.OrderId == "" {
		noteOthers(row, r.Others, max(r.AtMs, int64(in.Watermark)), out)
		if r.Stray == nil {
			return
		}
		if err := s.checkLimits(row, in, size(r.Stray)); err != nil {
			giveUp(s, row, in, err, out)
		} else {
			r.Stray.SinceMs = max(r.AtMs, int64(in.Watermark))
			row.Waiting, out.Changed = append(row.Waiting, r.Stray), true
		}
	}
	if row.OrderId == "" {
		return
	}
	out.Tell = append(out.Tell, r.Others...)
	if r.Stray != nil {
		out.Place = append(out.Place, r.Stray)
	}
	if hasStopgap(row) {
		keep(row, out.Tell, out.Place, out)
	}
}

func noteOthers(row *table.Alias, others []string, since int64, out *Output) {
	for _, alias := range others {
		if !slices.Contains(row.Others, alias) && len(row.Others) < maxOthers {
			row.Others, out.Changed = append(row.Others, alias), true
		}
		if since > row.OthersSinceMs {
			row.OthersSinceMs, out.Changed = since, true
		}
	}
}

func learn(s *Settings, row *table.Alias, r *table.Reference, out *Output) {
	if r.OrderId == row.OrderId && expiry(s, r.AtMs) <= expiry(s, row.AtMs) {
		return
	}
	if row.OrderId != "" && (r.AtMs < row.AtMs || r.AtMs == row.AtMs && r.OrderId < row.OrderId) {
		return
	}
	isKnown := row.OrderId != ""
	if row.OrderId, row.AtMs, out.Changed = r.OrderId, r.AtMs, true; isKnown {
		return
	}
	out.Place, row.Waiting = append(out.Place, row.Waiting...), nil
	out.Tell, row.Others, row.OthersSinceMs = append(out.Tell, row.Others...), nil, 0
}

func (s *Settings) checkLimits(row *table.Alias, in *Input, bytes int64) error {
	limit := ""
	switch {
	case totalSize(row.Waiting)+bytes > maxRowBytes:
		limit = fmt.Sprintf("its waiting events would exceed %d KiB", maxRowBytes>>10)
	case in.Waiting >= s.Events:
		limit = fmt.Sprintf("the limit of %d waiting events is reached (aliases.waiting_events)", s.Events)
	case in.Bytes+bytes > s.Bytes:
		limit = fmt.Sprintf("waiting events would exceed %d bytes (aliases.waiting_bytes)", s.Bytes)
	default:
		return nil
	}
	return &event.Malformed{Reason: event.ReasonNoOrder, Field: "order_id",
		Detail: "no event with " + in.Key + " and an order_id has arrived yet, and " + limit}
}

// Timer removes and returns the events that have waited too long, and forgets an expired order. The caller deletes the
// row once it is empty.
func Timer(s *Settings, row *table.Alias, watermark event.UnixMilli) (expired []*table.Stray) {
	if hasStopgap(row) {
		if event.UnixMilli(row.OthersSinceMs).Add(s.Wait) > watermark {
			return nil
		}
		endStopgap(row)
	}
	row.Waiting = slices.DeleteFunc(row.Waiting, func(stray *table.Stray) bool {
		up := s.waitsUntil(stray) <= watermark
		if up {
			expired = append(expired, stray)
		}
		return up
	})
	// A payment that becomes its own order must do so before its refunds are given up.
	if i := slices.IndexFunc(expired, hasOwnOrder); i >= 0 {
		expired[0], expired[i] = expired[i], expired[0]
		if len(row.Others) > 0 { // they have yet to learn of that order
			row.OthersSinceMs = int64(watermark)
		}
	}
	if len(row.Waiting) == 0 && event.UnixMilli(row.OthersSinceMs).Add(s.Wait) <= watermark {
		row.Others, row.OthersSinceMs = nil, 0
	}
	if row.OrderId != "" && expiry(s, row.AtMs) <= watermark {
		row.OrderId = ""
	}
	return expired
}

// waitExpired returns the error for an event whose order never arrived.
func waitExpired(s *Settings, key string) error {
	return &event.Malformed{Reason: event.ReasonNoOrder, Field: "order_id",
		Detail: fmt.Sprintf("no event with %s and an order_id arrived within %s (aliases.waiting_time)", key,
			window.FormatSpan(s.Wait))}
}

// deadline returns the time at which Timer must next run for the row.
func deadline(s *Settings, row *table.Alias) (at event.UnixMilli) {
	if hasStopgap(row) {
		return event.UnixMilli(row.OthersSinceMs).Add(s.Wait)
	}
	if row.OrderId != "" {
		return expiry(s, row.AtMs)
	}
	if len(row.Others) > 0 && len(row.Waiting) == 0 {
		at = event.UnixMilli(row.OthersSinceMs).Add(s.Wait)
	}
	for _, stray := range row.Waiting {
		if up := s.waitsUntil(stray); at == 0 || up < at {
			at = up
		}
	}
	return at
}

const day = 24 * time.Hour

// expiry returns the time at which an alias expires. It rounds up to a whole day, so that the row isn't rewritten for
// every event of a payment.
func expiry(s *Settings, atMs int64) event.UnixMilli {
	return event.UnixMilli(atMs).Add(s.Retention).RoundUp(day)
}

// size returns the number of bytes that an event counts against the limits.
func size(s *table.Stray) int64 { return int64(s.SizeVT()) }

func totalSize(strays []*table.Stray) (bytes int64) {
	for _, stray := range strays {
		bytes += size(stray)
	}
	return bytes
}
