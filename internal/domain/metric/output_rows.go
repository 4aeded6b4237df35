package metric

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/internal/domain/table"
	"weir/internal/event"
)

// An output's rows are in the metrics table, under keys that have the output's ID in place of a metric's name. A row is
// a Cell whose slices are the slots, with the slot's number as their start. So Merge works on it, and so does any
// version that takes it for the row of a metric that it doesn't know.

const (
	outputPrefix = "weir_output_"
	beganDigits  = 9 // in base 36, that lasts until the year 5188
)

func outputID(name string, began int64) string {
	return fmt.Sprintf("%s%s_%0*s", outputPrefix, name, beganDigits, strconv.FormatInt(began, 36))
}

// beganOf returns when the output with this ID was added, or false if it isn't an output's ID.
func beganOf(id string) (int64, bool) {
	at := len(id) - beganDigits
	if !strings.HasPrefix(id, outputPrefix) || at <= len(outputPrefix) || id[at-1] != '_' {
		return 0, false
	}
	began, err := strconv.ParseInt(id[at:], 36, 64)
	return began, err == nil
}

// IsOutputKey reports whether a key of the metrics table, or of a delta, belongs to an output.
func IsOutputKey(key string) bool {
	if !strings.HasPrefix(key, outputPrefix) {
		return false
	}
	id, _, _ := strings.Cut(key, "/")
	_, ok := beganOf(id)
	return ok
}

// Output returns the output with this ID, or nil.
func (s *Set) Output(id string) *Output {
	if i := slices.IndexFunc(s.published, func(o *Output) bool { return o.ID == id }); i >= 0 {
		return s.published[i]
	}
	return nil
}

// HasRemoved reports whether the output with this ID is gone for good. That isn't so if the set only lacks it because
// it is an earlier revision, or a part of one.
func (s *Set) HasRemoved(id string) bool {
	began, _ := beganOf(id)
	return s.Output(id) == nil && began <= s.At && !s.IsPartial
}

// OtherKey returns the key of the row that takes the series beyond the output's MaxSeries.
func (o *Output) OtherKey(k Key) string {
	k.Labels = slices.Clone(k.Labels)
	for i := range k.Labels {
		if i >= len(o.Labels) || o.Labels[i] != "currency" {
			k.Labels[i] = Other
		}
	}
	return k.String()
}

// CompleteFrom returns the start of the first window that lacks none of a partition's events. It returns false while
// that partition is still counting its stored orders.
func (o *Output) CompleteFrom(fill *table.MetricFill) (event.UnixMilli, bool) {
	filled := FilledFor(o.Began, fill)
	if filled == nil {
		return 0, false
	}
	from := filled.SinceMs
	if !o.IsFromStored() {
		from = max(from, o.Began)
	}
	if slices.ContainsFunc(o.Slots, func(m *Metric) bool { return !m.CountsRows() }) {
		from = max(from, filled.CountedMs+1, fill.RecountedMs) // a recount can't bring such events back
	}
	return event.UnixMilli(from), true
}

// OutputDeltas joins the deltas of hidden metrics into one for each row of an output. Otherwise a transaction of the
// metrics group could end between a ratio's numerator and its denominator. The zero value is ready to use.
type OutputDeltas struct{ rows map[string][]byte }

// Take keeps a drained delta if it is of a hidden metric, and reports whether it is.
func (d *OutputDeltas) Take(set *Set, key string, cell *table.Cell, rebuiltMs int64) (isHidden bool, err error) {
	if !strings.HasPrefix(key, outputPrefix) {
		return false, nil
	}
	m, _, start, _ := set.row(key)
	if m == nil || m.feed == nil {
		return false, nil
	}
	o := m.feed.output
	rest, isSelected := m.feed.cut(key[len(m.Name):])
	if !isSelected || !o.IsFromStored() && int64(start) < o.Began {
		return true, nil
	}

	key = o.ID + rest
	cell.Subtotals = cell.Subtotals[:0]
	Shape{}.Mark(cell)
	delta := table.Cell{Slices: []*table.Slice{{StartMs: int64(m.feed.slot), Cell: cell}}}
	if d.rows[key] == nil {
		delta.RebuiltMs = rebuiltMs
		o.shape.Mark(&delta)
	}
	encoded, err := delta.MarshalVT()
	if d.rows == nil {
		d.rows = map[string][]byte{}
	}
	d.rows[key] = append(d.rows[key], encoded...) // decoding merges concatenated messages
	return true, err
}

// cut removes the selecting label from the end of a key, and reports whether the row counts.
func (f *feed) cut(key string) (rest string, isSelected bool) {
	if f.selects == "" {
		return key, true
	}
	at := strings.LastIndexAny(key, ",/")
	return strings.TrimSuffix(key[:at+1], ","), key[at+1:] == string(appendLabel(nil, f.selects))
}

// Flush passes on the joined deltas in the order of their keys, and forgets them.
func (d *OutputDeltas) Flush(send func(key string, delta []byte)) {
	for _, key := range slices.Sorted(maps.Keys(d.rows)) {
		send(key, d.rows[key])
	}
	d.rows = nil
}
