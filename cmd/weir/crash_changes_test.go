package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/cmd/weir/internal/bench"
	"weir/configs"
	"weir/processors/orders"
	"weir/topology"
	"weir/topology/client"
	"weir/topology/logic"
	"weir/views/query"
)

// changeRun is a fleet whose topics or metrics change while processes are killed. Its results are compared with a plain
// loop over the events.
func changeRun(t *testing.T, orders int64, over time.Duration) (*crashInput, *fleet) {
	t.Helper()
	addr := crashKafka(t) // or the test is skipped
	run := fmt.Sprintf("change%d-", time.Now().UnixMilli())
	in := &crashInput{cl: dial(t, addr), prefix: run, lines: fraudEvents(t, orders), over: over}
	in.replicas = 1
	in.makeTopics(t)
	return in, &fleet{t: t, addr: addr, source: run, prefix: run + "b-", session: 6 * time.Second, dir: t.TempDir(),
		running: map[string]*running{}}
}

// placedRow is where a row of a table is.
type placedRow struct {
	key       string
	partition int32
}

// placedOrders reads the rows of a run's orders. They are comparable across partitions.
func placedOrders(t *testing.T, f *fleet, cl *kgo.Client) map[placedRow][]byte {
	t.Helper()
	rows := map[placedRow][]byte{}
	eachCommitted(t, cl, f.prefix+topology.TableOrders, func(r *kgo.Record) {
		at := placedRow{string(r.Key), r.Partition}
		if logic.IsReserved(at.key) {
			return
		}
		if r.Value == nil {
			delete(rows, at)
			return
		}
		row, err := orders.MoveRow(r.Value, r.Partition, -2)
		if err != nil {
			t.Fatal(err)
		}
		rows[at] = row
	})
	return rows
}

// misplaced is how many rows are not in the partition of their key.
func misplaced(rows map[placedRow][]byte, partitions int32) (n int) {
	for at := range rows {
		if at.partition != client.Partition([]byte(at.key), partitions) {
			n++
		}
	}
	return n
}

// repartition starts the command. The caller waits for it or kills it.
func (f *fleet) repartition(partitions int32) *running {
	f.t.Helper()
	return start(f.t, "repartition", f.config(), "topics", "repartition", "--partitions", fmt.Sprint(partitions))
}

// killHalfway kills the command when some rows have moved. It reports whether others had not; the command may be too
// quick for that.
func (f *fleet) killHalfway(cl *kgo.Client, from, to int32) bool {
	f.t.Helper()
	r, name := f.repartition(to), f.prefix+topology.TableOrders
	r.says(`(moving rows)`)
	fresh, err := kgo.NewClient(cl.Opts()...) // cl may remember the table's former partitions for seconds
	if err != nil {
		f.t.Fatal(err)
	}
	defer fresh.Close()
	hasMoved := func() (some bool) {
		ends, _ := kadm.NewClient(fresh).ListCommittedOffsets(f.t.Context(), name) // asked again until the limit
		ends.Each(func(end kadm.ListedOffset) { some = some || end.Partition >= from && end.Offset > 0 })
		return some
	}
	for limit := time.After(patience); !hasMoved(); {
		select {
		case <-r.ended:
			if r.err != nil {
				f.t.Fatalf("weir repartition ended: %v\n%s", r.err, r.log.String())
			}
			f.t.Log("all rows moved before the kill")
			return false
		case <-limit:
			f.t.Fatalf("no row has moved to a new partition of %s", name)
		case <-time.After(10 * time.Millisecond): // between two questions
		}
	}
	r.kill()
	rows := placedOrders(f.t, f, cl)
	left := misplaced(rows, to)
	f.t.Logf("killed with %d rows of %d still to move to %d partitions", left, len(rows), to)
	return left > 0
}

// The command that moves orders to more partitions is killed at each of its steps, and so are instances of weir. The
// next run finishes what it began: each row is once in the partition of its key, as it was before. Events that come
// meanwhile are counted once.
func TestRepartitionSurvivesKills(t *testing.T) {
	in, f := changeRun(t, 15_000, 20*time.Second)
	lines := in.lines
	last := in.holdBack(len(lines) / 4)
	atOnce := make(chan struct{})
	close(atOnce)
	f.start("one")
	in.produce(t, atOnce)
	f.settle(in.cl)

	partitions := int32(4)
	for halfway := false; !halfway; {
		if partitions == 12 {
			t.Fatal("no kill came while rows moved")
		}
		before, from := placedOrders(t, f, in.cl), partitions
		partitions += 2
		for _, step := range []string{`(giving )`, `(waiting until|moving rows)`, `(moving rows)`} {
			r := f.repartition(partitions)
			r.says(step)
			r.kill()
			f.kill("one")
			f.start("one")
		}
		halfway = f.killHalfway(in.cl, from, partitions)
		f.kill("one")
		f.start("one")
		r := f.repartition(partitions)
		r.says(`(comparing|nothing to move)`)
		r.kill()
		f.repartition(partitions).finished()

		after := placedOrders(t, f, in.cl)
		if n := misplaced(after, partitions); n > 0 || len(after) != len(before) || len(before) == 0 {
			t.Fatalf("%d rows before and %d after, %d of them in another partition than their key's", len(before), len(after), n)
		}
		for at, row := range before {
			if !bytes.Equal(row, after[placedRow{at.key, client.Partition([]byte(at.key), partitions)}]) {
				t.Errorf("the row of order %s has changed", at.key)
			}
		}
		t.Logf("%d rows are the same on %d and on %d partitions", len(before), from, partitions)
	}

	var producing sync.WaitGroup
	producing.Go(func() { last.produce(t, nil) })
	f.killHalfway(in.cl, partitions, partitions+1)
	f.repartition(partitions + 1).finished()
	producing.Wait()
	f.settle(in.cl)
	serve := f.agrees(lines)
	if s, ok := serve.status(); !ok || s.Misplaced != 0 {
		t.Errorf("%d events did not meet their order, as weir says; all of them did", s.Misplaced)
	}
	f.stop()
}

