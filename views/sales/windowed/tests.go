package windowed

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/internal/domain/expr"
	"weir/internal/domain/metric"
	"weir/internal/domain/rule"
	"weir/internal/domain/window"
	"weir/processors/orders"
	"weir/processors/simulation"
	"weir/topology"
	"weir/topology/sim"
	"weir/views/query"
)

// TestResult is the result of a test of a metric.
type TestResult struct {
	Metric, Name string
	Mistake      string   // in the test itself
	Wrong        []string // the values that differ
}

// RunTests runs the tests of the named metrics in a document. The others can be the parts of their ratios.
func RunTests(d *metric.Document, names []string) ([]TestResult, error) {
	definitions := slices.Clone(d.Metrics)
	for i := range definitions {
		def := &definitions[i]
		def.Began, def.Former = 0, nil
		if def.Ratio == nil { // a test is about all its events, however far apart
			def.Windows = []metric.WindowDefinition{{Every: "1d", Keep: "3650d"}}
		}
	}

	var results []TestResult
	for _, def := range definitions {
		if len(def.Tests) == 0 || !slices.Contains(names, def.Name) {
			continue
		}
		set, err := metric.Compile(withParts(definitions, def))
		if err != nil {
			return nil, err
		}
		for i, test := range def.Tests {
			result := TestResult{Metric: def.Name, Name: cmp.Or(test.Name, "test "+strconv.Itoa(i+1))}
			if result.Wrong, err = runTest(set, def.Name, test); err != nil {
				result.Mistake = err.Error()
			}
			results = append(results, result)
		}
	}
	return results, nil
}

// withParts returns a definition, together with the parts of its ratio.
func withParts(all []metric.Definition, def metric.Definition) []metric.Definition {
	var parts []metric.PartDefinition
	if def.Ratio != nil {
		parts = slices.Concat(def.Ratio.Over, def.Ratio.Under)
	}
	return slices.DeleteFunc(slices.Clone(all), func(other metric.Definition) bool {
		isPart := func(p metric.PartDefinition) bool { return p.Metric == other.Name }
		return other.Name != def.Name && !slices.ContainsFunc(parts, isPart)
	})
}

func runTest(set *metric.Set, name string, test metric.TestCase) (wrong []string, err error) {
	if len(test.Values) == 0 {
		return nil, errors.New("values: list what the metric must be, as in {all: 3} or {country=DE: 2}")
	}
	rows, err := played(set, test.Events)
	if err != nil {
		return nil, err
	}

	for _, series := range slices.Sorted(maps.Keys(test.Values)) {
		wanted, isMap := test.Values[series].(map[string]any)
		if !isMap {
			wanted = map[string]any{"value": test.Values[series]}
		}
		for _, key := range slices.Sorted(maps.Keys(wanted)) {
			got, err := read(set, rows, name, series, key)
			var want float64
			if err == nil {
				want, err = got.parse(fmt.Sprint(wanted[key]))
			}
			if err != nil {
				return nil, fmt.Errorf("values: %s: %w", series, err)
			}
			if !got.is(want) {
				wrong = append(wrong, fmt.Sprintf("%s: %s is %s, not %v", series, key, got, wanted[key]))
			}
		}
	}
	return wrong, nil
}

// played returns the metrics table after a test's events.
func played(set *metric.Set, events string) (*memoryRows, error) {
	none, err := rule.Compile(new(rule.Document))
	if err != nil {
		return nil, err
	}
	cluster, err := sim.New(sim.Config{Stream: true, Start: time.UnixMilli(1)}, simulation.Groups(simulation.Config{
		Orders: orders.DefaultSettings(), Parsers: simulation.ParsersFor(events), Metrics: metric.NewCurrent(set),
		Rules: rule.NewCurrent(none), UpTo: topology.GroupMetrics})...)
	if err == nil {
		err = simulation.Play(cluster, topology.GroupMetrics, events, set.CountedTypes())
	}
	if err != nil {
		return nil, err
	}
	return &memoryRows{maps.Collect(cluster.Rows(topology.GroupMetrics)),
		query.Progress{Watermark: cluster.Watermark(topology.GroupMetrics)}}, nil
}

