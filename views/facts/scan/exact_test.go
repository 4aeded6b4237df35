package scan

import (
	"bufio"
	"encoding/csv"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"weir/cmd/weir/bench/duckdb"
	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/fakeshop"
	"weir/internal/testkit/clickhousetest"
	"weir/internal/testkit/exact"
	"weir/internal/testkit/factstest"
	"weir/internal/testkit/kafkatest"
	"weir/internal/testkit/sampletest"
	"weir/processors/orders"
	"weir/topology/erasure"
	"weir/views/facts"
	"weir/views/facts/clickhouse"
	"weir/views/facts/store"
	"weir/views/query"
)

// crashEnv names the folder of a store in which the test binary starts a merge and is killed.
const crashEnv = "WEIR_TEST_CRASH_IN"

func TestMain(m *testing.M) {
	if dir := os.Getenv(crashEnv); dir != "" {
		dieDuringMerge(dir)
		return
	}
	m.Run()
}

// DuckDB reads CSV files that are written from the final orders, so it shares neither the store nor its blocks.
// ClickHouse gets the same changes as the store, and a sample of the queries, or all of them in make exact.
func TestRandomQueriesEqualDuckDB(t *testing.T) {
	python := kafkatest.Python(t, "duckdb")
	queries, generated, public := 60, 1500, 6000
	if exact.Asked() {
		queries, generated, public = 1000, 10_000, math.MaxInt
	}
	server := clickhousetest.Start(t)
	t.Run("generated", func(t *testing.T) {
		compareWithDuckDB(t, python, server, 1, generatedShop(generated), queries)
	})
	t.Run("DataCo", func(t *testing.T) { compareWithDuckDB(t, python, server, 2, dataCo(t, public), queries) })
}

func generatedShop(orders int) (events []string) {
	s := must(fakeshop.New(fakeshop.Options{Seed: 1, Start: factstest.Start, Orders: int64(orders), Reasons: true,
		Duplicates: 0.01, Rate: float64(orders) / (400 * 86_400)}))
	for record, ok := s.Next(); ok; record, ok = s.Next() {
		events = append(events, string(record.Value))
	}
	return events
}

func dataCo(t *testing.T, limit int) (events []string) {
	path := os.Getenv("WEIR_DATACO")
	if path == "" {
		path = sampletest.SharedPath(t, "dataco.ndjson.zst")
	}
	file := must(os.Open(path))
	defer file.Close()
	plain := must(zstd.NewReader(file))
	defer plain.Close()
	lines := bufio.NewScanner(plain)
	for len(events) < limit && lines.Scan() {
		events = append(events, lines.Text())
	}
	must(0, lines.Err())
	return events
}

func compareWithDuckDB(t *testing.T, python string, server *clickhousetest.Server, seed uint64, events []string,
	n int,
) {
	h := &history{t: t, dir: t.TempDir(), schema: facts.NewSchema(), random: rand.New(rand.NewPCG(seed, 0)),
		live: factstest.Rows{}, archive: map[string]*table.Order{}, changed: map[string]bool{},
		remote: newRemote(t, server, fmt.Sprint("shop", seed))}
	h.store = openStore(h.dir)
	defer func() { must(0, h.store.Close()) }()
	h.play(events)
	snapshot := h.store.Snapshot()
	defer snapshot.Close()

	dir := t.TempDir()
	asker := asker{Rand: h.random, schema: h.schema, samples: h.export(dir)}
	statements, queries := []string{setupSQL(h.schema)}, make([]facts.Query, n)
	for i := range queries {
		queries[i] = asker.query()
		statements = append(statements, translation{h.schema, queries[i]}.sql())
	}
	answers, withRows := must(duckdb.Run(t.Context(), python, dir, statements...)), 0
	compare := func(i int, engine string, got [][]any) {
		q, want := queries[i], answers[i+1].Rows
		for len(got) > 0 && len(want) > 0 && slices.EqualFunc(got[0], want[0], sameCell(q)) {
			got, want = got[1:], want[1:]
		}
		if len(got)+len(want) > 0 {
			t.Fatalf("query %d in %s: %+v\n%s\nfrom the first difference:\nweir   %v\nDuckDB %v", i, engine, q,
				statements[i+1], got[:min(3, len(got))], want[:min(3, len(want))])
		}
	}
	db, inBoth := h.remote.source(), 0
	for i, q := range queries {
		withRows += min(len(answers[i+1].Rows), 1)
		if compare(i, "the store", answer(t, snapshot, q, i%4 == 0)); exact.Asked() || i%5 == 0 {
			compare(i, "ClickHouse", answer(t, db, q, false))
			inBoth++
		}
	}
	t.Logf("%d queries, %d with rows and %d in ClickHouse too, on %d live and %d archived orders", n, withRows, inBoth,
		len(h.live), len(h.archive))
	if withRows < n/2 {
		t.Error("too many queries matched nothing")
	}
}

