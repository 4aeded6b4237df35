package decide

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"weir/processors/entities"
	"weir/topology"
	"weir/topology/assessment"
	"weir/topology/event"
	"weir/topology/model"
	"weir/topology/rule"
	"weir/topology/sim/shop"
	"weir/topology/table"
)

// testInputs have a usual value each, around which randomModel splits.
var testInputs = []struct {
	value string
	usual float64
}{
	{"amount", 60}, {"hour(at)", 12}, {"customer_age", 1e7}, {`card.country != country`, 0.5},
	{"count(1h, card)", 2}, {"count(30d, card)", 2}, {"sum(amount, 7d, card)", 100},
	{"count(1d, customer)", 2}, {"amount / mean(amount, 30d, customer, previous)", 1},
	{"since_last(30d, customer, previous)", 1e5}, {"distinct(card, 1d, ip)", 2}, {"distinct(customer, 7d, device)", 2},
	{"count(1d, seller)", 3},
}

// randomModel returns a model named fraud with 200 trees of depth 4, like those that weir trains.
func randomModel(t testing.TB) string {
	t.Helper()
	random := rand.New(rand.NewPCG(1, 2))
	var grow func(depth int) *model.Node
	grow = func(depth int) *model.Node {
		if depth == 0 {
			return &model.Node{Value: (random.Float64() - 0.5) / 2, Weight: 1}
		}
		i := random.IntN(len(testInputs))
		return &model.Node{Input: i, Value: testInputs[i].usual * float64(1+random.IntN(31)) / 16.01,
			MissingLeft: random.IntN(2) == 0, Left: grow(depth - 1), Right: grow(depth - 1), Weight: float64(int(1) << depth)}
	}
	trees := make([]*model.Node, 200)
	for i := range trees {
		trees[i] = grow(4)
	}
	text, _, err := model.Encode(0, trees)
	check(t, err)
	yaml := "models:\n  - name: fraud\n    trees: " + text + "\n    inputs:\n"
	for _, in := range testInputs {
		yaml += fmt.Sprintf("      - value: %s\n", in.value)
	}
	return yaml
}

func modelRule(condition string) string {
	return "rules:\n  - id: risky\n    action: review\n    when: " + condition + "\n"
}

// explained returns an explanation as text: the score, and then its drivers.
func explained(values []assessment.Value) (text string) {
	for _, v := range values {
		text += fmt.Sprintf("%s: %s; ", v.Condition, v.Observed)
	}
	return text
}

// streamExplanation returns the explanation of the first match in an order's alert, or "".
func (w *world) streamExplanation(orderID string) string {
	var row table.Case
	check(w.t, row.UnmarshalVT(w.cluster.Row(topology.GroupAlerts, table.OrderEntity(orderID))))
	if len(row.Alerts) == 0 {
		return ""
	}
	return explained(ObservedValues(row.Alerts[0].First))
}

func TestScoresAgreeWithTheStream(t *testing.T) {
	w := newWorld(t, randomModel(t)+modelRule(`model_score("fraud") >= 0`))
	mix, err := shop.ParseMix("default")
	check(t, err)
	s, err := shop.New(shop.Options{Seed: 3, Start: noon, Rate: 800.0 / (10 * 86_400), Orders: 800, LifeScale: 1, Fraud: mix})
	check(t, err)
	answers, scores := map[string]string{}, map[float64]bool{}
	for r, ok := s.Next(); ok; r, ok = s.Next() {
		w.wait(r.Due.Time().Sub(w.now))
		if ev := w.parse(string(r.Value)); ev.Type == event.PaymentAttempted {
			result := w.ask(string(r.Value))
			if _, isRetry := answers[ev.OrderID]; !isRetry && !result.NoOrder {
				answers[ev.OrderID], scores[*result.Models[0].Score] = explained(result.Reasons[0].Observed), true
			}
		}
		w.send(string(r.Value))
	}
	w.wait(time.Hour)
	differing := 0
	for id, answer := range answers {
		if stream := w.streamExplanation(id); stream != answer {
			differing++
			t.Logf("%s: the answer has %s\nthe stream has %s", id, answer, stream)
		}
	}
	t.Logf("%d orders, %d different scores, %d differ", len(answers), len(scores), differing)
	if len(scores) < 300 || differing > 0 {
		t.Error("want at least 300 different scores, and none that differs")
	}
}

