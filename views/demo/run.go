package demo

import (
	"cmp"
	"context"
	"slices"
	"time"

	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/retry"
)

// Output is where a shop sends its data. Its functions must not keep the values that they get.
type Output struct {
	Event func(stream, key string, value []byte) error
	Row   func(key string, value []byte) error // a delta for the metrics group
	Flush func() error                         // returns when everything sent is stored
	// IsBlocked, if set, asks weir before a payment. It gets an idempotency key and a body for POST /v1/decide.
	IsBlocked func(ctx context.Context, key string, body []byte) bool
	// IsHeld, if set, asks weir before a parcel leaves.
	IsHeld func(ctx context.Context, orderID string) bool

	Metrics *metric.Set
	Zone    *time.Location // the shop's; nil means UTC

	// ConnectRows sets these. Without them, a crash can repeat a day's rows.
	commit    func(ctx context.Context, until time.Time) error
	committed time.Time // how far earlier runs have committed rows
}

const (
	// resentAtMost limits the event time between two saves. After a crash, weir deduplicates what is sent again.
	resentAtMost = 30 * time.Minute
	saveEvery    = time.Minute
	// recentPiece limits a transaction of the last day's rows. They are by the minute, and take much more memory.
	recentPiece = 3 * time.Hour
	// rowsShare is the part of the progress that metric rows account for.
	rowsShare = 0.7
)

// clock lets tests run the shop without waiting.
type clock struct {
	now   func() time.Time
	pause func(context.Context, time.Duration) bool
}

// Run sends what is missing since the last run, and then each event when it is due, until ctx is cancelled.
func (s *Shop) Run(ctx context.Context, out Output) error {
	return s.run(ctx, out, clock{time.Now, retry.Pause})
}

func (s *Shop) run(ctx context.Context, out Output, c clock) error {
	if s.IsLegacy() {
		return s.runLegacy(ctx, out, c)
	}
	for ctx.Err() == nil {
		if err := s.update(func(st *state) { st.planRows(out.committed, c.now()) }); err != nil {
			return err
		}
		if err := s.sendRows(ctx, out, c.now()); err != nil || ctx.Err() != nil {
			return err
		}
		if err := s.sendEvents(ctx, out, c); err != nil {
			return err
		}
	}
	return nil
}

// planRows arranges for the orders of a long break to be sent as rows. It skips rows that are already committed.
func (st *state) planRows(committed, now time.Time) {
	if committed.After(st.Rows.Sent) {
		st.Rows.Sent = committed
	}
	to := eventsFrom(now)
	unsent := st.Sent.Time().Add(resentAtMost).Truncate(time.Hour).Add(time.Hour).UTC()
	switch {
	case !to.After(st.Rows.To):
		return
	case st.Sent.Time().Before(st.Rows.To): // no order after the rows has been sent
		st.Rows.To = to
	case to.After(unsent):
		st.Rows = &period{From: unsent, Sent: unsent, To: to, Previous: st.Rows.To}
	}
	if oldest := to.Add(-longestGap); st.Rows.Sent.Before(oldest) && st.Rows.Sent.Before(st.Rows.To) {
		st.Rows.Sent = oldest
	}
}

// sendRows sends the planned rows, at most a day at a time. Rows aren't deduplicated, so it stops only between pieces.
func (s *Shop) sendRows(ctx context.Context, out Output, now time.Time) error {
	rows := *s.snapshot().Rows
	if !rows.Sent.Before(rows.To) {
		return nil
	}
	h := newHistory(out.Metrics, out.Zone)
	if s.HasAccounts() {
		h.addAccounts()
	}
	for from := rows.Sent; from.Before(rows.To) && ctx.Err() == nil; {
		to := slices.MinFunc([]time.Time{from.Truncate(day).Add(day), rows.To}, time.Time.Compare)
		if rows.To.Sub(from) <= day && to.Sub(from) > recentPiece {
			to = from.Add(recentPiece)
		}
		if err := h.send(from, to, now, out.Row); err != nil {
			return err
		}
		if err := out.storeRows(ctx, to); err != nil {
			return err
		}
		if err := s.update(func(st *state) { st.Rows.Sent = to }); err != nil {
			return err
		}
		s.report(0, rowsShare, rows.Sent, to, rows.To)
		from = to
	}
	return nil
}

// storeRows returns when the rows of all orders before the given time are stored.
func (out *Output) storeRows(ctx context.Context, until time.Time) error {
	if out.commit == nil {
		return out.Flush()
	}
	return out.commit(ctx, until)
}

// sendEvents sends the events of each second when it is over. It returns when ctx is cancelled, or after a long break
// such as a laptop's sleep.
func (s *Shop) sendEvents(ctx context.Context, out Output, c clock) error {
	st, began := s.snapshot(), c.now()
	first, previous := st.Sent.Time().Unix(), began
	due := map[int64][]planned{}
	pos := position{shop: s, out: out, sent: st.Sent, savedAt: began}
	var value []byte
	second := first - int64(lifetime/time.Second) // orders from before the restart are still open
	for ; ctx.Err() == nil; second++ {
		isRows := st.Rows.From.Unix() <= second && second < st.Rows.To.Unix() ||
			second < max(st.Opened.Unix(), st.Rows.Previous.Unix())
		if isRows && len(due) == 0 && second >= first {
			second, isRows = st.Rows.To.Unix(), false
		}
		end, now := time.Unix(second+1, 0), c.now()
		if now.Sub(previous.Round(0)) > recent || end.After(now) && !c.pause(ctx, end.Sub(now)) {
			break
		}
		previous = now
		if err := s.postponeFirstAttack(second, now); err != nil {
			return err
		}
		if !isRows {
			events := eventsOf(second, s.snapshot().Staged)
			if template, ok := arrival(second); ok && st.Accounts {
				events = append(events, accountEvents(template, second)...)
			}
			plan(due, events)
		}
		events := due[second]
		delete(due, second)
		if second < first {
			continue
		}
		// The save at Rows.To shows planRows that later orders may have been sent.
		if err := pos.advance(event.UnixMilli(second*1000), now, second == st.Rows.To.Unix()); err != nil {
			return err
		}
		slices.SortStableFunc(events, func(a, b planned) int { return cmp.Compare(a.At, b.At) })
		for i := range events {
			occurred, err := s.occur(ctx, out, &events[i], st.Sent, now)
			for k := 0; k < len(occurred) && err == nil; k++ {
				e := &occurred[k]
				value = event.AppendJSON(value[:0], e)
				err = out.Event(e.Type.Stream(), cmp.Or(e.OrderID, e.CustomerID), value)
			}
			if err != nil {
				return err
			}
		}
		s.report(rowsShare, 1, st.Rows.To, end, began)
	}
	return pos.advance(event.UnixMilli(max(first, second)*1000), c.now(), true)
}

// position saves how far the events have been sent.
type position struct {
	shop    *Shop
	out     Output
	sent    event.UnixMilli
	savedAt time.Time
}

// advance notes that all events before the given time have been sent. It saves that now and then, or if force is true.
func (p *position) advance(to event.UnixMilli, now time.Time, force bool) error {
	if !force && to < p.sent.Add(resentAtMost) && now.Sub(p.savedAt) < saveEvery {
		return nil
	}
	if err := p.out.Flush(); err != nil {
		return err
	}
	p.sent, p.savedAt = to, now
	return p.shop.update(func(st *state) { st.Sent = to })
}
