package figures

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"weir/internal/domain/metric"
	"weir/views/facts"
	"weir/views/query"
)

// tally holds what one term has counted for one point.
type tally struct {
	rows, known float64   // all rows, and those with a value
	value       float64   // NaN if it can't be known
	more        []float64 // of quantiles: the minimum, the maximum, and each quantile
	top         []query.TopEntry
}

// valuesOf returns the columns that a tally is read from.
func valuesOf(t Term, quantiles []float64) (values []facts.Value) {
	add := func(function facts.Function, field string, quantile float64) {
		values = append(values, facts.Value{Name: "v" + strconv.Itoa(len(values)),
			Aggregate: facts.Aggregate{Function: function, Field: field, Quantile: quantile}})
	}
	add(facts.Count, "", 0)
	add(facts.Count, t.Field, 0)
	if t.Function != facts.Quantile {
		add(t.Function, t.Field, 0)
		return values
	}
	add(facts.Min, t.Field, 0)
	add(facts.Max, t.Field, 0)
	for _, q := range quantiles {
		add(facts.Quantile, t.Field, q)
	}
	return values
}

func tallyOf(values []float64) tally {
	if values[1] == 0 {
		return tally{rows: values[0]}
	}
	return tally{rows: values[0], known: values[1], value: values[2], more: values[2:]}
}

// adds reports whether the term's values for separate groups add up to its value for all of them.
func (t Term) adds() bool { return t.Function == facts.Count || t.Function == facts.Sum }

// merge adds another group of the term's rows. Distinct counts and quantiles become unknown.
func (t *tally) merge(other tally, of Term) {
	switch {
	case other.known == 0:
	case t.known == 0:
		t.value, t.more = other.value, other.more
	case of.adds():
		t.value += other.value
	default:
		t.value, t.more = math.NaN(), nil
	}
	t.rows, t.known, t.top = t.rows+other.rows, t.known+other.known, append(t.top, other.top...)
}

// sum adds up the tallies of some terms. It is NaN if a term has rows, but none of them has a value.
func sum(terms []Term, tallies []tally) (value float64, count int64) {
	for i, t := range terms {
		c := tallies[i]
		if c.rows > 0 && c.known == 0 && t.Function != facts.Count {
			c.value = math.NaN()
		}
		value, count = value+t.Signed(c.value), count+int64(c.known)
	}
	return value, count
}

// point returns the value that a figure's tallies come to, in the format of streaming metrics.
func (f Figure) point(tallies []tally, shape *query.Query) (p query.Point) {
	var value, under float64
	value, p.Count = sum(f.Over, tallies)
	if f.Kind == metric.Ratio {
		under, p.Count = sum(f.Under, tallies[len(f.Over):])
		value /= under
	}
	switch {
	case math.IsNaN(value) || math.IsInf(value, 0):
	case f.Kind == metric.Quantiles:
		more := tallies[0].more
		p.Min, p.Max = more[0], more[1]
		shape.SetQuantiles(&p, slices.Clone(more[2:]))
	case f.Kind == metric.Sum && f.Decimals > 0:
		p.Value = metric.FormatDecimal(int64(math.Round(value*math.Pow10(f.Decimals))), f.Decimals)
	case f.Kind == metric.Sum || f.Unit == metric.Money:
		p.Value = Integer(value)
	case f.Kind == metric.Ratio:
		p.Value = value
	default:
		p.Value = int64(value)
	}
	top := tallies[0].top
	slices.SortFunc(top, func(a, b query.TopEntry) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), strings.Compare(a.Value, b.Value))
	})
	p.Top = top[:min(len(top), shape.TopN)]
	return p
}

// Integer formats a number as the API writes sums and money: rounded, and as a string.
func Integer(v float64) string {
	if v = math.Round(v); v == 0 {
		return "0" // never -0
	}
	return strconv.FormatFloat(v, 'f', 0, 64)
}
