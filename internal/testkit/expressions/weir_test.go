package expressions

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"weir/configs"
	"weir/internal/domain/table"
	"weir/internal/testkit/clickhousetest"
	"weir/internal/testkit/querytest"
	"weir/internal/testkit/scenario"
	"weir/internal/testkit/simulated"
	"weir/topology"
	"weir/topology/sim"
	"weir/views/facts"
	"weir/views/facts/clickhouse"
	remote "weir/views/facts/clickhouse/source"
	"weir/views/facts/scan"
	"weir/views/facts/store"
	"weir/views/figures"
	"weir/views/query"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func metricsFile(questions ...*question) string {
	var definitions []object
	for _, q := range questions {
		definitions = append(definitions, q.definition())
	}
	var file strings.Builder
	encoder := json.NewEncoder(&file)
	encoder.SetEscapeHTML(false)
	must(0, encoder.Encode(object{"metrics": definitions}))
	return file.String()
}

// play runs metrics in the simulator, under a random schedule. The events are shuffled, some are repeated, and they
// come in rounds, so that many figures have been committed when a late event changes them.
func play(random *rand.Rand, events []sim.Record, metrics string) *simulated.Weir {
	schedule := pick(random, scenario.Schedules(3)...)
	schedule.Seed = random.Uint64()
	w := must(simulated.New(scenario.Setup{MetricsYAML: metrics, Schedule: schedule}))

	events = slices.Clone(events)
	for range len(events) / 20 {
		events = append(events, pick(random, events...))
	}
	random.Shuffle(len(events), func(i, k int) { events[i], events[k] = events[k], events[i] })
	for round := range slices.Chunk(events, len(events)/4) {
		must(0, w.Feed(round))
		must(0, w.Settle(0))
	}
	return w
}

// engine is a place that has the facts.
type engine struct {
	name string
	facts.Source
}

// enginesOf gives the orders table to the embedded store, which writes half of it to Parquet, and to ClickHouse.
func enginesOf(t *testing.T, w *simulated.Weir, server *clickhousetest.Server, database string) []engine {
	schema := facts.NewSchema()
	embedded := must(store.Open(store.Config{Dir: t.TempDir(), Schema: schema}))
	t.Cleanup(func() { must(0, embedded.Close()) })

	var changes []store.Change
	var records []clickhouse.Record
	rows := must(w.Rows(topology.TableOrders))
	for _, id := range slices.Sorted(maps.Keys(rows)) {
		row := new(table.Order)
		must(0, row.UnmarshalVT(rows[id]))
		changes = append(changes, store.Change{ID: id, Facts: schema.Of(id, row)})
		records = append(records, clickhouse.Record{Key: id, Value: rows[id]})
	}
	must(0, embedded.Apply(changes[:len(changes)/2], nil))
	must(0, embedded.Flush())
	must(0, embedded.Apply(changes[len(changes)/2:], nil))
	snapshot := embedded.Snapshot()
	t.Cleanup(snapshot.Close)

	ctx, db := t.Context(), must(clickhouse.Open(configs.ClickHouse{URL: server.URL + "/" + database}))
	t.Cleanup(db.Close)
	must(0, db.Create(ctx, "test"))
	must(0, must(db.Claim(ctx, 0)).Write(ctx, records))
	opened := must((&remote.Facts{DB: db}).Open(ctx, facts.Extent{}))
	return []engine{{"the embedded facts", snapshot}, {"ClickHouse", opened}}
}

func (e engine) run(ctx context.Context, q facts.Query) (facts.Result, error) {
	return scan.Engine{Timeout: time.Minute}.Run(ctx, e.Source, q)
}

// ask puts a question to the facts.
func (e engine) ask(ctx context.Context, q *question) (map[string]group, error) {
	parsed, err := q.query()
	if err != nil {
		return nil, err
	}
	result, err := e.run(ctx, parsed)
	groups := map[string]group{}
	for _, g := range result.Groups {
		groups[q.key(time.UnixMilli(g.Start), g.Labels)] = group{value: q.inOwnUnit(g.Values[0])}
	}
	return groups, err
}

// figuresOf returns what answers questions about a simulated weir's metrics, from its rows or from an engine's facts.
func figuresOf(w *simulated.Weir) func(engine) figures.Sources {
	rows, now := querytest.New(), opening.AddDate(0, 2, 0)
	stored := must(w.Rows(topology.TableMetrics))
	for _, key := range slices.Sorted(maps.Keys(stored)) {
		cell := new(table.Cell)
		must(0, cell.UnmarshalVT(stored[key]))
		rows.Set(key, cell)
	}
	rows.Watermark(now)

	catalogue := query.NewCatalogue(w.Metrics())
	return func(e engine) figures.Sources {
		return figures.Sources{Catalogue: catalogue, Progress: rows.Progress(), Now: now,
			Stream:     func(q *query.Query) (*query.Answer, error) { return query.Run(q, rows, now) },
			FirstOrder: func() (*time.Time, error) { return &opening, nil },
			Facts:      func() (*figures.Reader, error) { return &figures.Reader{Source: e.Source, Scan: e.run}, nil }}
	}
}

// askMetric asks for a question's metric, split by all of its labels.
func askMetric(ctx context.Context, sources figures.Sources, from string, q *question) (map[string]group, error) {
	params := url.Values{"window": {query.WindowAll}}
	if q.byDay {
		params.Set("window", "1d")
	}
	var names []string
	for _, l := range q.labels {
		names = append(names, l.name)
	}
	if names != nil {
		params.Set("by", strings.Join(names, ","))
	}
	a, err := sources.Answer(ctx, figures.Request{Name: q.name, Source: from, Params: params})
	if err != nil {
		return nil, err
	}

	groups := map[string]group{}
	for _, s := range a.Series {
		var labels []string
		for _, name := range names {
			labels = append(labels, s.Labels[name])
		}
		for _, p := range s.Points {
			if q.value.entry != nil {
				for _, entry := range p.Top {
					groups[q.key(p.Start, append(labels, entry.Value))] = group{value: float64(entry.Count)}
				}
				continue
			}
			value := math.NaN()
			if p.Value != nil {
				value = must(strconv.ParseFloat(fmt.Sprint(p.Value), 64))
			}
			groups[q.key(p.Start, labels)] = group{value: q.inOwnUnit(value), count: float64(p.Count)}
		}
	}
	return groups, nil
}

// key names a group as DuckDB does.
func (q *question) key(start time.Time, labels []string) string {
	if q.byDay {
		labels = append([]string{start.UTC().Format(time.DateOnly)}, labels...)
	}
	return strings.Join(labels, "|")
}

// inOwnUnit makes milliseconds of an answer's seconds.
func (q *question) inOwnUnit(value float64) float64 {
	if q.value.kind == duration {
		return value * 1000
	}
	return value
}