// sameCell demands equality. Only squares are added up as floats, whose sum depends on their order.
func sameCell(q facts.Query) func(a, b any) bool {
	return func(a, b any) bool {
		x, _ := a.(float64)
		y, _ := b.(float64)
		return a == b || slices.ContainsFunc(q.Values, isSquares) && math.Abs(x/y-1) < 1e-11
	}
}

// answer returns weir's rows, each followed by their total number. A query without values lists orders.
func answer(t *testing.T, src facts.Source, q facts.Query, littleMemory bool) (rows [][]any) {
	e := Engine{Exchange: query.Exchange{Base: "EUR", Rate: dailyRate}, Timeout: time.Hour}
	if len(q.Values) == 0 {
		page := must(e.List(t.Context(), src, q, facts.Key{}))
		if page.More {
			page.Keys = append(page.Keys, must(e.List(t.Context(), src, q, page.Keys[q.Limit-1])).Keys...)
		}
		for _, key := range page.Keys {
			rows = append(rows, []any{float64(key.CreatedAt), key.ID, float64(page.Total)})
		}
		return rows
	}
	if littleMemory {
		e.Memory = 512 << 10
	}
	result, err := e.Run(t.Context(), src, q)
	if littleMemory && (result.Approximate || err != nil && strings.Contains(err.Error(), "too many")) {
		return answer(t, src, q, false)
	}
	for _, row := range duckdb.RowsOf(must(result, err)) {
		rows = append(rows, append(row, float64(result.Total)))
	}
	return rows
}

// history keeps the orders table and the archive, and passes their changes to a store and to ClickHouse.
type history struct {
	t       *testing.T
	dir     string
	schema  *facts.Schema
	random  *rand.Rand
	store   *store.Store
	remote  *remote
	live    factstest.Rows
	archive map[string]*table.Order // by order id
	changed map[string]bool
	pending []store.Change
}

func openStore(dir string) *store.Store {
	return must(store.Open(store.Config{Dir: dir, Schema: facts.NewSchema(), OverlayOrders: 1000}))
}

// play applies the events, some of them late. It ends with changes that haven't been merged.
func (h *history) play(events []string) {
	var late []string
	for _, text := range events {
		if h.random.IntN(30) == 0 {
			late = append(late, text)
		} else if h.add(text); len(h.changed) > len(events)/50 {
			h.commit()
			must(h.store.Merge())
		}
	}
	must(0, h.remote.write())
	h.add(late[len(late)/3:]...)
	h.correct()
	h.expire()
	h.commit()
	must(0, h.remote.write())
	h.erase()
	h.commit()
	h.crash()
	h.remote.crash()
	h.add(late[:len(late)/3]...) // many of their orders have expired
	h.correct()
	h.commit()
	must(0, h.remote.write())
}

func (h *history) add(events ...string) {
	for _, text := range events {
		e := must(event.Canonical().Parse([]byte(text), 0))
		if int64(e.At) == h.archive[e.OrderID].GetCreatedAtMs() {
			continue // it would make a second copy of the order, and only the store knows which one counts
		}
		h.live.Apply(e)
		h.changed[e.OrderID] = true
	}
}

func (h *history) commit() {
	for _, id := range slices.Sorted(maps.Keys(h.changed)) {
		h.pending = append(h.pending, store.Change{ID: id, Facts: h.schema.Of(id, h.live[id])})
		h.remote.set(0, id, h.live[id])
	}
	must(0, h.store.Apply(h.pending, []byte("checkpoint")))
	h.pending, h.changed = nil, map[string]bool{}
}

// some returns the ids of about one in n live orders.
func (h *history) some(n int) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(h.live)),
		func(id string) bool { return !h.live[id].Created || h.random.IntN(n) > 0 })
}

// correct changes totals and creation times, deletes orders, and adds others with the same customer and time.
func (h *history) correct() {
	for i, id := range h.some(25) {
		o := h.live[id]
		h.changed[id] = true
		e := &event.Event{ID: fmt.Sprint(h.random.Uint64()), Type: event.OrderUpdated, OrderID: id, HasAmount: true,
			At: event.UnixMilli(o.CreatedAtMs + 60_000), Currency: o.Currency, AmountMinor: o.TotalMinor / 2}
		switch i % 4 {
		case 0:
			h.live.Apply(e)
		case 1:
			o.CreatedAtMs -= h.random.Int64N(60 * 86_400_000)
		case 2:
			delete(h.live, id)
		case 3:
			e.Type, e.OrderID, e.At = event.OrderCreated, e.ID, event.UnixMilli(o.CreatedAtMs)
			e.CustomerID, e.Currency = o.CustomerId, pick(h.random, "JPY", "KWD", "CHF")
			h.live.Apply(e)
			h.changed[e.OrderID] = true
		}
	}
}

