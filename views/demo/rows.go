package demo

import (
	"cmp"
	"context"
	"slices"
	"time"

	"weir/processors/orders"
	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/table"
	"weir/topology/window"
)

// The busy shop has too many orders to send a night's break as events. It adds them up, and sends metric rows.

const (
	// recent is how far back orders are sent as events, at least. Earlier ones exist only as metric rows.
	recent = 3 * time.Hour
	// longestGap limits the history that is filled in after a break. It covers what normal ranges learn from.
	longestGap = 9 * 7 * day
	// recentPiece limits a transaction of the last day's rows. They are by the minute, and take much more memory.
	recentPiece = 3 * time.Hour
	// rowsShare is the part of the progress that metric rows account for.
	rowsShare = 0.7
)

type period struct {
	From time.Time `json:"from"`
	Sent time.Time `json:"sent"` // Kafka has the rows of all orders before this time
	To   time.Time `json:"to"`
	// Previous is the end of the previous period.
	Previous time.Time `json:"previous,omitzero"`
}

// eventsFrom returns the time from which orders are sent as events, if the shop starts now.
func eventsFrom(now time.Time) time.Time { return now.Add(-recent).Truncate(time.Hour).UTC() }

// runBusy sends the rows of each break, and then events.
func (s *Shop) runBusy(ctx context.Context, out Output, c clock) error {
	for ctx.Err() == nil {
		if err := s.update(func(st *state) { st.planRows(out.committed, c.now()) }); err != nil {
			return err
		}
		if err := s.sendRows(ctx, out, c.now()); err != nil || ctx.Err() != nil {
			return err
		}
		if err := s.sendBusy(ctx, out, c); err != nil {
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

// sendBusy sends the events of each second when it is over. It returns when ctx is cancelled, or after a long break
// such as a laptop's sleep.
func (s *Shop) sendBusy(ctx context.Context, out Output, c clock) error {
	st, began := s.snapshot(), c.now()
	first, previous := st.Sent.Time().Unix(), began
	w := s.newSender(out, began)
	second := first - int64(busyLifetime/time.Second) // orders from before the restart are still open
	for ; ctx.Err() == nil; second++ {
		isRows := st.Rows.From.Unix() <= second && second < st.Rows.To.Unix() ||
			second < max(st.Opened.Unix(), st.Rows.Previous.Unix())
		if isRows && len(w.due) == 0 && second >= first {
			second, isRows = st.Rows.To.Unix(), false
		}
		end, now := time.Unix(second+1, 0), c.now()
		if now.Sub(previous.Round(0)) > recent || end.After(now) && !c.pause(ctx, end.Sub(now)) {
			break
		}
		previous = now
		if !isRows {
			events := eventsOf(second, s.snapshot().Staged)
			if template, ok := arrival(second); ok && st.Accounts {
				events = append(events, accountEvents(template, second)...)
			}
			w.plan(events)
		}
		if second < first {
			delete(w.due, second)
			continue
		}
		// The save at Rows.To shows planRows that later orders may have been sent.
		if err := w.advance(event.UnixMilli(second*1000), now, second == st.Rows.To.Unix()); err != nil {
			return err
		}
		if err := w.send(ctx, second, now); err != nil {
			return err
		}
		s.report(rowsShare, 1, st.Rows.To, end, began)
	}
	return w.finish(second, c)
}

// history adds up past orders into metric rows.
type history struct {
	counts *metric.Accumulator
	// contributions has what each template contributes to metrics if it is ordered at the time epoch.
	contributions [templates][]orders.Contribution
	days          map[dayKind][]row // the rows of whole days, relative to their start
}

// dayKind identifies days with the same rows. The time zone's offsets matter, because daily rows have subtotals.
type dayKind struct {
	inCycle int64
	offsets [2]int
}

type row struct {
	key   metric.Key
	value []byte
}

// epoch is an arbitrary time, in Unix seconds.
const epoch = 1_700_000_000

// newHistory runs each template through the orders group's step once.
func newHistory(set *metric.Set, zone *time.Location) *history {
	h := &history{counts: set.NewAccumulator(), days: map[dayKind][]row{}}
	h.counts.Zone = zone
	settings := orders.DefaultSettings()
	for template := range h.contributions {
		row := new(table.Order)
		for _, e := range newOrder(template, epoch).playNormally() {
			var out orders.Output
			orders.Step(&settings, row, &orders.Input{Event: &e}, &out)
			for _, c := range out.Contributions {
				if !c.Facts.Unanswered { // every attempt gets its answer, so these cancel out
					h.contributions[template] = append(h.contributions[template], c)
				}
			}
		}
	}
	return h
}

// addAccounts adds each template's account events, which have the same labels as its order.
func (h *history) addAccounts() {
	for template, all := range h.contributions {
		for _, e := range accountEvents(template, epoch) {
			all = append(all, orders.Contribution{Sign: 1, Facts: metric.Facts{Type: e.Type, At: e.At,
				Order: all[0].Facts.Order, Entry: &table.Entry{Type: uint32(e.Type)}}})
		}
		h.contributions[template] = all
	}
}

// send passes on the rows of the orders placed between from and to, except for rows that have expired by now.
func (h *history) send(from, to, now time.Time, send func(key string, value []byte) error) error {
	rows, err := h.rowsOf(from, to, now)
	for _, r := range rows {
		r.key.Start += event.UnixMilli(from.UnixMilli())
		key := r.key.String()
		if expiry, ok := h.counts.Set().Expiry(key); ok && expiry.Time().After(now) && err == nil {
			err = send(key, r.value)
		}
	}
	return err
}

// rowsOf returns the rows of a period, relative to its start. A row for every minute would triple their number, so
// events before firstExact are moved back to a multiple of five minutes, or of fifteen before the shop's yesterday.
// Normal ranges learn from yesterday's minutes, and would take fifteen for large batches.
func (h *history) rowsOf(from, to, now time.Time) (rows []row, err error) {
	if to.Sub(from) < day || to.After(h.startOfDay(now.Add(-recent), -1)) {
		return h.count(from, to, 5*time.Minute, h.firstExact(now))
	}
	kind, zone := dayKind{inCycle: from.Unix() % cycle}, cmp.Or(h.counts.Zone, time.UTC)
	_, kind.offsets[0] = from.Add(-day).In(zone).Zone()
	_, kind.offsets[1] = to.Add(day).In(zone).Zone()
	if rows = h.days[kind]; rows == nil || kind.offsets[0] != kind.offsets[1] {
		rows, err = h.count(from, to, metric.Quarter, now)
		h.days[kind] = rows
	}
	return rows, err
}

// firstExact returns the time from which events keep their minute. A rolling sum dips where the steps get smaller, so
// that must be before anything that Today's charts show: the shop's day, the recent hours, and an hour before both.
func (h *history) firstExact(now time.Time) time.Time {
	return slices.MinFunc([]time.Time{h.startOfDay(now, 0), eventsFrom(now)}, time.Time.Compare).Add(-time.Hour)
}

// startOfDay returns the start of the shop's day that is the given number of days after t.
func (h *history) startOfDay(t time.Time, days int) time.Time {
	zone := cmp.Or(h.counts.Zone, time.UTC)
	y, m, d := t.In(zone).Date()
	return event.StartOfDay(time.Date(y, m, d+days, 0, 0, 0, 0, time.UTC), zone)
}

func (h *history) count(from, to time.Time, step time.Duration, exact time.Time) (rows []row, err error) {
	for second := from.Unix(); second < to.Unix(); second++ {
		if template, ok := arrival(second); ok {
			h.add(h.contributions[template], second, step, event.UnixMilli(exact.UnixMilli()))
		}
	}
	err = h.counts.Drain(func(text string, cell *table.Cell) error {
		// Rows can be moved to another day only if their windows divide a day. That leaves out sessions.
		w := h.counts.Set().WindowOf(text)
		if w == nil || !w.Fixed() || day%cmp.Or(w.Advance, w.Size) != 0 {
			return nil
		}
		key, err := metric.ParseKey(text)
		if err != nil {
			return err
		}
		key.Start -= event.UnixMilli(from.UnixMilli())
		value, err := cell.MarshalVT()
		rows = append(rows, row{key, value})
		return err
	})
	return rows, err
}

func (h *history) add(contributions []orders.Contribution, second int64, step time.Duration, exact event.UnixMilli) {
	row := contributions[0].Facts.Order
	row.CustomerId = customerAt(row.Country, second)
	created, promised := row.CreatedAtMs, row.PromisedAtMs
	for _, c := range contributions {
		at := c.Facts.At + event.UnixMilli((second-epoch)*1000)
		if at < exact {
			at = window.Floor(at, step)
		}
		shift := int64(at - c.Facts.At) // for all times, so that durations and punctuality stay exact
		row.CreatedAtMs, row.PromisedAtMs = created+shift, promised+shift
		c.Facts.At = at
		h.counts.Add(&c.Facts, c.Sign)
	}
	row.CreatedAtMs, row.PromisedAtMs = created, promised
}