// measured is a value of a metric, in the unit that people write. It is NaN if there is none.
type measured struct {
	value float64
	unit  string
	share float64 // by which it may be off, because it comes from a sketch
}

// sketchError is the relative error of the quantiles that the stream estimates.
const sketchError = 0.01

// read returns one statistic of a series, such as its count or p95.
func read(set *metric.Set, rows *memoryRows, name, series, key string) (measured, error) {
	m, params := set.Lookup(name), url.Values{"window": {query.WindowAll}}
	for label := range strings.SplitSeq(series, ",") {
		if label, value, ok := strings.Cut(label, "="); ok {
			params.Add("where", strings.TrimSpace(label)+":"+expr.Escape(strings.TrimSpace(value)))
		} else if series != "all" {
			return measured{}, errors.New("write all, or labels as in country=DE,channel=web")
		}
	}
	quantile, isPercentile := expr.Percentile(key)
	if isPercentile && m.Kind == metric.Quantiles {
		params.Set("quantiles", strconv.FormatFloat(quantile, 'g', -1, 64))
	}

	q, err := query.NewCatalogue(set).Parse(name, params)
	if err != nil {
		return measured{}, err
	}
	answer, err := query.Run(q, rows, rows.progress.Watermark.Time())
	if err != nil {
		return measured{}, err
	}
	if len(answer.Series) > 1 {
		return measured{}, errors.New("the events have several currencies; choose one, as in currency=EUR")
	}
	p, perUnit := query.Point{Value: query.ZeroOf(m.Kind)}, 1.0
	for _, s := range answer.Series {
		p, perUnit = s.Points[0], math.Pow10(*cmp.Or(s.Exponent, new(0)))
	}

	of := func(v any) measured {
		n, err := strconv.ParseFloat(fmt.Sprint(v), 64)
		if err != nil {
			n = math.NaN()
		}
		return measured{value: n / perUnit, unit: m.Unit}
	}
	switch isQuantiles := m.Kind == metric.Quantiles; {
	case key == "count":
		return measured{value: float64(p.Count)}, nil
	case isQuantiles && key == "min":
		return of(p.Min), nil
	case isQuantiles && key == "max":
		return of(p.Max), nil
	case isQuantiles && (key == "value" || isPercentile):
		got := of(p.Value)
		if 0 < q.Quantiles[0] && q.Quantiles[0] < 1 {
			got.share = sketchError
		}
		return got, nil
	case key == "value":
		return of(p.Value), nil
	case m.Kind == metric.Top:
		if i := slices.IndexFunc(p.Top, func(e query.TopEntry) bool { return e.Value == key }); i >= 0 {
			return of(p.Top[i].Count), nil
		}
		return of(0), nil
	}
	return measured{}, fmt.Errorf("%s has no %s; write value or count", name, key)
}

// parse reads the value that a test expects.
func (m measured) parse(text string) (float64, error) {
	if text == "none" || text == fmt.Sprint(nil) {
		return math.NaN(), nil
	}
	if span, err := window.ParseSpan(text); err == nil && m.unit == metric.Seconds {
		return span.Seconds(), nil
	}

	digits, isPercentage := strings.CutSuffix(text, "%")
	n, err := strconv.ParseFloat(digits, 64)
	if err != nil {
		return 0, fmt.Errorf("%q isn't a value; write a number such as 12.50, a share such as 25%%, a duration such "+
			"as 2h, or none", text)
	}
	if isPercentage {
		n /= 100
	}
	return n, nil
}

// is reports whether the value is the expected one, to four decimals.
func (m measured) is(want float64) bool {
	return math.IsNaN(want) && math.IsNaN(m.value) ||
		math.Abs(m.value-want) <= max(0.5/math.Pow10(expr.Decimals), m.share*math.Abs(want))
}

func (m measured) String() string {
	switch {
	case math.IsNaN(m.value):
		return "none"
	case m.unit == metric.Seconds:
		return time.Duration(m.value * float64(time.Second)).Round(time.Millisecond).String()
	}
	return metric.FormatDecimal(int64(math.Round(m.value*math.Pow10(expr.Decimals))), expr.Decimals)
}