// expire moves the oldest third of the orders to the archive.
func (h *history) expire() {
	ids := h.some(1)
	slices.SortStableFunc(ids, func(a, b string) int { return int(h.live[a].CreatedAtMs - h.live[b].CreatedAtMs) })
	for i, id := range ids[:len(ids)/3] {
		h.setArchived(id, orders.Archived(h.live[id], i%10 > 0))
		delete(h.live, id)
		h.changed[id] = true
	}
}

func (h *history) setArchived(id string, o *table.Order) {
	h.archive[id] = o
	key := fmt.Sprintf("%d/%s", o.CreatedAtMs, id)
	h.pending = append(h.pending, store.Change{ID: id, Archive: key, Facts: h.schema.Of(id, o)})
	h.remote.set(clickhouse.ArchiveSource(0), key, o)
}

// erase forgets ten customers, in the table and in the archive.
func (h *history) erase() {
	rewrite, ids := orders.Erase(metric.NewCurrent(new(metric.Set))), slices.Sorted(maps.Keys(h.archive))
	known := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return h.archive[id].CustomerId == "" })
	for i := range 10 {
		request := &erasure.Request{Customer: h.archive[pick(h.random, known...)].CustomerId,
			Stand: table.StandPrefix + strconv.Itoa(i)}
		for _, id := range ids {
			if orders.EraseArchived(request, h.archive[id]) {
				h.setArchived(id, h.archive[id])
			}
		}
		for id, o := range h.live {
			if orders.BelongsTo(request, o) {
				_, erased, err := rewrite(nil, request, id, must(o.MarshalVT()))
				h.live[id], h.changed[id] = new(table.Order), true
				must(0, errors.Join(err, h.live[id].UnmarshalVT(erased)))
			}
		}
	}
}

func segmentFiles(dir string) []string { return must(filepath.Glob(filepath.Join(dir, "*.parquet"))) }

// crash kills merging processes, until one leaves files that the store has to clean up.
func (h *history) crash() {
	for left := 0; left <= len(segmentFiles(h.dir)); h.store = openStore(h.dir) {
		must(0, h.store.Close())
		cmd := exec.CommandContext(h.t.Context(), os.Args[0])
		cmd.Env = append(os.Environ(), crashEnv+"="+h.dir)
		out, err := cmd.CombinedOutput()
		if left = len(segmentFiles(h.dir)); err == nil { // the merge won the race, so give the next one work
			h.store, left = openStore(h.dir), 0
			h.correct()
			h.commit()
			must(0, h.store.Close())
		} else if err.Error() != "signal: killed" {
			h.t.Fatalf("%v\n%s", err, out)
		}
	}
}

// dieDuringMerge sends SIGKILL to this process as soon as a merge has begun its second file.
func dieDuringMerge(dir string) {
	s := openStore(dir)
	before := segmentFiles(dir)
	isOld := func(file string) bool { return slices.Contains(before, file) }
	go func() {
		for {
			if len(slices.DeleteFunc(segmentFiles(dir), isOld)) > 1 {
				must(0, must(os.FindProcess(os.Getpid())).Kill())
			}
		}
	}()
	must(0, s.Flush())
}

// export writes each table as CSV, and returns some of its rows.
func (h *history) export(dir string) (samples [len(facts.Tables)][][]facts.Cell) {
	var files [len(facts.Tables)]*csv.Writer
	for _, t := range facts.Tables {
		file := must(os.Create(filepath.Join(dir, t.String()+".csv")))
		defer file.Close()
		files[t] = csv.NewWriter(file)
	}
	for _, rows := range []map[string]*table.Order{h.live, h.archive} {
		for i, id := range slices.Sorted(maps.Keys(rows)) {
			if repeatsTheEnd(rows[id], h.archive[id]) {
				continue
			}
			for _, f := range h.schema.Of(id, rows[id]) {
				for t, rows := range f.Rows {
					if must(0, files[t].WriteAll(records(h.schema.Columns[t], rows))); i%10 == 0 {
						samples[t] = append(samples[t], rows...)
					}
				}
			}
		}
	}
	return samples
}

// repeatsTheEnd reports whether a row without its order ends with the last event of an archived order. The generated
// shop sends some events twice, and the second copy may arrive after the order has expired.
func repeatsTheEnd(row, archived *table.Order) bool {
	if row.Created || len(row.Entries) == 0 || len(archived.GetEntries()) < len(row.Entries) {
		return false
	}
	a, b := row.Entries[len(row.Entries)-1], archived.Entries[len(archived.Entries)-1]
	return a.AtMs == b.AtMs && a.Type == b.Type && a.AmountMinor == b.AmountMinor
}

func records(columns []facts.Column, rows [][]facts.Cell) (out [][]string) {
	for _, row := range rows {
		record := make([]string, len(row))
		for i, cell := range row {
			if record[i] = cell.Text; !columns[i].Kind.IsText() && cell.Number != facts.Missing {
				record[i] = strconv.FormatInt(cell.Number, 10)
			}
		}
		out = append(out, record)
	}
	return out
}
