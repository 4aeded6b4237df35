package flat

import (
	"math"
	"slices"
	"strings"

	"weir/internal/domain/expr"
	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// maxTop is how many entries of a top list a record has.
const maxTop = 10

// Window returns the fields of an output's row. Pass them to Record. It fails if the row is damaged.
func (f *Format) Window(key metric.Key, row *table.Cell, isFinal bool) ([]byte, error) {
	o := f.output
	s := &subject{key: key, isFinal: isFinal, cells: make([]*table.Cell, len(o.Slots)),
		values: make([]metric.Value, len(o.Slots))}
	if i := slices.Index(o.Labels, "currency"); i >= 0 {
		s.currency = key.Labels[i]
	}
	for _, slot := range row.Slices {
		if 0 <= slot.StartMs && slot.StartMs < int64(len(s.cells)) {
			s.cells[slot.StartMs] = slot.Cell
		}
	}
	for i, cell := range s.cells {
		if cell == nil {
			continue
		}
		var err error
		if s.values[i], err = o.Slots[i].Value(cell); err != nil {
			return nil, err
		}
	}
	return f.encode(s), nil
}

func (f *Format) add(name string, kind Type, help string, value func(*subject) any) {
	f.fields = append(f.fields, member{name, kind, help, false, value})
}

func (f *Format) addNullable(name string, kind Type, help string, value func(*subject) any) {
	f.fields = append(f.fields, member{name, kind, help, true, value})
}

func (f *Format) addWindow() {
	o := f.output
	f.add("output", Text, "name of the output", func(*subject) any { return o.Name })
	f.add("window_start", Time, "start of the window, included", func(s *subject) any { return s.key.Start.Time() })
	f.add("window_end", Time, "end of the window, excluded",
		func(s *subject) any { return o.Windows.End(s.key.Start).Time() })
	for i, label := range o.Labels {
		const help = "label; null if the events lack it, and (other) beyond max_series"
		f.addNullable(label, Text, help, func(s *subject) any {
			if value := s.key.Labels[i]; value != metric.None {
				return value
			}
			return nil
		})
	}
	for _, v := range o.Values {
		switch v.Metric.Kind {
		case metric.Ratio:
			f.addRatio(v)
		case metric.Quantiles:
			f.addQuantiles(v.Metric, v.Over[0].Slot)
		case metric.Top:
			f.addTop(v.Metric.Name, v.Over[0].Slot)
		default:
			term := v.Over[0]
			term.Sum, term.Distinct = v.Metric.Kind == metric.Sum, v.Metric.Kind == metric.Distinct
			f.addAmount(v.Metric.Name, v.Metric.Help, []metric.OutputTerm{term})
		}
	}
	f.add("final", Truth, "the watermark has passed the window's end plus wait",
		func(s *subject) any { return s.isFinal })
}

func isMoney(terms []metric.OutputTerm) bool {
	return slices.ContainsFunc(terms, func(t metric.OutputTerm) bool { return t.Sum && t.Metric.Unit == metric.Money })
}

// amount adds up terms. Money is in minor units.
func (s *subject) amount(terms []metric.OutputTerm) (n int64) {
	for _, t := range terms {
		if t.Distinct {
			n += int64(s.values[t.Slot].Distinct) // a large estimate is slow, so it is made only once
		} else {
			n += t.Number(s.cells[t.Slot])
		}
	}
	return n
}

func (f *Format) addAmount(name, help string, terms []metric.OutputTerm) {
	switch decimals := terms[0].Decimals(); {
	case isMoney(terms):
		f.add(name, Decimal, help, func(s *subject) any { return OfMoney(s.amount(terms), s.currency) })
	case decimals > 0:
		f.add(name, Decimal, help, func(s *subject) any { return metric.FormatDecimal(s.amount(terms), decimals) })
	default:
		f.add(name, Whole, help, func(s *subject) any { return s.amount(terms) })
	}
}

// addRatio also adds the numerator and the denominator, so that readers can add up windows and series.
func (f *Format) addRatio(v metric.OutputValue) {
	isOverMoney, isUnderMoney := isMoney(v.Over), isMoney(v.Under)
	kind := fraction
	if isOverMoney && !isUnderMoney {
		kind = Decimal
	}
	f.addNullable(v.Metric.Name, kind, v.Metric.Help, func(s *subject) any {
		under := s.amount(v.Under)
		if under == 0 {
			return nil
		}
		ratio := float64(s.amount(v.Over)) / float64(under) / v.Metric.Derived.Scale()
		switch {
		case kind == Decimal:
			return OfMoney(int64(math.Round(ratio)), s.currency)
		case isUnderMoney && !isOverMoney: // per major unit, as the denominator is written
			exponent, _ := event.Exponent(s.currency)
			return ratio * math.Pow10(exponent)
		}
		return ratio
	})
	f.addAmount(v.Metric.Name+"_over", "numerator of "+v.Metric.Name, v.Over)
	f.addAmount(v.Metric.Name+"_under", "denominator of "+v.Metric.Name, v.Under)
}

// statistic is a field for a metric of quantiles.
type statistic struct {
	suffix, help string
	of           func(*metric.Value) float64
}

var statistics = []statistic{
	{"_min", "minimum", func(v *metric.Value) float64 { return v.Min }},
	{"_avg", "mean", func(v *metric.Value) float64 { return v.Average }},
	{"_p50", "median", func(v *metric.Value) float64 { return v.P50 }},
	{"_p90", "90th percentile", func(v *metric.Value) float64 { return v.P90 }},
	{"_p95", "95th percentile", func(v *metric.Value) float64 { return v.P95 }},
	{"_p99", "99th percentile", func(v *metric.Value) float64 { return v.P99 }},
	{"_max", "maximum", func(v *metric.Value) float64 { return v.Max }},
}

// addQuantiles adds one field for a minimum, maximum or percentile, and several for a distribution.
func (f *Format) addQuantiles(m *metric.Metric, slot int) {
	all := []statistic{{"", m.Help, func(v *metric.Value) float64 { return v.Main }}}
	if m.Quantile == nil {
		all = statistics
		f.add(m.Name+"_count", Whole, "number of values", func(s *subject) any { return s.values[slot].Count })
	}

	kind, scale := fraction, math.Pow10(expr.Decimals)
	if m.Unit == metric.Money {
		kind = Decimal
	}
	for _, stat := range all {
		if m.Unit == metric.Seconds {
			stat.help, scale = strings.TrimPrefix(stat.help+", in seconds", ", "), m.Scale()
		}
		f.addNullable(m.Name+stat.suffix, kind, stat.help, func(s *subject) any {
			switch v := &s.values[slot]; {
			case v.Count == 0:
				return nil
			case kind == Decimal:
				return OfMoney(int64(math.Round(stat.of(v))), s.currency)
			default:
				return math.Round(stat.of(v)*scale) / scale
			}
		})
	}
}

type ranked struct {
	Value string `json:"value"`
	Count int64  `json:"count"`
	Error int64  `json:"error"`
}

func (f *Format) addTop(name string, slot int) {
	f.add(name, JSON, "the greatest entries, with value, count and error: by how much the count may be too high",
		func(s *subject) any {
			top, all := []ranked{}, s.values[slot].Top
			for _, e := range all[:min(len(all), maxTop)] {
				top = append(top, ranked(e))
			}
			return OfJSON(top)
		})
}
