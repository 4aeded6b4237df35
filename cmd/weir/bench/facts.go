package bench

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/topology"
	"weir/topology/client"
	"weir/topology/engine"
	"weir/topology/logic"
)

// The facts that every implementation of W reaches with 500,000 orders: the hash is of the sorted lines
// DIMENSION,VALUE,WINDOW_START_MS,ORDERS,GROSS,PAYMENTS,PAID,SHIPMENTS.
const (
	wOrders  = 500_000
	wAggRows = 2505
	wAggHash = "0a5ecdacbe45b08c"

	// and of the lines KIND,ORDER_ID of the alerts
	wAlertCount = 780
	wAlertSum   = 10
	wAlertHash  = "0a4bc4622e047513"
)

// readFacts counts the rows that the run has made, and for W compares its aggregates with the known ones.
func (t *Throughput) readFacts(ctx context.Context, o Options, prefix string) error {
	names := topology.Names{Prefix: prefix}
	orders, err := readTable(ctx, o.Kafka, names.In(topology.TableOrders))
	if err != nil {
		return err
	}
	cells, err := readTable(ctx, o.Kafka, names.In(topology.TableMetrics))
	if err != nil {
		return err
	}
	t.OrderRows, t.CellRows = len(orders), len(cells)
	if t.OrderRows != o.Orders && o.Metrics != Shop {
		return fmt.Errorf("wrong result: %d order rows for %d orders", t.OrderRows, o.Orders)
	}
	if o.Metrics != "w" {
		if o.Fraud {
			t.Facts, err = countAlerts(ctx, o, names)
		}
		return err
	}
	lines, err := aggregates(cells)
	if err != nil {
		return err
	}
	hash := hashOf(lines)
	t.sumsHash = hash
	t.Facts = fmt.Sprintf("FACTS agg_rows=%d agg_sha=%s", len(lines), hash)
	if o.Orders == wOrders && (len(lines) != wAggRows || hash != wAggHash) {
		return fmt.Errorf("wrong result: %s, want agg_rows=%d agg_sha=%s", t.Facts, wAggRows, wAggHash)
	}
	if !o.Fraud {
		return nil
	}
	return t.readAlerts(ctx, o, names)
}

// hashOf sorts the lines and returns their hash.
func hashOf(lines []string) string {
	slices.Sort(lines)
	sum := sha256.Sum256([]byte(strings.Join(lines, "")))
	return hex.EncodeToString(sum[:8])
}

// standingAlerts returns the alerts of a run. Withdrawn ones depend on timing, and are left out.
func standingAlerts(ctx context.Context, o Options, names topology.Names) (all []*table.Alert, err error) {
	cases, err := readTable(ctx, o.Kafka, names.In(topology.TableAlerts))
	for key, row := range cases {
		var c table.Case
		if err := c.UnmarshalVT(row); err != nil {
			return nil, fmt.Errorf("case %q: %w", key, err)
		}
		all = append(all, slices.DeleteFunc(c.Alerts, func(a *table.Alert) bool { return a.Hits <= 0 })...)
	}
	return all, err
}

// countAlerts tells how many alerts each rule raised.
func countAlerts(ctx context.Context, o Options, names topology.Names) (string, error) {
	alerts, err := standingAlerts(ctx, o, names)
	count, hits := map[string]int{}, map[string]int64{}
	for _, a := range alerts {
		count[a.Rule]++
		hits[a.Rule] += a.Hits
	}
	text := "FACTS"
	for _, rule := range slices.Sorted(maps.Keys(count)) {
		text += fmt.Sprintf(" %s=%d(%d hits)", rule, count[rule], hits[rule])
	}
	return text, err
}