// thirdAttempt is a model that scores 0.73 from a card's third attempt in an hour, and 0.27 before.
const thirdAttempt = `models:
  - name: fraud
    inputs: [{value: 'count(1h, card) >= 3', words: a third attempt}]
    trees: trees1:AAAAAAAA8L8BAQAAAAAAAOA/AQIAZuYAAAAAAAAAAABAl/xP6g
`

func describeScore(r Result) string {
	if r.Models[0].Score == nil {
		return fmt.Sprint(r.Action, " unknown")
	}
	return strings.TrimSpace(fmt.Sprintf("%s %.2f %s", r.Action, *r.Models[0].Score, explained(r.Models[0].Drivers)))
}

func TestScoresCountRecentRequests(t *testing.T) {
	w := newWorld(t, thirdAttempt+modelRule(`model_score("fraud") >= 0.5`))
	for i, want := range []string{"approve 0.27", "approve 0.27", "review 0.73 a third attempt: true;"} {
		if got := describeScore(w.checkout(fmt.Sprint("o", i), "k")); got != want {
			t.Errorf("request %d: got %q, want %q", i+1, got, want)
		}
		w.wait(time.Second)
	}
}

func TestOrdersBelowTheThresholdLeaveNothingBehind(t *testing.T) {
	w := newWorld(t, thirdAttempt+modelRule(`model_score("fraud") >= 0.5`))
	w.send(w.order("o1"), w.payment("attempted", "o1", "k"))
	if w.wait(time.Second); w.cluster.Row(topology.GroupAlerts, "order:o1") == nil {
		t.Fatal("the inputs aren't kept for late events")
	}
	w.passTime(w.set.Grace + time.Minute)
	if row := w.cluster.Row(topology.GroupAlerts, "order:o1"); row != nil {
		t.Errorf("the order still has a row of %d bytes", len(row))
	}
}

// passTime moves the stream's watermarks forward, with orders that no model scores.
func (w *world) passTime(d time.Duration) {
	w.wait(d)
	for range 3 {
		id := fmt.Sprint("later", w.now.Unix())
		w.send(w.order(id), w.payment("authorized", id, "other"))
		w.wait(time.Minute)
	}
}

func TestAScoreIsUnknownWhileItsFeaturesWarmUp(t *testing.T) {
	w := newWorld(t, "rules: [{id: other, when: 'count(1h, order) > 5'}]")
	w.passTime(0)
	w.set = compile(t, thirdAttempt+modelRule(`model_score("fraud") < 0.5`))
	w.current.Store(w.set)
	for _, c := range []struct{ order, want string }{{"o1", "approve unknown"}, {"o2", "review 0.27"}} {
		if got := describeScore(w.checkout(c.order, c.order)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.order, got, c.want)
		}
		w.send(w.order(c.order), w.payment("attempted", c.order, c.order))
		w.passTime(time.Hour)
		if got := w.streamExplanation(c.order); (got == "") != (c.order == "o1") {
			t.Errorf("%s: the stream found %q", c.order, got)
		}
	}
	warmAt, err := entities.WarmAt(w.set, w.cluster.Row(topology.GroupEntities, entities.SeriesKey), event.UnixMilli(noon.UnixMilli()))
	if err != nil || warmAt["risky"] == 0 {
		t.Errorf("the rule isn't reported as warming: %v, %v", warmAt, err)
	}
}

// BenchmarkAssessWithModel is like BenchmarkAssess, with the built-in rules and one that reads a model.
func BenchmarkAssessWithModel(b *testing.B) {
	d, err := rule.Parse("model.yaml", []byte(randomModel(b)+modelRule(`model_score("fraud") >= 0.99`)))
	check(b, err)
	benchmarkAssess(b, string(parse(b, "").Merge(d).YAML()))
}
