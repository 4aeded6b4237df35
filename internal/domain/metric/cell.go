package metric

import (
	"fmt"
	"slices"

	"weir/internal/domain/metric/sketch"
	"weir/internal/domain/table"
)

// Merge adds delta to into. It is commutative and associative: a row does not depend on how its contributions were combined or in
// which order they came (the least of top lists may, see sketch.TopSize). Nothing of delta is kept or changed, so both cells may
// come from a pool. Merge fails on damaged bytes only. Unless they are a slice's or of delta.Undone, into is
// then as it was.
//
// The exception is delta.Undone, which is subtracted last: into must have it by then. Open sessions need UndoSessions.
func (m *Metric) Merge(into, delta *table.Cell) error {
	distinct, quantiles, err := tallyOf(into), into.Quantiles, error(nil)
	if len(delta.Quantiles) > 0 {
		if quantiles, err = sketch.MergeQuantiles(into.Quantiles, delta.Quantiles); err != nil {
			return fmt.Errorf("metric %s: %w", m.Name, err)
		}
	}
	if len(delta.Distinct) > 0 {
		if err = distinct.Add(tallyOf(delta)); err != nil {
			return fmt.Errorf("metric %s: %w", m.Name, err)
		}
	}
	setTally(into, distinct)
	into.Quantiles = quantiles
	into.Count += delta.Count
	into.Sum += delta.Sum
	into.Subtotals = mergeSubtotals(into.Subtotals, delta.Subtotals)
	into.Late += delta.Late
	into.Revised += delta.Revised
	into.ExtraEvents += delta.ExtraEvents
	if delta.Ranged {
		if !into.Ranged {
			into.Min, into.Max, into.Ranged = delta.Min, delta.Max, true
		}
		into.Min, into.Max = min(into.Min, delta.Min), max(into.Max, delta.Max)
	}
	if len(delta.Top) > 0 {
		into.Top = sketch.MergeTop(into.Top, delta.Top)
	}
	if len(delta.Sessions) > 0 && m.Session != nil {
		into.Sessions = MergeSessions(into.Sessions, delta.Sessions, m.Session.Gap)
	}
	for _, s := range delta.Slices {
		if err := m.mergeSlice(into, s); err != nil {
			return err
		}
	}
	if delta.Undone.GetCount() > 0 {
		if err := subtract(into, delta.Undone); err != nil {
			return fmt.Errorf("metric %s: %w", m.Name, err)
		}
	}
	return nil
}

// tallyOf returns a cell's distinct values, which share its memory.
func tallyOf(c *table.Cell) sketch.Tally {
	return sketch.Tally{Set: c.Distinct, Counts: c.DistinctCounts, Total: c.Count}
}

// setTally sets a cell's distinct values, but not its count.
func setTally(c *table.Cell, t sketch.Tally) { c.Distinct, c.DistinctCounts = t.Set, t.Counts }

func (m *Metric) mergeSlice(into *table.Cell, delta *table.Slice) error {
	if delta.Cell == nil || len(delta.Cell.Slices) > 0 {
		return fmt.Errorf("metric %s: corrupt sliding-window slice", m.Name)
	}
	i, found := slices.BinarySearchFunc(into.Slices, delta.StartMs, func(s *table.Slice, at int64) int {
		switch {
		case s.StartMs < at:
			return -1
		case s.StartMs > at:
			return 1
		}
		return 0
	})
	if !found {
		into.Slices = slices.Insert(into.Slices, i, &table.Slice{StartMs: delta.StartMs})
	}
	slice := into.Slices[i]
	if slice.Cell == nil {
		slice.Cell = new(table.Cell)
	}
	err := m.Merge(slice.Cell, delta.Cell)
	if Empty(slice.Cell) {
		into.Slices = slices.Delete(into.Slices, i, i+1)
	}
	return err
}

// Check tells whether the sketches of a decoded cell can be read: merging and showing it will not fail then.
func Check(c *table.Cell) error {
	if len(c.Distinct) > 0 {
		if err := sketch.CheckDistinct(c.Distinct); err != nil {
			return err
		}
	}
	if len(c.Quantiles) > 0 {
		return sketch.CheckQuantiles(c.Quantiles)
	}
	return nil
}

// Empty reports whether a cell says nothing, as after everything that it counted was taken back.
func Empty(c *table.Cell) bool {
	return c.Count == 0 && c.Sum == 0 && c.Late == 0 && !c.Ranged && len(c.Distinct) == 0 && len(c.Quantiles) == 0 &&
		len(c.Top) == 0 && len(c.Sessions) == 0 && len(c.Slices) == 0 && len(c.Subtotals) == 0 && c.Undone == nil
}

// countDistinct returns a cell's number of distinct values, which is at most that of its events.
func countDistinct(c *table.Cell) (uint64, error) {
	n, err := sketch.EstimateDistinct(c.GetDistinct())
	return min(n, uint64(max(0, c.GetCount()))), err
}

