package lookup

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/lib/spelling"
	"weir/topology"
	"weir/views/fraud/entities"
	"weir/views/route/bodies"
	"weir/views/tables"
)

// decode returns a row in a few words, and its fields.
func (q *question) decode(t tables.Table, key string, data []byte) (string, map[string]any, error) {
	f := newFields(q.mask)
	switch t.Group.Name {
	case topology.GroupOrders:
		var row table.Order
		err := row.UnmarshalVT(data)
		return describeOrder(&row), f.of(&row), err
	case topology.GroupMetrics:
		return q.decodeCell(t, key, data)
	case topology.GroupEntities:
		return q.decodeEntity(key)
	case topology.GroupAlerts:
		var row table.Case
		err := row.UnmarshalVT(data)
		return spelling.Count(len(row.Alerts), "alert"), f.of(&row), err
	case topology.GroupAliases:
		var row table.Alias
		err := row.UnmarshalVT(data)
		if row.OrderId == "" {
			return spelling.Count(len(row.Waiting), "event") + " waiting for the order", f.of(&row), err
		}
		return "belongs to order " + row.OrderId, f.of(&row), err
	}
	return "", nil, fmt.Errorf("no decoder for the rows of %s", t.Group.Name)
}

func describeOrder(row *table.Order) string {
	parts := []string{strings.ReplaceAll(field.StatusOf(row), "_", " ")}
	if row.Created && row.HasTotal(false) {
		parts = append(parts, event.FormatMoney(row.TotalMinor, row.Currency))
	}
	return strings.Join(append(parts, spelling.Count(len(row.Entries), "event")), ", ")
}

// decodeEntity returns an entity's features and newest events, because its row has a packed format of its own.
func (q *question) decodeEntity(key string) (string, map[string]any, error) {
	kind, id, _ := strings.Cut(key, ":")
	entity, _, err := q.Tables.Entities.Get(kind, id)
	if entity == nil || err != nil {
		return "no features", map[string]any{}, err
	}

	f, events := newFields(q.mask), []any{}
	for _, place := range entity.Events {
		events = append(events, f.of(place))
	}
	features := bodies.Mapped(entity.Features, entities.FeatureOf) // their type has its own mask
	return spelling.Count(len(features), "feature"), map[string]any{"features": features, "newest_events": events}, nil
}

// decodeCell returns a metric's row. New values of a sketch wait in a small row beside it, which is merged in.
func (q *question) decodeCell(t tables.Table, key string, data []byte) (string, map[string]any, error) {
	var cell table.Cell
	if err := cell.UnmarshalVT(data); err != nil {
		return "", nil, err
	}
	f := newFields(q.mask)
	m, names := q.definitionOf(key, data)
	if m == nil {
		return "an open session, or a row of an earlier definition", f.of(&cell), nil
	}

	own, partition, err := t.Row(key)
	if recentKey, ok := q.Catalogue.Set().RecentKey(key); ok && own != nil {
		err = q.mergeRecent(m, &cell, partition, recentKey)
	}
	if err != nil {
		return "", nil, err
	}

	f.topOf = m.Of
	value, labels := f.of(&cell), map[string]string{}
	plain, _ := metric.CutShape(key)
	parsed, err := metric.ParseKey(plain)
	if err != nil {
		return "", nil, err
	}
	currency := ""
	for i, name := range names {
		labels[name] = q.mask.Label(name, parsed.Labels[i])
		if name == "currency" {
			currency = parsed.Labels[i]
		}
	}
	value["labels"] = labels
	if len(cell.Slices) > 0 {
		return spelling.Count(len(cell.Slices), "slice") + " of a sliding window", value, nil
	}
	summary, err := describeCell(m, &cell, currency)
	return summary, value, err
}

func (q *question) mergeRecent(m *metric.Metric, into *table.Cell, partition int32, key string) error {
	data, err := q.Status.Rows.Row(q.Config.Names().In(topology.TableMetrics), partition, key)
	if data == nil || err != nil {
		return err
	}
	var recent table.Cell
	if err := recent.UnmarshalVT(data); err != nil {
		return err
	}
	return m.Merge(into, &recent)
}

func describeCell(m *metric.Metric, cell *table.Cell, currency string) (string, error) {
	v, err := m.Value(cell)
	switch m.Kind {
	case metric.Sum, metric.Top:
		return "sum " + Amount(m, float64(v.Sum)/m.Scale(), currency) + ", count " + strconv.FormatInt(v.Count, 10), err
	case metric.Distinct:
		return strconv.FormatUint(v.Distinct, 10) + " distinct", err
	case metric.Quantiles:
		name := "value "
		if m.Quantile == nil {
			name = "median "
		}
		return name + Amount(m, v.Main, currency) + ", count " + strconv.FormatInt(v.Count, 10), err
	}
	return "count " + strconv.FormatInt(v.Count, 10), err
}

// Amount formats a value of a metric in its unit. Money is in minor units.
func Amount(m *metric.Metric, value float64, currency string) string {
	number := strconv.FormatFloat(math.Round(value*1000)/1000, 'f', -1, 64)
	switch _, isKnown := event.Exponent(currency); {
	case m.Unit == metric.Money && isKnown:
		return event.FormatMoney(int64(math.Round(value)), currency)
	case m.Unit == metric.Money:
		return number + " minor units"
	case m.Unit == metric.Seconds:
		return number + " s"
	}
	return number
}
