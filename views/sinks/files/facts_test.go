package files

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/testkit/factstest"
	"weir/internal/testkit/kafkatest"
	"weir/internal/testkit/sinktest"
	"weir/topology"
	"weir/topology/erasure"
	"weir/views/sinks"
)

// smallShop writes orders to a lake.
type smallShop struct {
	*sinktest.Tables
	t      *testing.T
	rows   factstest.Rows
	lake   *Lake
	folder string // contains the folder lake
}

// openSmallShop returns a shop in which Ann has ordered twice, and a guest once.
func openSmallShop(t *testing.T) *smallShop {
	s := &smallShop{Tables: sinktest.New(t), t: t, rows: factstest.Rows{}, folder: t.TempDir()}
	s.lake = openLake(t, s.Tables, metric.NewCurrent(counting(t, "order.created")), filepath.Join(s.folder, "lake"),
		filepath.Join(t.TempDir(), "sink"))
	s.send("1", "01-10T10", "order.created", `"customer_id":"ann","currency":"EUR","total":"60","breakdown":{"tax":"10"},
		"items":[{"name":"Mug","quantity":3,"price":"12","discount":"6"},{"name":"Pen","price":"20"}]`)
	s.send("1", "01-10T11", "payment.captured", `"currency":"EUR","amount":"60","card":{"bin":"411111"}`)
	s.send("1", "01-11T10", "shipment.dispatched", `"carrier":"dhl"`)
	s.send("1", "03-01T10", "payment.refunded", `"currency":"EUR","amount":"15"`)
	s.send("1", "03-02T10", "payment.disputed", `"currency":"EUR","amount":"45"`)
	s.send("2", "01-31T23", "order.created", `"customer_id":"ann","currency":"JPY","total":"900",
		"items":[{"name":"Mug","quantity":2,"price":"450"}]`) // February in Berlin
	s.send("2", "01-31T23", "payment.failed", `"payment_id":"a"`)
	s.send("2", "01-31T23", "payment.captured", `"currency":"JPY","amount":"900","card":{"brand":"Visa"}`)
	s.send("3", "02-05T10", "order.created", `"email_hash":"ab12","currency":"EUR","total":"20",
		"items":[{"name":"Pen","price":"20"}]`)
	s.send("3", "02-05T11", "payment.failed", `"payment_id":"b"`)
	if err := s.lake.update(t.Context(), time.Now()); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *smallShop) send(id, hour, kind, members string) {
	s.rows.Add(s.t, fmt.Sprintf(`{"id":%q,"order_id":%q,"time":"2025-%s:00:00Z","type":%q,%s}`, hour+kind, id, hour, kind,
		members))
	s.Write(topology.TableOrders, 0, id, s.rows[id])
}

func TestAnOrdersFactsAreReplacedTogether(t *testing.T) {
	s := openSmallShop(t)
	items, columns := sinks.FactTables[1], []string{"order_id", "product"}
	expect(t, s.lake, items, columns, "1 Mug", "1 Pen", "2 Mug", "3 Pen")

	s.rows["1"].Items, s.rows["2"].Items = s.rows["1"].Items[1:], nil
	s.Write(topology.TableOrders, 0, "1", s.rows["1"])
	s.Write(topology.TableOrders, 0, "2", s.rows["2"])
	s.send("3", "06-01T10", "order.created", `"items":[{"name":"Ink"}]`) // reuses the id
	expect(t, s.lake, items, columns, "1 Pen", "3@2025-02-05T10:00:00Z Pen", "3 Ink")
}

func TestAStandaloneRefundIsInTheFilesOnceBeforeAndAfterItsOrderArrives(t *testing.T) {
	s := &smallShop{Tables: sinktest.New(t), t: t, rows: factstest.Rows{}}
	s.lake = openLake(t, s.Tables, metric.NewCurrent(counting(t, "order.created")), t.TempDir(),
		filepath.Join(t.TempDir(), "sink"))
	events, columns := sinks.FactTables[2], []string{"type", "total_sales"}
	s.send("9", "03-05T10", "payment.refunded", `"currency":"JPY","amount":"15","snapshot":{"standalone":true}`)
	expect(t, s.lake, events, columns, "payment.refunded -15")

	s.send("9", "03-01T10", "order.created", `"currency":"JPY","total":"60"`)
	s.send("9", "03-01T11", "payment.captured", `"currency":"JPY","amount":"60"`)
	expect(t, s.lake, events, columns, "payment.captured <nil>", "payment.refunded -15", "order.sold 60")
	expect(t, s.lake, sinks.FactTables[0], []string{"order_id"}, "9")
}

func TestAnOrderLeavesItsFileWhenTheLiveFeedCorrectsAnExportsTime(t *testing.T) {
	s := openSmallShop(t)
	s.send("9", "03-01T00", "order.created", `"currency":"EUR","total":"60",
		"snapshot":{"imported_at":"2025-04-01T00:00:00Z","import_id":"first"}`)
	expect(t, s.lake, sinks.FactTables[0], []string{"order_id"}, "1", "2", "3", "9")
	s.send("9", "03-01T15", "order.created", `"currency":"EUR","total":"60"`)
	expect(t, s.lake, sinks.FactTables[0], []string{"order_id"}, "1", "2", "3", "9")
	expect(t, s.lake, sinks.Orders, []string{"order_id"}, "1", "2", "3", "9")
}