// QuantilesOf returns a cell's quantiles in its own integers, or nil if it is empty. The middle of a sketch's bin can
// lie beyond the cell's minimum or maximum, so they are kept within those.
func QuantilesOf(c *table.Cell, quantiles ...float64) ([]float64, error) {
	values, err := sketch.QuantilesAt(c.GetQuantiles(), quantiles...)
	for i := 0; i < len(values) && c.GetRanged(); i++ {
		switch quantiles[i] {
		case 0:
			values[i] = float64(c.Min)
		case 1:
			values[i] = float64(c.Max)
		default:
			values[i] = min(max(values[i], float64(c.Min)), float64(c.Max))
		}
	}
	return values, err
}

// MainQuantile returns the quantile that is the value of a Quantiles metric.
func (m *Metric) MainQuantile() float64 {
	if m.Quantile != nil {
		return *m.Quantile
	}
	return 0.5
}

// IsEstimated reports whether the metric's rows give only estimates. That is so even for few values, because a row
// may have had more before, and doesn't know which guests have an account.
func (m *Metric) IsEstimated() bool {
	if d := m.Derived; d != nil {
		isDistinct := func(p Part) bool { return p.Distinct }
		return slices.ContainsFunc(d.Over, isDistinct) || slices.ContainsFunc(d.Under, isDistinct)
	}
	return m.Kind == Distinct || m.Kind == Quantiles || m.Kind == Top
}

// Number is the one number that a cell shows: a count, a number of distinct values, or a sum. The API, PromQL and scenarios all
// read it here, so a kind of metric with one number needs no code outside this package.
func (m *Metric) Number(c *table.Cell) (int64, error) {
	switch m.Kind {
	case Count:
		return c.GetCount(), nil
	case Distinct:
		n, err := countDistinct(c)
		if err != nil {
			return 0, fmt.Errorf("metric %s: %w", m.Name, err)
		}
		return int64(n), nil
	}
	return c.GetSum(), nil
}

// Value is what a cell shows. Which fields mean something follows from the Kind; Count always does.
type Value struct {
	Kind  Kind
	Count int64
	Sum   int64 // Sum: minor units of money, or with the metric's Decimals. Top: the weight of all values together

	Average            float64 // Sum and Quantiles; 0 without contributions
	Min, Max           float64 // Quantiles, in the metric's unit
	P50, P90, P95, P99 float64 // Quantiles, in the metric's unit
	Main               float64 // Quantiles: the one that is the metric's value
	Distinct           uint64
	Top                []Ranked // greatest first
}

// Ranked is one of the most frequent values. Its true weight is at most Count and at least Count − Error.
type Ranked struct {
	Value        string
	Count, Error int64
}

// Value reads a cell, or several merged. An estimate of many distinct values takes tens of microseconds: keep it.
func (m *Metric) Value(c *table.Cell) (Value, error) {
	v := Value{Kind: m.Kind, Count: c.Count}
	switch m.Kind {
	case Sum:
		v.Sum = c.Sum
		if c.Count != 0 {
			v.Average = float64(c.Sum) / float64(c.Count) / m.Scale()
		}
	case Distinct:
		n, err := countDistinct(c)
		if err != nil {
			return v, fmt.Errorf("metric %s: %w", m.Name, err)
		}
		v.Distinct = n
	case Quantiles:
		at, err := QuantilesOf(c, 0.5, 0.9, 0.95, 0.99, m.MainQuantile())
		if err != nil {
			return v, fmt.Errorf("metric %s: %w", m.Name, err)
		}
		perUnit := m.Scale()
		if at != nil {
			v.P50, v.P90, v.P95, v.P99 = at[0]/perUnit, at[1]/perUnit, at[2]/perUnit, at[3]/perUnit
			v.Main = at[4] / perUnit
		}
		v.Min, v.Max = float64(c.Min)/perUnit, float64(c.Max)/perUnit
		if c.Count != 0 {
			v.Average = float64(c.Sum) / float64(c.Count) / perUnit
		}
	case Top:
		v.Sum = c.Sum
		for _, e := range c.Top {
			v.Top = append(v.Top, Ranked{e.Value, e.Count, e.Error})
		}
	}
	return v, nil
}

// Selects reports whether the part counts the rows with the given labels.
func (p *Part) Selects(labels []string) bool {
	i := slices.Index(p.Metric.Labels, p.Label)
	return p.Label == "" || i >= 0 && i < len(labels) && labels[i] == p.Value
}

// Amount returns what a row contributes to the part; rows whose label is another count nothing. The amounts of a
// distinct part don't add up, so merge its rows first.
func (p *Part) Amount(labels []string, c *table.Cell) int64 {
	if !p.Selects(labels) {
		return 0
	}
	return p.Number(c)
}

// Number returns what the part reads from a cell, which must have passed Check.
func (p *Part) Number(c *table.Cell) int64 {
	switch {
	case p.Sum:
		return c.GetSum()
	case p.Distinct:
		n, _ := countDistinct(c)
		return int64(n)
	}
	return c.GetCount()
}