// agrees wants the HTTP API to give the totals of the events.
func (f *fleet) agrees(lines [][]byte) *running {
	f.t.Helper()
	serve := startServe(f.t, f.config())
	serve.ready()
	sheetOf(f.t, lines, time.Time{}).agrees(f.t, serve, "")
	return serve
}

// changedMetrics is the built-in metrics with other lines in place of some, as the setting metrics.file.
func changedMetrics(t *testing.T, replace map[string]string) string {
	t.Helper()
	data, err := configs.EmbeddedMetrics(configs.MetricsDefault)
	if err != nil {
		t.Fatal(err)
	}
	for old, line := range replace {
		if !bytes.Contains(data, []byte(old)) {
			t.Fatalf("the built-in metrics have no %q", old)
		}
		data = bytes.Replace(data, []byte(old), []byte(line), 1)
	}
	file := filepath.Join(t.TempDir(), "metrics.yaml")
	if err := os.WriteFile(file, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("metrics: {file: %q}\n", file)
}

// coupons counts orders by coupon. An update fills it in where the order came without one.
func coupons(t *testing.T, lines [][]byte) map[string]int64 {
	t.Helper()
	of, counts := map[string]string{}, map[string]int64{}
	for _, line := range lines {
		var e struct {
			Type, Coupon string
			OrderID      string `json:"order_id"`
		}
		if err := json.Unmarshal(line, &e); err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(e.Type, "order.") {
			of[e.OrderID] = cmp.Or(of[e.OrderID], e.Coupon)
		}
	}
	for _, coupon := range of {
		counts[cmp.Or(coupon, "(none)")]++
	}
	return counts
}

// Instances are killed and come back with other metrics: labels added, removed and reordered, another unit. Others
// still run with the earlier ones. No total changes, and from the last change on the new label has its values.
func TestChangedMetricsSurviveKills(t *testing.T) {
	const labels, kills = "labels: [region, country, channel, currency]", 12
	in, f := changeRun(t, 15_000, kills*4*time.Second)
	lines := in.lines
	last := in.holdBack(len(lines) / 4)
	versions := []string{
		"",
		changedMetrics(t, map[string]string{
			labels: "labels: [currency, channel, region, country]", "unit: orders": "unit: purchases"}),
		changedMetrics(t, map[string]string{
			labels: "labels: [region, coupon, country, channel, currency]", "unit: orders": "unit: baskets"}),
	}
	f.start("one")
	f.start("two")
	hurry := make(chan struct{})
	var producing sync.WaitGroup
	producing.Go(func() { in.produce(t, hurry) })
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	random, adm, counted := rand.New(rand.NewPCG(seed, 1)), kadm.NewClient(in.cl), int64(0)
	for i := range kills {
		names := sortedKeys(f.running)
		victim := names[random.IntN(len(names))]
		f.running[victim].eventually("group metrics makes no progress", func() string {
			done, left, err := bench.Progress(t.Context(), adm, f.prefix+topology.GroupMetrics)
			if err != nil || done <= counted {
				return fmt.Sprintf("%d records read, %d left, %v", done, left, err)
			}
			counted = done
			return ""
		})
		f.settings = versions[(i+1)%len(versions)]
		f.kill(victim)
		f.start(victim)
	}
	close(hurry)
	producing.Wait()
	f.settings = versions[len(versions)-1]
	for _, name := range sortedKeys(f.running) {
		f.kill(name)
		f.start(name)
	}
	f.settle(in.cl)
	serve := f.agrees(in.lines)
	earlier := serve.answer("orders", "", "coupon")

	last.produce(t, hurry)
	f.settle(in.cl)
	want, before := maps.Clone(earlier), coupons(t, in.lines)
	for coupon, n := range coupons(t, lines) {
		if more := n - before[coupon]; more != 0 {
			n = want[coupon].count + more
			want[coupon] = total{fmt.Sprint(n), n}
		}
	}
	if len(coupons(t, last.lines)) < 2 {
		t.Fatal("no order has a coupon: nothing was shown about the new label")
	}
	serve.eventually("orders by the new label are wrong", func() string {
		if got := serve.answer("orders", "", "coupon"); !maps.Equal(got, want) {
			return fmt.Sprintf("%v, want %v", got, want)
		}
		return ""
	})
	sheetOf(t, lines, time.Time{}).agrees(t, serve, "")
	var answer query.Answer
	if serve.must("/v1/metrics/orders?window=all", &answer); answer.Unit != "baskets" {
		t.Errorf("the unit is %q, want baskets", answer.Unit)
	}
	f.stop()
}
