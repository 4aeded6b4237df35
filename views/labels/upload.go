package labels

import (
	"context"
	"errors"
	"slices"
	"time"

	"weir/topology/event"
	"weir/topology/outcome"
	"weir/topology/outcome/labelfile"
	"weir/topology/retry"
	"weir/topology/table"
)

// LabelReport says what became of a file of labels. Each of its orders is sent, unchanged, overruled or unknown.
type LabelReport struct {
	DryRun bool `json:"dry_run" doc:"nothing was sent; the counts say what would happen"`
	Orders int  `json:"orders" doc:"distinct orders in the file"`
	Fraud  int  `json:"fraud" doc:"orders that the file labels as fraud"`
	Good   int  `json:"good" doc:"orders that the file labels as good"`

	Sent            int      `json:"sent" doc:"new or corrected labels"`
	Unchanged       int      `json:"unchanged" doc:"labels that an earlier upload has given"`
	Overruled       int      `json:"overruled" doc:"labels that were skipped because other evidence takes precedence"`
	UnknownOrders   int      `json:"unknown_orders" doc:"labels that were skipped because weir doesn't have their order"`
	UnknownExamples []string `json:"unknown_examples" doc:"ids of up to 5 unknown orders"`

	WithoutTime    int  `json:"without_time" doc:"sent labels that count as known 7 days after their payment"`
	Duplicates     int  `json:"duplicates" doc:"records that repeat another"`
	Contradictions int  `json:"contradictions" doc:"orders with both labels; the later one counts, or else fraud"`
	OtherDisputes  int  `json:"other_disputes" doc:"chargebacks that were skipped because their reason isn't fraud"`
	Queued         bool `json:"queued" doc:"some labels are still on their way to their orders"`
}

const (
	maxExamples = 5
	batchLabels = 5000
	applyWithin = 20 * time.Second
	pollEvery   = 50 * time.Millisecond
)

// ErrBusy means that another upload is running.
var ErrBusy = errors.New("another file of labels is being uploaded; retry when it has finished")

// Upload sends a file's new labels, and waits a while for their orders to show them. After an error, some labels may
// have been sent, and repeating the upload is safe.
func (s *Service) Upload(ctx context.Context, read func() (*labelfile.File, error), isDryRun bool, now time.Time,
) (*LabelReport, error) {
	if !s.uploading.TryLock() {
		return nil, ErrBusy
	}
	defer s.uploading.Unlock()
	f, err := read()
	if err != nil {
		return nil, err
	}
	r := &LabelReport{DryRun: isDryRun, Orders: len(f.Labels), Duplicates: f.Duplicates, UnknownExamples: []string{},
		Contradictions: f.Contradictions, OtherDisputes: f.OtherDisputes}
	last := map[int32]*event.Event{} // by partition
	for part := range slices.Chunk(f.Labels, batchLabels) {
		var batch []Label
		for _, l := range part {
			row, partition, err := s.Orders.Get(l.OrderID)
			if err != nil {
				return nil, err
			}
			if e := r.add(l, row, event.UnixMilli(now.UnixMilli())); e != nil && !isDryRun {
				batch, last[partition] = append(batch, Label{e, partition}), e
			}
		}
		if err = ctx.Err(); err == nil && len(batch) > 0 {
			err = s.Send(ctx, batch)
		}
		if err != nil {
			return nil, err
		}
	}
	r.Queued = !s.await(ctx, last)
	return r, nil
}

// add counts a label of the file, and returns its event if one must be sent. The row is nil for an unknown order.
func (r *LabelReport) add(l labelfile.Label, row *table.Order, now event.UnixMilli) *event.Event {
	if l.Kind == outcome.Fraud {
		r.Fraud++
	} else {
		r.Good++
	}
	if row == nil {
		if r.UnknownOrders++; len(r.UnknownExamples) < maxExamples {
			r.UnknownExamples = append(r.UnknownExamples, l.OrderID)
		}
		return nil
	}
	o := orderAt(row, l.KnownAt)
	start := outcome.Start(o)
	e, hasTime := l.Event(min(l.At(start, outcome.DefaultDelay), now)), l.KnownAt > start
	if last := lastLabel(o, e.ID); last != nil {
		if event.Type(last.Type) == e.Type {
			r.Unchanged++
			return nil
		}
		e.At = max(e.At, event.UnixMilli(last.AtMs+1)) // a correction must come after what it corrects
	}
	if isOverruled(o, l.Kind, e, hasTime) {
		r.Overruled++
		return nil
	}
	if r.Sent++; !hasTime {
		r.WithoutTime++
	}
	return e
}

// orderAt returns the order that a label with the given time is about, among those that share an id.
func orderAt(row *table.Order, at event.UnixMilli) *table.Order {
	if at == 0 || int64(at) >= row.CreatedAtMs {
		return row
	}
	for _, o := range slices.Backward(row.Earlier) {
		if int64(at) >= o.CreatedAtMs {
			return o
		}
	}
	return row
}

// isOverruled reports whether an order wouldn't get a label's outcome. A good label without a time never overrules a
// report of fraud, because its file may have been exported before that report arrived.
func isOverruled(o *table.Order, kind outcome.Kind, e *event.Event, hasTime bool) bool {
	labels := slices.DeleteFunc(slices.Clone(o.Labels), func(l *table.Entry) bool { return l.EventId == e.ID })
	if kind == outcome.Fraud || hasTime {
		labels = append(labels, &table.Entry{Type: uint32(e.Type), AtMs: int64(e.At), EventId: e.ID})
	}
	after := outcome.Labelled(&table.Order{CreatedAtMs: o.CreatedAtMs, Entries: o.Entries, Labels: labels}, outcome.Ever)
	return after.Kind != kind && after.Kind != outcome.Pending
}

// await waits until the orders show the given labels, and reports whether they do.
func (s *Service) await(ctx context.Context, last map[int32]*event.Event) bool {
	ctx, cancel := context.WithTimeout(ctx, applyWithin)
	defer cancel()
	for _, e := range last {
		for !s.isApplied(e) {
			if !retry.Pause(ctx, pollEvery) {
				return false
			}
		}
	}
	return true
}

func (s *Service) isApplied(e *event.Event) bool {
	row, _, err := s.Orders.Get(e.OrderID)
	return err == nil && row != nil && slices.ContainsFunc(append(row.Earlier, row), func(o *table.Order) bool {
		return lastLabel(o, e.ID).GetAtMs() >= int64(e.At)
	})
}
