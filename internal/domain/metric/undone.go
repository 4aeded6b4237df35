package metric

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"weir/internal/domain/metric/sketch"
	"weir/internal/domain/table"
)

// undone collects the contributions that retractions take out of one sketch. A step often takes back all of an order
// and then counts it again, so most additions that follow only cancel a removal, and the row is spared both.
type undone struct {
	kind  Kind
	times map[sample]int64
}

// sample is a distinct value, a number for quantiles, or a top list's value with its weight.
type sample struct {
	text   string
	number int64
}

// visit is an event in a shopper's session.
type visit struct {
	series *series
	by     string
	at     int64
}

// maxUndoneValues limits how many values one delta takes out of a top list, which bounds the record's size.
const maxUndoneValues = 16 * sketch.TopSize

// absorb notes a removal, or lets an addition cancel one. It returns false for an addition that has to be counted.
func absorb[K comparable](times *map[K]int64, key K, sign int64) bool {
	left := (*times)[key] - sign
	switch {
	case left < 0:
		return false
	case left == 0:
		delete(*times, key)
	case *times == nil:
		*times = map[K]int64{key: left}
	default:
		(*times)[key] = left
	}
	return true
}

// absorb is like the function absorb, for what facts contribute to a metric.
func (u *undone) absorb(kind Kind, c sample, sign int64) bool {
	if sign > 0 && len(u.times) == 0 {
		return false
	}
	u.kind = kind
	c.text = strings.Clone(c.text) // the order's row goes back to its pool
	return absorb(&u.times, c, sign)
}

func (u *undone) merge(other *undone) {
	u.kind = other.kind
	for c, n := range other.times {
		absorb(&u.times, c, -n)
	}
}

// cell returns the value of Cell.Undone.
func (u *undone) cell() *table.Cell {
	cell, weights := new(table.Cell), map[string]int64{}
	var numbers []int64
	var hashes []uint64
	for c, n := range u.times {
		cell.Count += n
		cell.Sum += n * c.number
		switch u.kind {
		case Distinct:
			hashes = append(hashes, slices.Repeat([]uint64{sketch.Hash(c.text)}, int(n))...)
		case Quantiles:
			numbers = append(numbers, slices.Repeat([]int64{c.number}, int(n))...)
		case Top:
			weights[LabelValue(c.text)] += n * c.number
		}
	}
	setTally(cell, sketch.TallyOf(sketch.Tally{}, hashes))
	if len(numbers) > 0 {
		cell.Quantiles = sketch.AppendQuantiles(nil, numbers)
		cell.Min, cell.Max, cell.Ranged = slices.Min(numbers), slices.Max(numbers), true
	}
	values := slices.SortedFunc(maps.Keys(weights), func(a, b string) int {
		return cmp.Or(cmp.Compare(weights[b], weights[a]), strings.Compare(a, b))
	})
	for _, value := range values[:min(len(values), maxUndoneValues)] {
		cell.Top = append(cell.Top, &table.TopEntry{Value: value, Count: weights[value]})
	}
	return cell
}
