package expressions

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"weir/cmd/weir/bench/duckdb"
	"weir/internal/domain/metric"
	"weir/internal/domain/metric/sketch"
	"weir/internal/testkit/clickhousetest"
	"weir/internal/testkit/eventtest"
	"weir/internal/testkit/exact"
	"weir/views/figures"
)

const (
	ordersPerSeed    = 100 // so few that each distinct count is exact
	questionsPerSeed = 100
	// A run has few metrics, because whatever retracts an event for one of them would hide that another one doesn't.
	metricsPerRun = 4
)

// Each seed has its own shop and questions. WEIR_EXPRESSION_SEEDS=20 sets their number, and -run 'DuckDB/seed_7$' then
// repeats one of them.
func TestRandomExpressionsEqualDuckDB(t *testing.T) {
	server := clickhousetest.Start(t)
	eventtest.Declare(t, attributes...)
	seeds := "1"
	if exact.Asked() {
		seeds = "50"
	}

	counts := map[string]int{}
	for seed := range must(strconv.ParseUint(cmp.Or(os.Getenv("WEIR_EXPRESSION_SEEDS"), seeds), 10, 64)) {
		t.Run(fmt.Sprint("seed ", seed+1), func(t *testing.T) {
			(&trial{T: t, random: rand.New(rand.NewPCG(seed+1, 0)), counts: counts}).run(server, seed+1)
		})
	}
	for _, what := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%7d %s", counts[what], what)
	}
	if counts["questions with a value"] < counts["questions"]*2/3 {
		t.Error("too many questions matched nothing")
	}
}

// trial compares the answers for one seed.
type trial struct {
	*testing.T
	random *rand.Rand
	counts map[string]int
}

// group is one row of an answer.
type group struct {
	value  float64 // NaN if it is unknown
	count  float64 // of the rows that have a value
	passes bool    // having
}

func (t *trial) run(server *clickhousetest.Server, seed uint64) {
	s := newShop(t.random, ordersPerSeed)
	questions := make([]*question, questionsPerSeed)
	for i := range questions {
		questions[i] = newQuestion(t.random, fmt.Sprint("q", i))
		t.counts["expressions"] += questions[i].expressions
	}
	if seed == 1 {
		questions = append(questions, rareQuestions()...)
	}
	t.counts["questions"] += len(questions)
	t.counts["events"] += len(s.events)
	t.counts["events that undo others"] += s.undone
	want := t.askDuckDB(s, questions)

	var engines []engine
	for some := range slices.Chunk(slices.DeleteFunc(slices.Clone(questions), t.isRefused), metricsPerRun) {
		w := play(t.random, s.events, metricsFile(some...))
		if engines == nil {
			engines = enginesOf(t.T, w, server, fmt.Sprint("shop", seed))
		}
		sources := figuresOf(w)
		for i, q := range some {
			t.checkMetric(q, sources(engine{}), figures.Stream, "the stream", want[q])
			_, isInFacts := figures.Lookup(w.Metrics(), q.name)
			for k, e := range engines {
				if isInFacts && (k == 0 || i == 0) { // ClickHouse is slow, and gets the same query
					t.checkMetric(q, sources(e), figures.Facts, e.name, want[q])
				}
			}
		}
	}
	for _, q := range questions {
		for _, e := range engines {
			if q.inFacts {
				t.checkQuery(q, e, want[q])
			}
		}
	}
}

func (t *trial) askDuckDB(s *shop, questions []*question) map[*question]map[string]group {
	dir, statements := t.TempDir(), []string{setupSQL()}
	must(0, os.WriteFile(filepath.Join(dir, "rows.json"), must(json.Marshal(s.rows)), 0o600))
	for _, q := range questions {
		statements = append(statements, q.sql())
	}

	all := map[*question]map[string]group{}
	for i, answer := range must(duckdb.Run(t.Context(), os.Getenv("WEIR_TEST_PYTHON"), dir, statements...))[1:] {
		groups, hasValue := map[string]group{}, false
		for _, row := range answer.Rows {
			g := group{value: math.NaN(), count: row[2].(float64), passes: row[3] == true}
			if value, isKnown := row[1].(float64); isKnown {
				g.value = value
			}
			groups[row[0].(string)], hasValue = g, hasValue || g.count > 0
		}
		if all[questions[i]] = groups; hasValue {
			t.counts["questions with a value"]++
		}
	}
	return all
}