// readAlerts compares the alerts with the known ones.
func (t *Throughput) readAlerts(ctx context.Context, o Options, names topology.Names) error {
	alerts, err := standingAlerts(ctx, o, names)
	if err != nil {
		return err
	}
	kinds := map[string]string{"velocity_count": "VELOCITY_COUNT", "velocity_sum": "VELOCITY_SUM", "payment_mismatch": "PAYMENT_MISMATCH"}
	count := map[string]int{}
	var lines []string
	for _, a := range alerts {
		count[a.Rule]++
		lines = append(lines, kinds[a.Rule]+","+strings.TrimPrefix(a.Entity, "order:")+"\n")
	}
	hash := hashOf(lines)
	t.alertsHash = hash
	facts := fmt.Sprintf("alerts velocity_count=%d velocity_sum=%d payment_mismatch=%d alerts_sha=%s", count["velocity_count"], count["velocity_sum"], count["payment_mismatch"], hash)
	t.Facts += " " + facts
	if o.Orders == wOrders && (count["velocity_count"] != wAlertCount || count["velocity_sum"] != wAlertSum || hash != wAlertHash) {
		return fmt.Errorf("wrong result: %s, want velocity_count=%d velocity_sum=%d alerts_sha=%s",
			facts, wAlertCount, wAlertSum, wAlertHash)
	}
	return nil
}

// aggregates puts W's rows, which weir keeps one measure each, into the lines of the reference.
func aggregates(cells map[string][]byte) ([]string, error) {
	type line struct{ orders, gross, payments, paid, shipments int64 }
	lines := map[string]*line{}
	for text, row := range cells {
		if metric.IsOutputKey(text) {
			continue
		}
		plain, _ := metric.CutShape(text)
		key, err := metric.ParseKey(plain)
		if err != nil {
			return nil, err
		}
		var c table.Cell
		if err := c.UnmarshalVT(row); err != nil {
			return nil, fmt.Errorf("row %q: %w", text, err)
		}
		measure, dimension, _ := strings.Cut(key.Metric, "_by_")
		value := "all"
		if dimension == "" {
			dimension = "global"
		} else {
			value = key.Labels[0]
		}
		at := fmt.Sprintf("%s,%s,%d", dimension, value, int64(key.Start))
		l := lines[at]
		if l == nil {
			l = &line{}
			lines[at] = l
		}
		switch measure {
		case "gross":
			l.orders, l.gross = l.orders+c.Count, l.gross+c.Sum
		case "paid":
			l.payments, l.paid = l.payments+c.Count, l.paid+c.Sum
		case "shipped":
			l.shipments += c.Count
		default:
			return nil, fmt.Errorf("row %q does not belong to any of W's metrics", text)
		}
	}
	out := make([]string, 0, len(lines))
	for at, l := range lines {
		out = append(out, fmt.Sprintf("%s,%d,%d,%d,%d,%d\n", at, l.orders, l.gross, l.payments, l.paid, l.shipments))
	}
	return out, nil
}

// readTable returns a table's committed rows, except for the engine's reserved ones.
func readTable(ctx context.Context, kafka client.Config, topic string) (map[string][]byte, error) {
	rows := map[string][]byte{}
	var whole engine.WholeRows
	return rows, readTopic(ctx, kafka, topic, func(r *kgo.Record) {
		r, _ = whole.Of(r)
		switch key := string(r.Key); {
		case logic.IsReserved(key):
		case r.Value == nil:
			delete(rows, key)
		default:
			rows[key] = r.Value
		}
	})
}

// readTopic passes all committed records of a topic to take.
func readTopic(ctx context.Context, kafka client.Config, topic string, take func(*kgo.Record)) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	cl, err := kafka.Client()
	if err != nil {
		return err
	}
	defer cl.Close()
	spans, err := client.Spans(ctx, kadm.NewClient(cl), topic, math.MaxInt64)
	if err != nil {
		return fmt.Errorf("topic %s: %w", topic, err)
	}
	err = client.EachRecord(ctx, kafka, topic, spans, func(r *kgo.Record) error {
		take(r)
		return nil
	})
	if err != nil {
		return fmt.Errorf("reading topic %s: %w", topic, err)
	}
	return nil
}
