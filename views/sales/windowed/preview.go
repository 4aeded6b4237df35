package windowed

import (
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/domain/window"
	"weir/internal/event"
	"weir/processors/orders"
	"weir/views/query"
)

// Limits of a preview.
const (
	previewWindows = 120
	previewSeries  = 50      // the others are merged into (other)
	maxPreviewRows = 200_000 // in memory, before that merge
)

var errTooLarge = errors.New("too many series to preview; remove a label, add a filter, or use a shorter window")

// preview counts stored orders for one metric. It does no I/O.
type preview struct {
	metric   *metric.Metric
	counts   *metric.Accumulator
	progress query.Progress
	from     event.UnixMilli // the start of the first window
	pieces   int             // how many windows an event falls into
	rows     map[string]*table.Cell
}

// newPreview prepares a preview of the newest windows of a set's only metric.
func newPreview(set *metric.Set, of query.Progress, now time.Time) *preview {
	m := set.Metrics()[0].Rows()
	w := m.Windows[0]
	end := of.Now()
	if end == 0 {
		end = event.UnixMilli(now.UnixMilli())
	}
	back := min(w.Size+(previewWindows-1)*w.Advance, w.Retention)
	of.Definitions = nil // the history of saved metrics doesn't have this one
	return &preview{metric: m, counts: set.NewAccumulator(), progress: of, rows: map[string]*table.Cell{},
		from: max(0, window.Floor(end.Add(-back), w.Advance)), pieces: int((w.Size + w.Advance - 1) / w.Advance)}
}

// add counts a row of the orders table, including earlier orders with the same id.
func (p *preview) add(row *table.Order) error {
	count := func(f *metric.Facts) {
		if f.At >= p.from {
			p.counts.Add(f, 1)
		}
	}
	for _, earlier := range row.Earlier {
		orders.Counted(earlier, count)
	}
	orders.Counted(row, count)

	if p.counts.Len()*p.pieces > maxPreviewRows {
		return p.drain()
	}
	return nil
}

// drain merges what has been counted into the rows, as the metrics group would.
func (p *preview) drain() error {
	w := p.metric.Windows[0]
	firstExpiry := w.End(p.from).Add(w.Retention)
	isEarlier := func(expiry event.UnixMilli) bool { return expiry < firstExpiry }
	return metric.DrainExcept([]*metric.Accumulator{p.counts}, isEarlier, func(key string, delta *table.Cell) error {
		row := p.rows[key]
		if row == nil {
			if len(p.rows) == maxPreviewRows {
				return errTooLarge
			}
			row = new(table.Cell)
			metric.CellShape(delta).Mark(row)
			p.rows[key] = row
		}
		return p.metric.Merge(row, delta)
	})
}

// params returns the query that the preview answers.
func (p *preview) params() url.Values {
	m := p.metric
	params := url.Values{"window": {m.Windows[0].Name}, "from": {p.from.Time().Format(time.RFC3339)}}
	if len(m.Labels) > 0 {
		params.Set("by", strings.Join(m.Labels, ","))
	}
	if m.Kind != metric.Top && slices.ContainsFunc(m.Labels, func(label string) bool { return label != "currency" }) {
		params.Set("top", strconv.Itoa(previewSeries))
	}
	return params
}

// answer queries the rows, after the last order has been added.
func (p *preview) answer(now time.Time) (*query.Answer, error) {
	if err := p.drain(); err != nil {
		return nil, err
	}
	q, err := query.NewCatalogue(p.counts.Set()).Parse(p.metric.Name, p.params())
	if err != nil {
		return nil, err
	}

	rows := &memoryRows{map[string][]byte{}, p.progress}
	for key, row := range p.rows {
		if metric.Empty(row) {
			continue
		}
		if rows.byKey[key], err = row.MarshalVT(); err != nil {
			return nil, err
		}
	}
	return query.Run(q, rows, now)
}

// mostSeries returns the number of series in the fullest window.
func (p *preview) mostSeries() (most int) {
	series := map[string]int{}
	for key := range p.rows {
		prefix, _ := metric.WindowPrefix(key)
		series[prefix]++
		most = max(most, series[prefix])
	}
	return most
}