// isRefused reports whether a question can't be a metric. The only good reason is that it adds up an order's money once
// for each line or event.
func (t *trial) isRefused(q *question) bool {
	_, err := metric.Load("metrics.yaml", []byte(metricsFile(q)))
	if err != nil && !strings.Contains(err.Error(), "would count an order several times") {
		t.Errorf("%v\n%s", err, metricsFile(q))
	}
	return err != nil
}

func (t *trial) checkQuery(q *question, e engine, all map[string]group) {
	want := maps.Clone(all)
	maps.DeleteFunc(want, func(_ string, g group) bool { return !g.passes })
	got, err := e.ask(t.Context(), q)

	where, by, value, having := q.parameters()
	asked := fmt.Sprintf("%s where %q by %q value %q having %q", q.table, where, by, value, having)
	t.report("queries in "+e.name, asked, q, err, got, want, func(key string) bool {
		g, isThere := got[key]
		w, isWanted := want[key]
		return isThere == isWanted && isClose(g.value, w.value, 0)
	})
}

func (t *trial) checkMetric(q *question, sources figures.Sources, from, place string, want map[string]group) {
	got, err := askMetric(t.Context(), sources, from, q)
	t.report("metrics in "+place, metricsFile(q), q, err, got, want, func(key string) bool {
		g, w := got[key], want[key]
		if from == figures.Stream && q.value.metric == "sum(amount)" && q.each == "" {
			g.count = w.count // the built-in sums of payments also count those without an amount
		}
		if q.value.function == "top" { // its entries have no counts
			g.count = w.count
		}
		if w.count == 0 { // a series without values may be left out
			return g.count == 0 && (g.value == 0 || math.IsNaN(g.value))
		}
		return g.count == w.count && isClose(g.value, w.value, q.tolerance(from, w.value))
	})
}

// tolerance returns how far a metric's value may be from the true one.
func (q *question) tolerance(from string, value float64) (most float64) {
	isSketched := slices.Contains([]string{"min", "max", "p50", "p90"}, q.value.function) && from == figures.Stream
	if isSketched {
		most = sketch.QuantileError * math.Abs(value)
	}
	if q.value.kind == money && (isSketched || q.value.function == "avg") { // it is shown in whole minor units
		most += 0.5
	}
	return most
}

// isClose also allows for the last digits of a division.
func isClose(got, want, tolerance float64) bool {
	return math.IsNaN(got) && math.IsNaN(want) || math.Abs(got-want) <= tolerance+1e-14*math.Abs(want)
}

// report counts a comparison, and fails with the first group that differs.
func (t *trial) report(what, asked string, q *question, err error, got, want map[string]group,
	agrees func(key string) bool,
) {
	t.counts[what]++
	t.counts["groups compared"] += len(want)
	if err != nil {
		t.Errorf("%s: %s: %v\n%s", what, q.name, err, asked)
		return
	}

	show := func(groups map[string]group, key string) string {
		if g, ok := groups[key]; ok {
			return fmt.Sprintf("%v (count %v)", g.value, g.count)
		}
		return "nothing"
	}
	for _, key := range slices.Concat(slices.Sorted(maps.Keys(want)), slices.Sorted(maps.Keys(got))) {
		if !agrees(key) {
			t.Errorf("%s: %s: for %q, weir has %s and DuckDB %s\n%s\n%s", what, q.name, key, show(got, key),
				show(want, key), strings.TrimSpace(asked), q.sql())
			return
		}
	}
}