func TestAnOrderLeavesItsFileWhenOneLiveEventCorrectsAnothersTime(t *testing.T) {
	s := openSmallShop(t)
	place := func(day, snapshot string) {
		s.rows.Add(t, `{"id":"placed","order_id":"9","type":"order.created","time":"2025-`+day+`T10:00:00Z",
			"currency":"JPY","total":"60","items":[{"name":"Ink"}],"snapshot":`+snapshot+`}`)
		s.Write(topology.TableOrders, 0, "9", s.rows["9"])
	}
	check := func(ids ...string) {
		t.Helper()
		expect(t, s.lake, sinks.Orders, []string{"order_id"}, append(ids, "1", "2", "3")...)
		expect(t, s.lake, sinks.FactTables[0], []string{"order_id"}, append(ids, "1", "2", "3")...)
		expect(t, s.lake, sinks.FactTables[1], []string{"order_id"}, append(ids, "1", "1", "2", "3")...)
	}
	place("03-09", `{"time_assumed":true}`)
	check("9")

	place("03-07", `{"taken_at":"2025-03-20T00:00:00Z"}`) // the lake never sees this time
	place("03-05", `{"taken_at":"2025-03-19T00:00:00Z"}`)
	check("9")

	place("03-09", `{"taken_at":"2025-03-18T00:00:00Z"}`)
	check("9")

	s.send("9", "06-01T10", "order.created", `"store":"a","items":[{"name":"Pen"}]`) // reuses the id
	check("9", "9@2025-03-09T10:00:00Z")
	place("03-03", `{"taken_at":"2025-03-17T00:00:00Z"}`)
	check("9", "9@2025-03-03T10:00:00Z")
}

func TestFactsThatAnEarlierReleaseDerivedAreWrittenAgain(t *testing.T) {
	s := openSmallShop(t)
	items, columns := sinks.FactTables[1], []string{"order_id", "product"}
	s.rows["3"].Items[0].Name = "Ink" // stands for a value that is now derived differently
	s.Write(topology.TableOrders, 0, "3", s.rows["3"])
	at := s.lake.at.Tables[items.Name].Positions
	at[0] = position{TopicID: at[0].TopicID, Content: "2", Next: at[0].Next + 1, Held: at[0].Next + 1} // as 6715800 did
	expect(t, s.lake, items, columns, "1 Mug", "1 Pen", "2 Mug", "3 Ink")
}

// Readers take the columns of a folder from one of its files, so all files must have the same.
func TestNewColumnsComeWithANewLayout(t *testing.T) {
	columns := 0
	for _, table := range slices.Concat(sinks.Tables, sinks.FactTables) {
		columns += len(table.Columns)
	}
	if layout != 6 || columns != 259 {
		t.Errorf("layout %d has %d columns; increase it if that has changed since its release", layout, columns)
	}
}

func TestErasureReachesTheFactsOfExpiredOrders(t *testing.T) {
	s := openSmallShop(t)
	items, columns := sinks.FactTables[1], []string{"customer_id", "customer"}
	expect(t, s.lake, sinks.FactTables[0], columns, "ann customer:ann", "ann customer:ann",
		"<nil> "+sinks.Entity("email:ab12"))
	for id := range s.rows {
		s.Write(topology.TableOrders, 0, id, nil)
	}
	s.Write(topology.TableOrders, 0, erasure.MarkKey("customer:ann"), mark{})
	s.Write(topology.TableOrders, 0, erasure.MarkKey("email:ab12"), mark{})
	const ann = "RANDOM customer:RANDOM"
	expect(t, s.lake, items, columns, ann, ann, ann, "<nil> email:RANDOM")
}

//go:embed testdata/sql.py
var sqlRunner string

func TestTheManualsSQLGivesTheRightFigures(t *testing.T) {
	python := kafkatest.Python(t, "duckdb and chdb")
	page, err := os.ReadFile("../../../docs/sinks.md")
	if err != nil {
		t.Fatal(err)
	}
	const want = `2025-01 EUR 50 60, 2025-02 JPY 900 900, 2025-03 EUR -12.5 -15
Mug EUR 3 30 7.5, Mug JPY 2 900 0, Pen EUR 1 20 5
1 1
2025-01 2025-01 1, 2025-01 2025-02 1
2 1
visa 1 2
JPY 1 900
`
	s := openSmallShop(t)
	_, section, _ := strings.Cut(string(page), "\n### SQL\n") // earlier examples are for PostgreSQL
	blocks := regexp.MustCompile("(?s)(?:In (\\w+):\n\n)?```sql\n(.*?);\n```").FindAllStringSubmatch(section, -1)
	for _, system := range []string{"DuckDB", "ClickHouse"} {
		var statements []string
		for _, block := range blocks {
			if block[1] == "" || block[1] == system {
				statements = append(statements, strings.Split(block[2], ";")...)
			}
		}
		input, _ := json.Marshal(statements) // strings always marshal
		cmd := exec.CommandContext(t.Context(), python, "-c", sqlRunner, system)
		cmd.Dir, cmd.Stdin, cmd.Stderr = s.folder, bytes.NewReader(input), t.Output()
		if got, err := cmd.Output(); err != nil || string(got) != want {
			t.Errorf("%s: %v\ngot\n%swant\n%s", system, err, got, want)
		}
	}
}
