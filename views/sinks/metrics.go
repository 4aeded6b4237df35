package sinks

import (
	"hash/fnv"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/internal/domain/flat"
	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// Metrics is the table with one row per metric, window and combination of labels. Sliding windows and ratios have no
// rows, because their values can be computed from the other rows.
var Metrics = &Table{
	Name: "metrics", Key: []string{"row_key"}, Time: "starts_at",
	Help:          "Metrics by time window, one row per combination of labels.",
	keptByErasure: []string{"metric", "time_window", "starts_at"},
	Columns: []Column{
		{"row_key", flat.Text, "metric, window, start and labels; (other) rows also include the partition", derivedID},
		{"metric", flat.Text, "metric name", harmless},
		{"time_window", flat.Text, "length of the window, such as 1m, 1h or 1d", harmless},
		{"starts_at", flat.Time, "start of the window", harmless},
		{"ends_at", flat.Time, "end of the window", harmless},
		{"labels", flat.JSON, "label values, by label name", labelSet},
		{"currency", flat.Text, "ISO 4217 currency code, if the value is an amount of money", harmless},
		{"unit", flat.Text, "unit of the value", harmless},
		{"value", flat.Decimal, "count, sum (money in major units), distinct count, average or quantile; " +
			"only counts and sums can be added up", harmless},
		{"events", flat.Whole, "number of events counted", harmless},
		{"details", flat.JSON, "quantiles, average, minimum and maximum; the sum behind an average; or a list of " +
			"the most frequent values", topList},
		updatedAt,
	},
}

// RowKey returns the row_key for a metric key in a partition. Every partition has its own overflow row for the series
// beyond max_series. Those rows share one key in weir, so RowKey appends the partition.
func RowKey(key string, partition int32) string {
	if strings.Contains(key, metric.Other) {
		key += "/partition-" + strconv.Itoa(int(partition))
	}
	return Clean(key)
}

// MetricRows builds sink rows for the current metric definitions.
type MetricRows struct {
	set     *metric.Set
	past    past
	readers map[string]*metric.Reader // cleared whenever the metrics' history changes
}

// NewMetricRows returns a MetricRows for a set of metrics. Call Learn to load the metrics' history.
func NewMetricRows(set *metric.Set) *MetricRows {
	return &MetricRows{set: set, past: newPast(), readers: map[string]*metric.Reader{}}
}

// IsOf reports whether m was created for the given set.
func (m *MetricRows) IsOf(set *metric.Set) bool { return m.set == set }

// Fingerprint returns a hash that changes whenever existing rows must be rebuilt.
func (m *MetricRows) Fingerprint() (string, error) {
	definitions, _ := m.set.Declare(nil, nil, 0)
	b, err := definitions.MarshalVT()
	h := fnv.New64a()
	_, _ = h.Write(b) // never fails
	history := m.past.history()
	for _, def := range m.set.Metrics() {
		if wasReverted(def) && history.Fills(def) { // its old rows stay valid until the backfill is done
			_, _ = h.Write([]byte(def.Name))
		}
	}
	return strconv.FormatUint(h.Sum64(), 16), err
}

// window returns the metric and the window that a key belongs to. Both are nil for keys that produce no rows.
func (m *MetricRows) window(key string) (def *metric.Metric, w *metric.Window, k metric.Key) {
	plain, _ := metric.CutShape(key)
	k, err := metric.ParseKey(plain)
	if err != nil {
		return nil, nil, k // an open session, or one of the engine's own rows
	}
	if def = m.set.Lookup(k.Metric).Rows(); def == nil {
		return nil, nil, k
	}
	i := slices.IndexFunc(def.Windows, func(w metric.Window) bool { return w.Name == k.Window })
	if i < 0 || !def.Windows[i].Fixed() {
		return nil, nil, k
	}
	return def, &def.Windows[i], k
}

// Row builds the sink row for a key in a partition. The parts are the stored cells: usually one, or two if new values
// are collected in a small cell next to a large one. Row returns nil if the row doesn't belong to a current metric.
func (m *MetricRows) Row(key string, partition int32, parts [][]byte, updated time.Time) (Row, error) {
	def, window, k := m.window(key)
	if window == nil {
		return nil, nil
	}
	cell, reading, err := m.merged(def, k, parts)
	if err != nil || cell == nil {
		return nil, err
	}
	labels := map[string]string{}
	for i, value := range reading.Values(nil, k.Labels) {
		labels[def.Labels[i]] = Clean(value)
	}
	row := Row{RowKey(key, partition), def.Name, window.Name, k.Start.Time(), window.End(k.Start).Time(),
		flat.OfJSON(labels), nil, flat.OfText(def.Unit), nil, cell.Count, nil, at(updated)}
	return row, fill(row, def, cell, labels["currency"])
}

// removed returns the key and times of a row that is no longer valid, so that it can be removed from files. It returns
// nil if files should keep the row, either because its metric is no longer declared or because it was deleted after its
// window expired.
func (m *MetricRows) removed(key string, partition int32, deleted bool, when time.Time) Row {
	def, window, k := m.window(key)
	if window == nil || deleted && m.past.expired(partition, k, window.End(k.Start), when) {
		return nil
	}
	row := make(Row, len(Metrics.Columns))
	row[Metrics.Index("row_key")], row[Metrics.Index("metric")] = RowKey(key, partition), def.Name
	row[Metrics.Index("starts_at")], row[Metrics.Index("ends_at")] = k.Start.Time(), window.End(k.Start).Time()
	return row
}

// merged decodes the parts and merges them into one cell. It returns nil if the metric's current definition doesn't
// count them.
func (m *MetricRows) merged(def *metric.Metric, k metric.Key, parts [][]byte) (*table.Cell, *metric.Reading, error) {
	reader := m.readers[def.Name]
	if reader == nil {
		reader = def.NewReader(m.past.history())
		m.readers[def.Name] = reader
	}
	var sum *table.Cell
	var reading *metric.Reading
	for _, part := range parts {
		r, err := reader.Reading(len(k.Labels), part)
		if err != nil {
			return nil, nil, err
		}
		if !reader.Counts(r, k.Start) {
			return nil, nil, nil
		}
		cell := new(table.Cell)
		if err := cell.UnmarshalVT(part); err != nil {
			return nil, nil, err
		}
		if sum == nil {
			sum, reading = cell, r
		} else if err := def.Merge(sum, cell); err != nil {
			return nil, nil, err
		}
	}
	return sum, reading, nil
}

// fill sets the value, currency and details columns of a row from its cell.
func fill(row Row, def *metric.Metric, cell *table.Cell, currency string) error {
	v, err := def.Value(cell)
	if err != nil {
		return err
	}
	perUnit := 1.0
	if exponent, isKnown := event.Exponent(currency); isKnown && def.Unit == metric.Money {
		row[Metrics.Index("currency")], perUnit = currency, math.Pow10(exponent)
	}
	inUnit := func(n float64) any {
		if def.Unit == metric.Money {
			return flat.OfMoney(int64(math.Round(n)), currency)
		}
		return decimal(n)
	}

	var value, details any
	switch {
	case def.Kind == metric.Count:
		value = strconv.FormatInt(v.Count, 10)
	case def.Kind == metric.Distinct:
		value = strconv.FormatUint(v.Distinct, 10)
	case def.Kind == metric.Top:
		value, details = strconv.FormatInt(v.Sum, 10), flat.OfJSON(ranked(v.Top))
	case v.Count == 0 && (def.Kind == metric.Quantiles || def.IsAverage()):
	case def.Kind == metric.Quantiles:
		value = inUnit(v.Main)
		details = flat.OfJSON(map[string]float64{"p50": v.P50 / perUnit, "p90": v.P90 / perUnit, "p95": v.P95 / perUnit,
			"p99": v.P99 / perUnit, "average": v.Average / perUnit, "min": v.Min / perUnit, "max": v.Max / perUnit})
	case def.IsAverage():
		value = inUnit(v.Average)
		details = flat.OfJSON(map[string]float64{"sum": float64(v.Sum) / def.Scale() / perUnit})
	case def.Unit == metric.Money:
		value = flat.OfMoney(v.Sum, currency)
	default:
		value = metric.FormatDecimal(v.Sum, def.Decimals)
	}
	row[Metrics.Index("value")], row[Metrics.Index("details")] = value, details
	return nil
}

func decimal(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

type topEntry struct {
	Value string `json:"value"`
	Count int64  `json:"count"`
	Error int64  `json:"error"`
}

func ranked(top []metric.Ranked) []topEntry {
	entries := make([]topEntry, 0, len(top))
	for _, e := range top {
		entries = append(entries, topEntry{Clean(e.Value), e.Count, e.Error})
	}
	return entries
}
