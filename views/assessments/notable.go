package assessments

import (
	"bytes"
	"context"
	"slices"
	"time"

	"weir/topology/assessment"
	"weir/topology/event"
)

var heldOutField = []byte(`"held_out"`)

// isSetup reports whether a request only saved a card, and so is about no order.
func isSetup(e assessment.Event) bool { return e.Type == event.PaymentSetupAttempted.String() }

// EachNotable passes the callback every record that didn't approve its order, or would not have, and those of
// hold-outs. They come oldest first, each with whether it is its order's latest. The result says since when records are
// kept, and whether this server has loaded them all.
func (s *Service) EachNotable(ctx context.Context, fn func(r *assessment.Record, latest bool)) (since time.Time,
	complete bool, err error) {
	st := s.store.Load()
	if st == nil {
		return time.Time{}, s.denied.Load(), nil
	}
	since, complete = time.Now().Add(-st.retention()), s.complete.Load()
	var failure error
	err = st.db.Scan(keyRecord+stamp(since), keyRecord+afterAll, false, func(key, value []byte) bool {
		if flags(value[0])&actionBits == 0 && !bytes.Contains(value, heldOutField) {
			return true
		}
		var e *entry
		var latest []byte
		if e, failure = decode(value); failure == nil {
			latest, failure = st.db.Get(keyLatest + e.OrderID)
		}
		if failure != nil {
			return false
		}
		if !slices.ContainsFunc(e.Asked.Events, isSetup) {
			fn(&e.Record, len(latest) > 0 && bytes.Equal(latest[1:], key[1:]))
		}
		failure = ctx.Err()
		return failure == nil
	})
	if err == nil {
		err = failure
	}
	return since, complete, st.note(err)
}
