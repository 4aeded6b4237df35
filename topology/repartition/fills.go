package repartition

import (
	"context"
	"errors"
	"math"

	"weir/internal/domain/table"
	"weir/topology/client"
)

// checkUnfinished fails while partitions have work that depends on which orders they have. It must run before the
// sources grow: that pauses the group, so the work could never finish.
func (m *mover) checkUnfinished(ctx context.Context) error {
	listing, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	spans, err := client.Spans(listing, m.adm, m.Table, math.MaxInt64)
	if err != nil {
		return err
	}
	_, marks, err := m.table(ctx, spans)
	if err == nil {
		_, err = mergeFills(m.fills, len(marks))
	}
	if err == nil && len(m.pages) > 0 { // an order may have come back, and its old partition would delete it again
		return errUnsentTombstones
	}
	return err
}

var errUnsentTombstones = errors.New("a paused output has yet to send the tombstones of deleted orders: " +
	"fix or remove it, and retry. `weir doctor` says why it is paused")

// mergeFills builds the metric backfill row for new partitions from those of the existing partitions. It returns nil if
// no metric was ever added at runtime. Orders move between partitions, so it fails unless all partitions have finished
// the same backfills.
func mergeFills(notes map[int32][]byte, partitions int) ([]byte, error) {
	var all *table.MetricFill
	for _, note := range notes {
		one := new(table.MetricFill)
		if err := one.UnmarshalVT(note); err != nil {
			return nil, err
		}
		if all == nil {
			all = one
		}
		if one.FillingMs != 0 || newest(one) != newest(all) || one.RebuiltMs != all.RebuiltMs {
			return nil, errFilling
		}
		all.RecountedSinceMs = max(all.RecountedSinceMs, one.RecountedSinceMs)
		for i, f := range one.Filled {
			if i < len(all.Filled) {
				all.Filled[i].SinceMs = max(all.Filled[i].SinceMs, f.SinceMs)
				all.Filled[i].CountedMs = max(all.Filled[i].CountedMs, f.CountedMs)
			}
		}
	}
	switch {
	case all == nil:
		return nil, nil
	case len(notes) < partitions:
		return nil, errFilling
	}
	return all.MarshalVT()
}

var errFilling = errors.New("new metrics are still counting existing orders: restart the group, and retry once " +
	"GET /v1/metric-definitions shows no metric as filling")

func newest(f *table.MetricFill) int64 {
	if len(f.Filled) == 0 {
		return 0
	}
	return f.Filled[len(f.Filled)-1].BeganMs
}
